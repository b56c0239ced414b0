package knock

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/messages"
)

var (
	quiet   = slog.New(slog.DiscardHandler)
	healthy = http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
)

func proofWith(secret string) func(network, nonce string) string {
	return func(network, nonce string) string { return secret + network + nonce }
}

func noProof(string, string) string { return "" }

// newDoor returns the door of the lone server a, which has just bootstrapped the network "new".
func newDoor(parked *atomic.Bool) *Door {
	d := &Door{Network: func() string { return "new" }, Name: func() string { return "a" }, Prove: noProof,
		Lone: func() bool { return true }, Park: func(string) { parked.Store(true) }, Log: quiet}
	d.Founded()
	return d
}

// newKnocker returns a knocker of the network "old" whose only target is a server.
func newKnocker(t *testing.T, server *httptest.Server, target Target, replaced *atomic.Bool) *Knocker {
	t.Cleanup(server.Close)
	target.Address = server.Listener.Addr().String()
	return &Knocker{Network: func() string { return "old" }, Targets: func() []Target { return []Target{target} },
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		},
		Proof: proofWith("secret"), Replaced: func(string) { replaced.Store(true) }, Log: quiet}
}

func foundBy(all []*messages.ForeignServer) (how string) {
	for _, f := range all {
		how += f.FoundBy
	}
	return how
}

func TestKnockParksOnlyANewLoneServerThatItNames(t *testing.T) {
	member := Target{Member: true, Name: "a"}
	for name, test := range map[string]struct {
		target       Target
		change       func(*Door)
		parks        bool
		found, heard string
	}{
		"empty founder":           {member, func(*Door) {}, true, "member", "knock"},
		"another name":            {Target{Member: true, Name: "b"}, func(*Door) {}, false, "member", "knock"},
		"unknown name":            {Target{Member: true}, func(*Door) {}, false, "member", ""},
		"address only in --join":  {Target{}, func(*Door) {}, false, "join", ""},
		"older than a minute":     {member, func(d *Door) { d.founded = d.founded.Add(-FounderWindow) }, false, "member", "knock"},
		"restored or restarted":   {member, func(d *Door) { d.founded = time.Time{} }, false, "member", "knock"},
		"joined by another":       {member, func(d *Door) { d.Lone = func() bool { return false } }, false, "member", "knock"},
		"member of the network":   {member, func(d *Door) { d.Network = func() string { return "old" } }, false, "", ""},
		"still without a network": {member, func(d *Door) { d.Network = func() string { return "" } }, false, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			var parked, replaced atomic.Bool
			door := newDoor(&parked)
			test.change(door)
			k := newKnocker(t, httptest.NewServer(door.Wrap(healthy)), test.target, &replaced)
			k.Knock(t.Context(), true)
			if found, heard := foundBy(k.Foreign()), foundBy(door.Foreign()); parked.Load() != test.parks || replaced.Load() || found != test.found || heard != test.heard {
				t.Errorf("parked: %t, replaced: %t, found %q, heard %q", parked.Load(), replaced.Load(), found, heard)
			}
			if door.heard = door.heard.Add(-2 * Memory); door.Foreign() != nil {
				t.Error("an old knock is still reported")
			}
		})
	}
}

func TestOnlyAValidProofAtAMembersAddressReplacesANetwork(t *testing.T) {
	for name, test := range map[string]struct {
		member       bool
		theirs, ours func(network, nonce string) string
		want         bool
	}{
		"recovered":              {true, proofWith("secret"), proofWith("secret"), true},
		"address only in --join": {false, proofWith("secret"), proofWith("secret"), false},
		"another secret":         {true, proofWith("other"), proofWith("secret"), false},
		"replayed":               {true, func(network, _ string) string { return "secret" + network }, proofWith("secret"), false},
		"restored":               {true, noProof, proofWith("secret"), false},
		"no secret":              {true, noProof, noProof, false},
	} {
		t.Run(name, func(t *testing.T) {
			var parked, replaced atomic.Bool
			door := newDoor(&parked)
			door.Prove = test.theirs
			k := newKnocker(t, httptest.NewServer(door.Wrap(healthy)), Target{Member: test.member}, &replaced)
			k.Proof = test.ours
			if k.Knock(t.Context(), true); replaced.Load() != test.want || len(k.Foreign()) != 1 {
				t.Errorf("replaced: %t, found %v", replaced.Load(), k.Foreign())
			}
		})
	}
}

func TestKnockReachesAParkedServerThatRequiresTLS(t *testing.T) {
	server := httptest.NewUnstartedServer(WrapParked("new", healthy))
	server.Config.ErrorLog, server.TLS = slog.NewLogLogger(quiet.Handler(), slog.LevelDebug), &tls.Config{}
	server.StartTLS()
	k := newKnocker(t, server, Target{Member: true, Name: "a"}, nil)
	k.Knock(t.Context(), false)
	want := &messages.ForeignServer{FoundBy: "member", Address: server.Listener.Addr().String(), Node: "a", Parked: true}
	if got := k.Foreign(); len(got) != 1 || !proto.Equal(got[0], want) {
		t.Errorf("found %v, want %v", got, want)
	}
}

func TestEarlierReleasesAreNotForeign(t *testing.T) {
	hangsUp := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	for _, handler := range []http.Handler{healthy, hangsUp} {
		k := newKnocker(t, httptest.NewServer(handler), Target{Member: true, Name: "a"}, nil)
		if k.Knock(t.Context(), true); len(k.Foreign()) > 0 {
			t.Errorf("found %v", k.Foreign())
		}
	}
}

func TestJoinAddressIsReportedUntilItsNextKnock(t *testing.T) {
	server := httptest.NewServer(WrapParked("new", healthy))
	k := newKnocker(t, server, Target{}, nil)
	k.Knock(t.Context(), true)
	server.Close()
	if k.Knock(t.Context(), false); len(k.Foreign()) != 1 {
		t.Errorf("between knocks: %v", k.Foreign())
	}
	if k.Knock(t.Context(), true); len(k.Foreign()) != 0 {
		t.Errorf("after the server has stopped: %v", k.Foreign())
	}
}

func TestBrowsersCannotKnock(t *testing.T) {
	var parked atomic.Bool
	r, w := httptest.NewRequest(http.MethodGet, path, nil), httptest.NewRecorder()
	r.Header.Set(header, request{network: "old", member: "a"}.encode())
	r.Header.Set("Sec-Fetch-Mode", "cors")
	if newDoor(&parked).Wrap(healthy).ServeHTTP(w, r); parked.Load() || w.Header().Get(header) != "" {
		t.Errorf("parked: %t, response %v", parked.Load(), w.Header())
	}
}

func TestTargetsAreTheAddressesWithoutALiveMember(t *testing.T) {
	member := func(id, address string, alive bool) gossip.Member {
		return gossip.Member{Info: &messages.NodeInfo{Id: id, GossipAddress: address}, Alive: alive, NetworkID: "old"}
	}
	server := func(id, address string) *messages.Object {
		return &messages.Object{Id: id, Name: id, Spec: &messages.Object_Node{Node: &messages.Node{GossipAddress: address}}}
	}
	founder := member("founder", "unnamed:7462", true)
	founder.NetworkID = ""
	got := Targets("old", []string{"up:7462", "down:7462", "moved:7462", "unnamed:7462"}, []string{"self:7462", "down:7462", "deleted:7462", "malformed", "low:2"},
		[]gossip.Member{founder, member("self", "self:7462", true), member("up", "up:7462", true), member("down", "down:7462", false), member("moved", "new:7462", true)},
		func() []*messages.Object {
			return []*messages.Object{server("down", "down:7462"), server("moved", "moved:7462"), server("deleted", "deleted:7462")}
		})
	if want := []Target{{"down:7460", true, "down"}, {"unnamed:7460", true, ""}, {"deleted:7460", false, ""}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
