//go:build !linux

package admission

import "net"

// unacknowledged says nothing where the system does not.
func unacknowledged(net.Conn) int { return 0 }
