package broker

import "testing"

// This test only classifies addresses. It connects to none of them.
func TestLocalAddressesAreRecognized(t *testing.T) {
	for address, allowed := range map[string]bool{
		"127.0.0.1:80": false, "127.8.8.8:80": false, "[::1]:80": false, "[::ffff:127.0.0.1]:80": false, "0.0.0.0:80": false, "0.1.2.3:80": false, "[::]:80": false,
		"169.254.1.2:80": false, "[fe80::1%eth0]:80": false, "[64:ff9b::7f00:1]:80": false, "[fd00:ec2::254]:80": false, "100.100.100.200:80": false, "224.0.0.1:80": false, "name:80": false,
		"192.0.2.1:443": true, "10.1.2.3:5432": true, "[2001:db8::1]:443": true, "[fd12::1]:80": true, "[64:ff9b::c000:201]:80": true,
	} {
		if err := CheckAddress("tcp", address); (err == nil) != allowed {
			t.Errorf("%s: got %v, want allowed = %t", address, err, allowed)
		}
	}
	if CheckAddress("unix", "/nonexistent/socket") == nil {
		t.Error("a Unix socket is allowed")
	}
}
