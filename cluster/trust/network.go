package trust

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/messages"
)

// Network wraps a peer network in mutual TLS. Both ends present a certificate from the network's
// authority.
func (i *Identity) Network(over peer.Network) peer.Network {
	known := func(c tls.ConnectionState) error { _, err := i.nodeOf(c); return err }
	return encrypted{over: over,
		server: &tls.Config{MinVersion: tls.VersionTLS13, Time: i.clock, ClientAuth: tls.RequireAnyClientCert, VerifyConnection: known, GetConfigForClient: i.joinConfig,
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return i.certificate() }},
		// Nodes are identified by ID, not by address. VerifyConnection replaces the skipped checks.
		client: &tls.Config{MinVersion: tls.VersionTLS13, Time: i.clock, InsecureSkipVerify: true, VerifyConnection: known,
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return i.certificate() }},
	}
}

// SecureTunnel returns a function that adds the server's side of Network's TLS to a connection.
func (i *Identity) SecureTunnel() func(net.Conn) net.Conn {
	config := i.Network(nil).(encrypted).server
	return func(raw net.Conn) net.Conn { return conn{tls.Server(raw, config)} }
}

// nodeOf returns the peer's node ID, or an error if the authority did not sign its certificate.
func (a *Authority) nodeOf(c tls.ConnectionState) (messages.NodeID, error) {
	if len(c.PeerCertificates) == 0 {
		return "", errNoCertificate
	}
	leaf := c.PeerCertificates[0]
	node := messages.NodeID(leaf.Subject.CommonName)
	roots, err := a.rootsFor(node)
	if err != nil {
		return "", err
	}
	_, err = leaf.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: a.now(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return node, err
}

type encrypted struct {
	over           peer.Network
	server, client *tls.Config
}

func (e encrypted) Listen(address string) (net.Listener, error) {
	l, err := e.over.Listen(address)
	if err != nil {
		return nil, err
	}
	return listener{l, e.server}, nil
}

func (e encrypted) Dial(ctx context.Context, address string) (net.Conn, error) {
	raw, err := e.over.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	c := conn{tls.Client(raw, e.client)}
	if err := c.HandshakeContext(ctx); err != nil {
		_ = raw.Close()
		return nil, err
	}
	return c, nil
}

type listener struct {
	net.Listener
	config *tls.Config
}

func (l listener) Accept() (net.Conn, error) {
	raw, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return conn{tls.Server(raw, l.config)}, nil // the handshake happens on the first read
}

// conn is a connection to an authenticated peer.
type conn struct{ *tls.Conn }

// Proven returns the peer's node ID, or "" before the handshake is complete.
func (c conn) Proven() messages.NodeID {
	if state := c.ConnectionState(); state.HandshakeComplete && len(state.PeerCertificates) > 0 {
		return messages.NodeID(state.PeerCertificates[0].Subject.CommonName)
	}
	return ""
}
