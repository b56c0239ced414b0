package cli

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/client/credentials"
	"github.com/elasticcode/flow/internal/discovery"
)

// here gives the API addresses of this user's nodes on this machine, of one network:
// that which was asked first.
func (c *CLI) here() ([]string, error) {
	live, err := c.LocalNodes()
	if err != nil {
		return nil, err
	}
	first := c.asked == ""
	of, addresses, others := discovery.OfOneNetwork(live, c.asked)
	c.asked = of
	if first && len(others) > 0 {
		c.Notef("this machine has nodes of several networks; using the network at %s; to use another, pass --api %s",
			addresses[0], strings.Join(others, " or --api "))
	}
	return addresses, nil
}

// localDialTimeout limits the time to connect to a node on this machine.
const localDialTimeout = 2 * time.Second

// dialerFor returns how to connect to an address, or nil for the usual way. It connects from loopback to a
// node of this user on another address of this machine. If that address is a container engine's bridge, the
// engine would otherwise masquerade the connection, and the node could not be sure of its user.
func (c *CLI) dialerFor(address string) func(ctx context.Context, network, address string) (net.Conn, error) {
	address = credentials.Host(address)
	if node, err := netip.ParseAddrPort(address); err != nil || node.Addr().IsLoopback() || !node.Addr().Is4() {
		return nil
	}
	live, _ := c.LocalNodes() // on error, the node counts as remote
	if !slices.ContainsFunc(live, func(e discovery.Entry) bool { return e.API == address }) {
		return nil
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		dialer := net.Dialer{Timeout: localDialTimeout, LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}}
		if conn, err := dialer.DialContext(ctx, network, address); err == nil {
			return conn, nil
		}
		dialer.LocalAddr = nil // the node may advertise the address of a router
		return dialer.DialContext(ctx, network, address)
	}
}

// liveNodes are this user's nodes on this machine.
func liveNodes() ([]discovery.Entry, error) {
	dir, err := discovery.Dir()
	if err != nil {
		return nil, err
	}
	return discovery.Live(dir)
}
