package node

import (
	"cmp"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/node/membership"
)

// nodeWithSecret returns a node that has started as far as loading its secret.
func nodeWithSecret(t *testing.T, c config.Config) *Node {
	t.Helper()
	c.Announce = cmp.Or(c.Announce, io.Discard)
	c.Key = strings.Repeat("A", 43) + "=" // an explicit gossip key, because this test has no gossip
	directory, err := identity.Open(t.TempDir(), "a", "a")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { directory.Close() })
	n := &Node{config: c, place: &host.Place{Path: c.Data, Directory: directory}, log: slog.New(slog.DiscardHandler), stopping: t.Context()}
	n.boundary.Now = time.Now
	n.self = membership.NewSelf(identity.Identity{}, n.place, c.Announce)
	if err := n.openTrust(); err != nil {
		t.Fatal(err)
	}
	return n
}

func step(t *testing.T, n *Node, name string, next *trust.Secret) {
	t.Helper()
	body, err := json.Marshal(map[string]any{"step": name, "secret": next.Bytes()})
	if err == nil {
		_, err = n.rotator.Handle(t.Context(), "a", body)
	}
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
}

// A node may restart after any step of a rotation. It must present a certificate that all others
// accept, and accept any that they may still present.
func TestRestartDuringRotation(t *testing.T) {
	c := config.Config{Data: t.TempDir()}
	before, next := trust.NewSecret(), trust.NewSecret()
	if err := before.Replace(filepath.Join(c.Data, trust.SecretFile)); err != nil {
		t.Fatal(err)
	}
	n := nodeWithSecret(t, c)
	for _, after := range []struct {
		step  string
		shows *trust.Secret
		also  *trust.Secret
	}{{"learn", before, next}, {"agree", next, before}, {"use", next, before}, {"forget", next, nil}} {
		step(t, n, after.step, next)
		n = nodeWithSecret(t, c)
		if !n.identity.Authority().Is(after.shows) {
			t.Errorf("started after %q, it shows the other secret", after.step)
		}
		if after.also == nil && len(n.rotator.Resumed()) > 0 || after.also != nil && (len(n.rotator.Resumed()) != 1 || !n.rotator.Resumed()[0].Is(after.also)) {
			t.Errorf("started after %q, it accepts %d others", after.step, len(n.rotator.Resumed()))
		}
	}
}

// A unit file or manifest starts a node with the same flags after a rotation.
func TestOldFlagsWorkAfterRotation(t *testing.T) {
	given := filepath.Join(t.TempDir(), "given")
	before, next := trust.NewSecret(), trust.NewSecret()
	if err := before.Replace(given); err != nil {
		t.Fatal(err)
	}
	c := config.Config{Data: t.TempDir(), Secret: given}
	n := nodeWithSecret(t, c)
	l, err := net.Listen("tcp", "127.0.0.1:0") // simulates a node that no longer accepts the invitation
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			c.Close()
		}
	}()
	invite := n.identity.Invites(func() []string { return []string{l.Addr().String()} }).Invite(time.Now().Add(time.Hour))
	for _, name := range []string{"learn", "agree", "use", "forget"} {
		step(t, n, name, next)
	}
	for what, c := range map[string]config.Config{"the secret": c, "an invite": {Data: c.Data, Join: []string{invite}}, "both": {Data: c.Data, Secret: given, Join: []string{invite}}} {
		c.Announce = new(transcript)
		if n := nodeWithSecret(t, c); !n.identity.Authority().Is(next) {
			t.Errorf("started with %s of before, it has that again", what)
		}
		if c.Join != nil {
			wantMatch(t, what, c.Announce, "continuing with the stored network secret")
		}
	}

	os.Remove(filepath.Join(c.Data, trust.SecretFile))
	if n := nodeWithSecret(t, c); n.identity == nil || !n.identity.Authority().Is(before) {
		t.Error("without a stored secret, the node does not use the one in its flags")
	}

	t.Run("a new invitation fetches the new secret", func(t *testing.T) {
		out := new(transcript)
		server := readyWorld(t, 1, withAuthentication, func(c *config.Config) { c.Announce = io.MultiWriter(c.Announce, out) }).nodes[0]
		c := config.Config{Data: t.TempDir(), Announce: out}
		if err := server.identity.Authority().Secret().Replace(filepath.Join(c.Data, trust.SecretFile)); err != nil {
			t.Fatal(err)
		}
		if _, err := server.rotate(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.Join = []string{server.identity.Invites(server.publicAddresses).Invite(time.Now().Add(time.Hour))}
		if !nodeWithSecret(t, c).identity.Authority().Is(server.identity.Authority().Secret()) {
			t.Error("the node has another secret than the server")
		}
		wantMatch(t, "the output", out, "rotated the network secret.*rotated while this node was down")
	})
}
