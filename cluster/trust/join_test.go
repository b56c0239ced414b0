package trust

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/messages"
)

var poolToken = NewJoinToken("the-join-token-that-the-network-knows")

// joinServer is a server's peer port. serve runs the server's side of each join.
func joinServer(t *testing.T, now func() time.Time, serve func(context.Context, Admission, net.Conn)) (*peer.Transport, *Identity) {
	t.Helper()
	authority, err := NewSecret().Authority(now)
	if err != nil {
		t.Fatal(err)
	}
	identity := authority.Identity("server")
	a := Admission{Identity: identity, Now: now,
		Describe: func() (*messages.WorkerJoinResponse, error) {
			return &messages.WorkerJoinResponse{NetworkId: "net"}, nil
		},
		Token: func(_ context.Context, fingerprint []byte) (*StoredToken, error) {
			if !bytes.Equal(fingerprint, poolToken.fingerprint) {
				return nil, nil
			}
			return &StoredToken{ID: "token-id", Token: poolToken, Ends: time.Now().Add(3 * time.Hour)}, nil
		}}
	server, err := peer.New(peer.Config{Network: identity.Network(peer.TCP{}), Address: "127.0.0.1:0", Node: "server", NetworkID: "net"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Close() })
	server.ServeWorkers(peer.WorkerRules{Join: func(ctx context.Context, c net.Conn) { serve(ctx, a, c) }})
	return server, identity
}

func admitHonestly(ctx context.Context, a Admission, c net.Conn) { _ = a.Serve(ctx, c) } // the worker node gets the error

func newWorkerKey(t *testing.T) *WorkerIdentity {
	t.Helper()
	key, err := OpenWorkerIdentity(filepath.Join(t.TempDir(), WorkerKeyFile), "here")
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func TestJoinIssuesALimitedCertificate(t *testing.T) {
	server, identity := joinServer(t, time.Now, admitHonestly)
	key := newWorkerKey(t)
	response, err := key.Join(t.Context(), peer.TCP{}, server.Address(), poolToken)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(response.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	if id := key.ID(poolToken); !id.IsWorker() || leaf.Subject.CommonName != string(id) || leaf.Subject.SerialNumber != "token-id" || leaf.IsCA || len(leaf.DNSNames)+len(leaf.IPAddresses) > 0 {
		t.Errorf("node %s got a certificate for %v, %v, %v", id, leaf.Subject, leaf.DNSNames, leaf.IPAddresses)
	}
	if _, err := leaf.Verify(x509.VerifyOptions{Roots: identity.Authority().pool, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}); err == nil {
		t.Error("clients and earlier releases, which know only the first authority, accept the certificate")
	}
	if key.ID(poolToken) == key.ID(NewJoinToken("another")) {
		t.Error("a node keeps its ID when it changes its token")
	}
}

func TestJoinFails(t *testing.T) {
	in := func(d time.Duration) func() time.Time { return func() time.Time { return time.Now().Add(d) } }
	honest, _ := joinServer(t, time.Now, admitHonestly)
	for name, c := range map[string]struct {
		token JoinToken
		now   func() time.Time
		serve func(context.Context, Admission, net.Conn)
		kind  error
		text  string
	}{
		"with an unknown token":              {NewJoinToken("another"), time.Now, admitHonestly, messages.Denied, "unknown"},
		"with the fingerprint alone":         {JoinToken{"a guess", poolToken.fingerprint}, time.Now, admitHonestly, messages.Denied, "unknown"},
		"with another network's local token": {NewSecret().LocalJoinToken(), time.Now, admitHonestly, messages.Denied, "unknown"},
		"with an expired token":              {poolToken, in(4 * time.Hour), admitHonestly, messages.Denied, "expired"},
		"with a wrong clock":                 {poolToken, in(2 * time.Hour), admitHonestly, messages.Unavailable, "clock"},
		"without a token":                    {JoinToken{}, time.Now, admitHonestly, ErrNoJoinResponse, ""},
		"if the server returns the node's proof": {poolToken, time.Now, func(_ context.Context, _ Admission, c net.Conn) {
			request := new(messages.WorkerJoinRequest)
			if readJoinMessage(c, request) == nil {
				_ = writeJoinMessage(c, &messages.WorkerJoinResponse{Proof: request.Proof, Now: time.Now().UnixMicro()})
			}
		}, messages.Unavailable, "did not prove"},
		"if the proof is relayed to a real server": {poolToken, time.Now, func(ctx context.Context, _ Admission, c net.Conn) {
			if real, err := peer.DialJoin(ctx, joinNetwork(peer.TCP{}), honest.Address()); err == nil {
				defer real.Close()
				go func() { _, _ = io.Copy(real, c) }()
				_, _ = io.Copy(c, real)
			}
		}, messages.Denied, "unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			server, _ := joinServer(t, c.now, c.serve)
			key := newWorkerKey(t)
			if _, err := key.Join(t.Context(), peer.TCP{}, server.Address(), c.token); !errors.Is(err, c.kind) || !strings.Contains(err.Error(), c.text) {
				t.Errorf("got %v, want %v with %q", err, c.kind, c.text)
			}
			if _, err := key.certificate(); err == nil {
				t.Error("the node has installed a certificate")
			}
		})
	}
}

func TestConnectionWithoutACertificateCanOnlyJoin(t *testing.T) {
	server, _ := joinServer(t, time.Now, admitHonestly)
	server.Handle(1, func(context.Context, messages.NodeID, []byte) ([]byte, error) { return nil, nil })
	for _, claims := range []messages.NodeID{"", "another server", newWorkerKey(t).ID(poolToken)} {
		client, err := peer.New(peer.Config{Network: joinNetwork(peer.TCP{}), Address: "127.0.0.1:0", Node: claims, NetworkID: "net",
			Resolve: func(messages.NodeID) (string, bool) { return server.Address(), true }})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := client.Request(t.Context(), "server", 1, nil); err == nil || !strings.Contains(err.Error(), "no response to the handshake") {
			t.Errorf("as node %q: %v", claims, err)
		}
		if err := client.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestJoinedNodeAcceptsARejectionOnlyFromItsServers(t *testing.T) {
	server, _ := joinServer(t, time.Now, admitHonestly)
	stranger, _ := joinServer(t, time.Now, admitHonestly)
	key, unknown := newWorkerKey(t), NewJoinToken("another")
	if _, err := key.Join(t.Context(), peer.TCP{}, server.Address(), poolToken); err != nil {
		t.Fatal(err)
	}
	if _, err := key.Join(t.Context(), peer.TCP{}, stranger.Address(), unknown); !errors.Is(err, messages.Unavailable) {
		t.Errorf("a rejection by another network: %v", err)
	}
	if _, err := key.Join(t.Context(), peer.TCP{}, server.Address(), unknown); !errors.Is(err, messages.Denied) {
		t.Errorf("a rejection by the node's own network: %v", err)
	}
}
