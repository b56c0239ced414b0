//go:build !wasip1

package host

import (
	"net"

	"github.com/elasticcode/flow/cluster/peer"
)

// noPeers is a network whose listeners close every connection.
type noPeers struct{ peer.Network }

func (n noPeers) Listen(address string) (net.Listener, error) {
	l, err := n.Network.Listen(address)
	return refusingListener{l}, err
}

type refusingListener struct{ net.Listener }

func (l refusingListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		conn.Close()
	}
}
