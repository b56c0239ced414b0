package config

import (
	"errors"
	"net"
	"testing"
)

func TestAdvertisedAddress(t *testing.T) {
	for _, c := range []struct {
		bind string
		own  []string
		want string
	}{
		{"127.0.0.1", []string{"10.0.0.5/24"}, "127.0.0.1"},
		{"flow.example.com", []string{"10.0.0.5/24"}, "flow.example.com"},
		{"0.0.0.0", []string{"127.0.0.1/8", "fe80::1/64", "172.17.0.2/16"}, "172.17.0.2"},
		{"0.0.0.0", []string{"127.0.0.1/8", "203.0.113.9/24", "10.0.0.5/24", "172.17.0.1/16"}, "10.0.0.5"},
		{"0.0.0.0", []string{"127.0.0.1/8", "203.0.113.9/24", "2001:db8::7/64"}, "203.0.113.9"},
		{"::", []string{"::1/128", "2001:db8::7/64", "fd00::7/64"}, "fd00::7"},
		{"0.0.0.0", []string{"127.0.0.1/8"}, "127.0.0.1"},
		{"0.0.0.0", nil, "127.0.0.1"},
	} {
		own := func() (all []net.Addr, err error) {
			for _, text := range c.own {
				ip, in, err := net.ParseCIDR(text)
				if err != nil {
					t.Fatal(err)
				}
				all = append(all, &net.IPNet{IP: ip, Mask: in.Mask})
			}
			if all == nil {
				err = errors.New("no such thing here")
			}
			return all, err
		}
		if got := advertisedAddress(c.bind, own); got != c.want {
			t.Errorf("one that listens on %s with %v is reached by %q, want %q", c.bind, c.own, got, c.want)
		}
	}
}
