package node

import (
	"net"

	"github.com/elasticcode/flow/cluster/trust"
)

// usualBind is where a node listens that was given no address: on loopback, but if it is invited by another
// machine, where that one reaches it. A node on loopback would wait for ever to be let in.
func (c Config) usualBind(from func(address string) string) string {
	if invite, err := trust.ReadInvite(c.invite()); err == nil && !c.Insecure {
		for _, address := range invite.Addresses {
			if own := from(address); own != "" && !loopback(own) {
				return own
			}
		}
	}
	return "127.0.0.1"
}

// routedFrom gives this machine's address on the way to another; "": there is no way. Connecting a UDP socket
// chooses it, and sends nothing (udp(7)).
func routedFrom(address string) string {
	c, err := net.Dial("udp", address)
	if err != nil {
		return ""
	}
	defer c.Close()
	host, _, _ := net.SplitHostPort(c.LocalAddr().String()) // it has both
	return host
}
