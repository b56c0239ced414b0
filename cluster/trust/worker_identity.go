package trust

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/messages"
)

// WorkerKeyFile is the file in a worker node's data directory that stores its private key.
const WorkerKeyFile = "worker-key"

// WorkerIdentity is a worker node's key, and the certificate that it received when it last joined.
// The certificate is kept only in memory.
type WorkerIdentity struct {
	key    *ecdsa.PrivateKey
	public []byte // PKIX
	issued atomic.Pointer[issued]
}

// issued is the result of a join.
type issued struct {
	certificate tls.Certificate
	servers     *x509.CertPool
}

// locationHeader is the PEM header that stores where a key was created.
const locationHeader = "Location"

// OpenWorkerIdentity reads the key in a file, which it creates if necessary. The location must
// differ between nodes that run concurrently. A key from another location is replaced, so that a
// copy of a data directory becomes a separate node.
func OpenWorkerIdentity(path, location string) (*WorkerIdentity, error) {
	text, err := os.ReadFile(path)
	if block, _ := pem.Decode(text); errors.Is(err, fs.ErrNotExist) || block != nil && block.Headers[locationHeader] != location {
		text, err = createWorkerKey(path, location)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot open the worker node's key: %w", err)
	}
	w := new(WorkerIdentity)
	if block, _ := pem.Decode(text); block != nil {
		w.key, err = x509.ParseECPrivateKey(block.Bytes)
	}
	if err != nil || w.key == nil {
		return nil, messages.Errorf(messages.Invalid, "read the worker node's key", path, "the file is damaged").WithHint("delete the data directory and start again; this is safe on a worker node")
	}
	w.public, err = x509.MarshalPKIXPublicKey(&w.key.PublicKey)
	return w, err
}

func createWorkerKey(path, location string) ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return nil, err
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Headers: map[string]string{locationHeader: location}, Bytes: der})
	return text, replaceFile(path, string(text))
}

// ID returns the node's ID when it joins with a token.
func (w *WorkerIdentity) ID(token JoinToken) messages.NodeID {
	return messages.WorkerNodeID(w.public, token.fingerprint)
}

// use installs the certificate and the authorities of a verified join response.
func (w *WorkerIdentity) use(m *messages.WorkerJoinResponse) error {
	fresh := &issued{certificate: tls.Certificate{Certificate: [][]byte{m.Certificate}, PrivateKey: w.key}, servers: x509.NewCertPool()}
	for _, der := range m.Authorities {
		authority, err := x509.ParseCertificate(der)
		if err != nil {
			return fmt.Errorf("cannot read the network's certificate authority: %w", err)
		}
		fresh.servers.AddCert(authority)
	}
	w.issued.Store(fresh)
	return nil
}

var errNotJoined = errors.New("this worker node has not joined a network yet")

func (w *WorkerIdentity) certificate() (*tls.Certificate, error) {
	if now := w.issued.Load(); now != nil {
		return &now.certificate, nil
	}
	return nil, errNotJoined
}

// verifyServer returns an error unless the peer has a server's certificate.
func (w *WorkerIdentity) verifyServer(c tls.ConnectionState) error {
	now := w.issued.Load()
	if now == nil {
		return errNotJoined
	}
	if len(c.PeerCertificates) == 0 {
		return errNoCertificate
	}
	_, err := c.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: now.servers, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err
}

// Network wraps a peer network in mutual TLS. It connects only to servers, in both directions.
func (w *WorkerIdentity) Network(over peer.Network) peer.Network {
	return encrypted{over: over,
		server: &tls.Config{MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAnyClientCert, VerifyConnection: w.verifyServer,
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return w.certificate() }},
		// Nodes are identified by ID, not by address. VerifyConnection replaces the skipped checks.
		client: &tls.Config{MinVersion: tls.VersionTLS13, InsecureSkipVerify: true, VerifyConnection: w.verifyServer,
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return w.certificate() }},
	}
}

// Describe requests the network's ID and servers from the server at a peer address. It uses the
// handshake of worker nodes, which needs no node ID. secret is nil if the network has none.
func Describe(ctx context.Context, over peer.Network, address string, secret *Secret) (*messages.WorkerJoinResponse, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	w := &WorkerIdentity{key: key}
	if w.public, err = x509.MarshalPKIXPublicKey(&key.PublicKey); err != nil {
		return nil, err
	}
	var token JoinToken
	if secret != nil {
		token = secret.LocalJoinToken()
	}
	return w.Join(ctx, over, address, token)
}
