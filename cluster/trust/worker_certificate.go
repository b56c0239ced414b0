package trust

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// signer is the second authority of a network, which signs the certificates of worker nodes. Only
// the peer port of a server trusts it. API clients, invitations, worker nodes and the servers of
// earlier releases reject what it signs.
type signer struct {
	key         *ecdsa.PrivateKey
	certificate *x509.Certificate
	pool        *x509.CertPool
}

// workerSigner derives the authority for worker nodes from the secret.
func (s *Secret) workerSigner() (*signer, error) {
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), s.derive("worker authority", 32))
	if err != nil {
		return nil, fmt.Errorf("cannot derive the certificate authority for worker nodes: %w", err) // happens for one secret in 2^32
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "flow worker nodes"},
		NotBefore: authorityNotBefore, NotAfter: authorityNotBefore.AddDate(100, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, fmt.Errorf("cannot create the certificate authority for worker nodes: %w", err)
	}
	w := &signer{key: key, pool: x509.NewCertPool()}
	if w.certificate, err = x509.ParseCertificate(der); err != nil {
		return nil, err
	}
	w.pool.AddCert(w.certificate)
	return w, nil
}

// issueWorker signs a worker node's certificate. Its subject names the node and the ID of its join
// token. It is valid for no host name or address.
func (a *Authority) issueWorker(node messages.NodeID, tokenID string, publicKey []byte) ([]byte, error) {
	parsed, err := x509.ParsePKIXPublicKey(publicKey)
	key, ok := parsed.(*ecdsa.PublicKey)
	if err != nil || !ok || key.Curve != elliptic.P256() {
		return nil, messages.Errorf(messages.Invalid, opJoin, "", "the node's public key is not a P-256 key")
	}
	w, err := a.workers()
	if err != nil {
		return nil, err
	}
	now := a.now()
	return x509.CreateCertificate(rand.Reader, &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes([]byte(rand.Text())), Subject: pkix.Name{CommonName: string(node), SerialNumber: tokenID},
		NotBefore: now.Add(-clockSkew), NotAfter: now.Add(certificateLife + clockSkew),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, w.certificate, key, w.key)
}

// rootsFor returns the authority that must have signed the certificate of a node. The ID of a node
// shows its role, so the role is bound to the signer.
func (a *Authority) rootsFor(node messages.NodeID) (*x509.CertPool, error) {
	if !node.IsWorker() {
		return a.pool, nil
	}
	w, err := a.workers()
	if err != nil {
		return nil, err
	}
	return w.pool, nil
}

// JoinToken returns the ID of the join token in a worker node's certificate.
func (c conn) JoinToken() string {
	if state := c.ConnectionState(); state.HandshakeComplete && len(state.PeerCertificates) > 0 {
		return state.PeerCertificates[0].Subject.SerialNumber
	}
	return ""
}

// accepted returns the authorities whose certificates the node accepts, starting with its own.
func (i *Identity) accepted() []*Authority {
	i.mu.Lock()
	defer i.mu.Unlock()
	return append([]*Authority{i.authority}, i.also...)
}

// ReceiptKeys returns the keys of the receipts that servers issue to worker nodes, starting with the
// one that signs. A nil Identity has one empty key, because its network authenticates nobody.
func (i *Identity) ReceiptKeys() (keys [][]byte) {
	if i == nil {
		return [][]byte{nil}
	}
	for _, a := range i.accepted() {
		keys = append(keys, a.secret.derive("worker receipts", 32))
	}
	return keys
}

// Epoch identifies the authorities that the node uses and accepts. It changes during a rotation,
// which tells worker nodes to join again. It is empty for a nil Identity.
func (i *Identity) Epoch() []byte {
	if i == nil {
		return nil
	}
	return epochOf(i.accepted())
}

func epochOf(authorities []*Authority) []byte {
	var keys []byte
	for _, a := range authorities {
		keys = append(keys, fingerprint(a.certificate)...)
	}
	sum := sha256.Sum256(keys)
	return sum[:fingerprintBytes]
}

// joinProtocol is the ALPN name with which a worker node asks to connect without a certificate.
const joinProtocol = "flow-join"

// joinConfig returns the TLS configuration for a client that wants to join, or nil for all others.
// Such a connection proves no node ID, so the transport accepts nothing on it but a join.
func (i *Identity) joinConfig(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	if !slices.Contains(hello.SupportedProtos, joinProtocol) {
		return nil, nil
	}
	return &tls.Config{MinVersion: tls.VersionTLS13, Time: i.clock, NextProtos: []string{joinProtocol}, SessionTicketsDisabled: true,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return i.certificate() }}, nil
}

var errNoCertificate = errors.New("the peer presented no certificate")
