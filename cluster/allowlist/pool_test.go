package allowlist

import (
	"crypto/sha256"
	"errors"
	"testing"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// modelServer is a server with a model in memory, and a clock that the test sets.
type modelServer struct {
	Server
	t     *testing.T
	state *kv.Map
	index uint64
	now   time.Time
}

func newModelServer(t *testing.T) (*modelServer, *List) {
	s := &modelServer{t: t, state: kv.NewMap(), now: time.Unix(1_700_000_000, 0)}
	s.do(&messages.Found{NetworkId: "net", Name: "net", Partitions: 1, Founder: &messages.NodeInfo{Id: "a", Name: "a", Boot: 1, FeatureLevel: messages.FeatureLevel}})
	s.do(&messages.RaiseFeatureLevel{Level: messages.FeatureLevel})
	return s, New(Config{Server: s, Now: func() time.Time { return s.now }})
}

func (s *modelServer) Read(_ messages.GroupID, f func(kv.View, uint64) error) error {
	return f(s.state, s.index)
}

func (s *modelServer) do(m proto.Message) {
	s.t.Helper()
	c, err := messages.NewCommand(m)
	if err != nil {
		s.t.Fatal(err)
	}
	s.index++
	r, err := model.Machine{Supports: messages.FeatureLevel}.Apply(s.state, s.index, s.now.UnixMicro(), c)
	if err = errors.Join(err, r.Reply.GetError().Err()); err != nil {
		s.t.Fatalf("%T: %v", m, err)
	}
}

// join creates a join token that expires at a time in Unix microseconds, and returns a node that
// joined with it.
func (s *modelServer) join(name string, ends int64) peer.Worker {
	s.t.Helper()
	id, fingerprint := uuid.NewString(), sha256.Sum256([]byte(name))
	s.do(&messages.Create{Object: &messages.Object{Id: id, Name: name, Kind: messages.Kind_KIND_JOIN_TOKEN,
		Spec: &messages.Object_JoinToken{JoinToken: &messages.JoinToken{Sealed: []byte("sealed"), Fingerprint: fingerprint[:], Ends: ends}}}})
	return peer.Worker{Node: "worker", Token: id}
}

func (s *modelServer) wantAdmitted(l *List, what string, w peer.Worker, want bool) {
	s.t.Helper()
	if err := l.Rules().Admit(w); want && err != nil || !want && !errors.Is(err, messages.Denied) {
		s.t.Errorf("%s: got the error %v, want admitted: %v", what, err, want)
	}
	if runs := l.Runs(s.state, w, &messages.Object{}); runs != want {
		s.t.Errorf("%s: may run a processor of the default scheduler: got %v, want %v", what, runs, want)
	}
}

func TestWorkerNodeIsAdmittedUntilItsJoinTokenExpires(t *testing.T) {
	s, l := newModelServer(t)
	expiry := s.now.Add(time.Hour)
	limited, permanent := s.join("limited", expiry.UnixMicro()), s.join("permanent", 0)
	for _, after := range []time.Duration{-time.Hour, -time.Microsecond, 0, 365 * 24 * time.Hour} {
		s.now = expiry.Add(after)
		s.wantAdmitted(l, after.String()+" after the expiry", limited, after < 0)
		s.wantAdmitted(l, "a token without an expiry", permanent, true)
	}
}

func TestRenewedJoinTokenDoesNotAdmitNodesOfTheOldOne(t *testing.T) {
	s, l := newModelServer(t)
	old := s.join("pool", s.now.Add(time.Hour).UnixMicro())
	s.now = s.now.Add(2 * time.Hour)
	s.do(&messages.Delete{Kind: messages.Kind_KIND_JOIN_TOKEN, Name: "pool"})
	renewed := s.join("pool", s.now.Add(time.Hour).UnixMicro())
	s.wantAdmitted(l, "the old token", old, false)
	s.wantAdmitted(l, "the new token", renewed, true)
}
