package trust_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/messages"
)

func authority(t *testing.T, s *trust.Secret) *trust.Authority {
	t.Helper()
	a, err := s.Authority(time.Now)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// A peer is rejected if it has a different secret, has none, or claims to be another node.
func TestPeersNeedTheSameSecret(t *testing.T) {
	secret := trust.NewSecret()
	named := func(s *trust.Secret, node messages.NodeID) peer.Network {
		return authority(t, s).Identity(node).Network(peer.TCP{})
	}
	begin := func(network peer.Network, id messages.NodeID, to string) *peer.Transport {
		p, err := peer.New(peer.Config{Network: network, Address: "127.0.0.1:0", Node: id, NetworkID: "n", Resolve: func(messages.NodeID) (string, bool) { return to, true }})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { p.Close() })
		return p
	}
	a := begin(named(secret, "a"), "a", "")
	a.Handle(7, func(_ context.Context, from messages.NodeID, body []byte) ([]byte, error) {
		return append(body, from...), nil
	})
	for name, c := range map[string]struct {
		network peer.Network
		ok      bool
	}{
		"the same secret": {named(secret, "b"), true},
		"another secret":  {named(trust.NewSecret(), "b"), false},
		"another's id":    {named(secret, "c"), false},
		"no secret":       {peer.TCP{}, false},
	} {
		b := begin(c.network, "b", a.Address())
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		answer, err := b.Request(ctx, "a", 7, []byte("from "))
		cancel()
		if (err == nil) != c.ok || c.ok && string(answer) != "from b" {
			t.Errorf("%s: %q, %v", name, answer, err)
		}
	}
}

func TestInvites(t *testing.T) {
	now := time.Now()
	secret := trust.NewSecret()
	a := authority(t, secret)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	invites := a.Identity("a").Invites(func() []string { return []string{"127.0.0.1:1", listener.Addr().String()} })
	text := invites.Invite(now.Add(time.Hour))
	invite, err := trust.ReadInvite(text)
	if err != nil || len(invite.Addresses) != 2 || invite.Gossip()[0] != "127.0.0.1:3" {
		t.Fatalf("%+v, %v", invite, err)
	}
	served := make(chan struct{})
	mux := http.NewServeMux()
	mux.HandleFunc("/flow.v1.Access/Join", func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if !strings.Contains(string(body), `"ends"`) {
			t.Errorf("it asks with %s", body)
		}
		_, _ = io.WriteString(w, `{"secret":"`+strings.Repeat("A", 43)+`="}`)
	})
	server := &http.Server{Handler: mux}
	go func() { defer close(served); _ = server.Serve(trust.Front(listener, a.Identity("a").Serve(), false)) }()
	defer func() { server.Close(); <-served }()
	if got, err := invite.Join(t.Context()); err != nil || len(got.Bytes()) != 32 {
		t.Errorf("join: %v", err)
	}
	other, err := trust.ReadInvite(authority(t, trust.NewSecret()).Identity("b").Invites(func() []string { return invite.Addresses }).Invite(now.Add(time.Hour)))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := other.Join(t.Context()); err == nil || !strings.Contains(err.Error(), "does not belong to the network that issued the invitation") {
		t.Errorf("an invite of another network: %v", err)
	}
	if _, err := invites.Admit(now, now.Add(time.Hour).Unix(), []byte("guessed")); !errors.Is(err, messages.Denied) {
		t.Errorf("a guessed proof: %v", err)
	}
	if _, err := trust.ReadInvite(text[:40]); err == nil {
		t.Error("half an invite was read")
	}
	if response, err := http.Get("http://" + listener.Addr().String() + "/"); err != nil || response.StatusCode != http.StatusNotFound {
		t.Errorf("plain HTTP on the same machine: %v", err)
	}
}

func TestFirstWrittenSecretWins(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "secret")
	first, err := trust.NewSecret().WriteNew(path)
	if err != nil {
		t.Fatal(err)
	}
	second, err := trust.NewSecret().WriteNew(path)
	if err != nil || string(second.Bytes()) != string(first.Bytes()) {
		t.Errorf("the second one has taken the place of the first: %v", err)
	}
	if read, err := trust.ReadFile(path); err != nil || string(read.Bytes()) != string(first.Bytes()) {
		t.Errorf("read: %v", err)
	}
}

// While both secrets are accepted, all nodes can connect. Afterwards, a node with only the old
// secret is rejected.
func TestPeersConnectDuringRotation(t *testing.T) {
	before, after := authority(t, trust.NewSecret()), authority(t, trust.NewSecret())
	a, b := before.Identity("a"), before.Identity("b")
	talk := func(from, to *trust.Identity) error {
		l, err := to.Network(peer.TCP{}).Listen("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		heard := make(chan error, 1)
		go func() {
			c, err := l.Accept()
			if err == nil {
				_, err = io.ReadFull(c, make([]byte, 1))
				c.Close()
			}
			heard <- err
		}()
		c, err := from.Network(peer.TCP{}).Dial(t.Context(), l.Addr().String())
		if err != nil {
			<-heard
			return err
		}
		defer c.Close()
		if _, err := c.Write([]byte("x")); err != nil {
			return err
		}
		return <-heard
	}
	both := func(when string, ok bool) {
		t.Helper()
		for _, err := range []error{talk(a, b), talk(b, a)} {
			if (err == nil) != ok {
				t.Errorf("%s: %v", when, err)
			}
		}
	}
	a.Accept(after)
	both("one has learnt of the next secret", true)
	b.Accept(after)
	a.Accept(before)
	a.Use(after)
	both("one uses it", true)
	a.Accept(nil)
	b.Use(before)
	b.Accept(nil)
	both("one has been away", false)
	b.Use(after)
	both("all use it", true)
}
