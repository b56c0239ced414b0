package broker

import (
	"net"
	"net/netip"
	"strings"
	"syscall"
	"time"
)

// DialTimeout limits how long opening a network connection may take.
const DialTimeout = 30 * time.Second

// HostTimeout replaces DialTimeout where another host can be tried.
const HostTimeout = 6 * time.Second

// Dialer returns the dialer of a connection. A restricted one checks each address after the name was
// resolved, so a name that later resolves to another address gains nothing.
func (s Settings) Dialer() *net.Dialer {
	d := &net.Dialer{Timeout: DialTimeout}
	if s.Restricted {
		d.Control = func(network, address string, _ syscall.RawConn) error { return CheckAddress(network, address) }
	}
	return d
}

// CheckAddress rejects the addresses that lead to the node's own machine or to a cloud's metadata
// service. Private networks are allowed, because most databases and internal services are there.
func CheckAddress(network, address string) error {
	if to, err := netip.ParseAddrPort(address); err == nil && strings.HasPrefix(network, "tcp") && !isLocal(to.Addr()) {
		return nil
	}
	return Errorf(ErrForbidden, "cannot connect to %s: loopback addresses, link-local addresses and Unix sockets are allowed only if an admin created the connection", address)
}

func isLocal(ip netip.Addr) bool {
	ip = ip.Unmap().WithZone("")
	if netip.MustParsePrefix("64:ff9b::/96").Contains(ip) { // NAT64 embeds an IPv4 address
		ip = netip.AddrFrom4([4]byte(ip.AsSlice()[12:]))
	}
	return !ip.IsGlobalUnicast() || netip.MustParsePrefix("0.0.0.0/8").Contains(ip) ||
		ip == netip.MustParseAddr("fd00:ec2::254") || ip == netip.MustParseAddr("100.100.100.200") // metadata services outside the link-local ranges
}
