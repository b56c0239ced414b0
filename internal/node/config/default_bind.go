package config

import (
	"net"

	"github.com/elasticcode/flow/cluster/trust"
)

// defaultBind returns the default listen address. It is loopback, unless the node has an invitation
// from another machine, or is a worker node whose servers are on other machines. Then it is the
// address that routes to such a machine, since a node on loopback could never be admitted.
func (c Config) defaultBind(from func(address string) string) string {
	if invite, err := trust.ReadInvite(c.Invite()); err == nil && !c.Insecure {
		for _, address := range invite.Addresses {
			if own := from(address); own != "" && !IsLoopback(own) {
				return own
			}
		}
	}
	if c.IsWorker() && !c.JoinsByURL() && (c.hasJoinToken() || c.Insecure) {
		for _, address := range c.Join {
			if own := from(address); own != "" && !IsLoopback(own) {
				return own
			}
		}
	}
	return "127.0.0.1"
}

// routedFrom returns the local address that routes to address, or "" if there is no route.
// Connecting a UDP socket selects the address without sending anything; see udp(7).
func routedFrom(address string) string {
	c, err := net.Dial("udp", address)
	if err != nil {
		return ""
	}
	defer c.Close()
	host, _, _ := net.SplitHostPort(c.LocalAddr().String()) // a UDP address always has a host and a port
	return host
}
