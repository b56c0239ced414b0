package workerservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/allowlist"
	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/fault/failtest"
	"github.com/elasticcode/flow/internal/node/membership"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/node/replica/replicatest"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

func newService(t *testing.T, server *replicatest.Server) *Service {
	peers, err := peer.New(peer.Config{Address: "127.0.0.1:0", Node: server.Self.Node, NetworkID: "n"})
	server.Must(err)
	t.Cleanup(func() { peers.Close() })
	s := &Service{Self: server.Self, Info: new(messages.NodeInfo), Model: server.Model, Replicas: server.Replicas, Peers: peers, Router: server.Router(nil),
		Members: &membership.View{Self: server.Self, Replicas: server.Replicas}, Behind: func() error { return nil }, Stopping: t.Context()}
	s.list = allowlist.New(allowlist.Config{Server: s, Now: time.Now})
	return s
}

// newWorker describes a worker node that cannot be reached, because the server itself responds at its address.
func newWorker(s *Service) *messages.NodeInfo {
	id := uuid.NewString()
	return &messages.NodeInfo{Id: id[:14] + "8" + id[15:], Name: "w" + id[:8], Role: messages.RoleWorker, Boot: 1, PeerAddress: s.Peers.Address(), FeatureLevel: messages.FeatureLevel}
}

func TestChangesOfWorkerNodesReportEachFailedWrite(t *testing.T) {
	server := replicatest.Start(t)
	s := newService(t, server)
	failtest.Each(t, func(r *failtest.Run) error {
		var log strings.Builder
		s.Router, s.Log = server.Router(r), slog.New(slog.NewTextHandler(&log, nil))
		leaving, lost, blocked := newWorker(s), newWorker(s), newWorker(s)
		server.Do(messages.Meta, &messages.NodeUp{Node: leaving})
		server.Do(messages.Meta, &messages.NodeUp{Node: lost})
		status := func(n *messages.NodeInfo) string { return s.Model.NodeObject(messages.NodeID(n.Id)).GetStatus() }
		for i, want := range []string{model.Down, "", ""} { // the last request is a repetition
			if err := s.Leave(t.Context(), messages.NodeID(leaving.Id), &messages.WorkerLeaveRequest{Boot: 1, Done: i > 0}); err != nil || r.Failed() {
				return r.Reported(err)
			} else if status(leaving) != want {
				return fmt.Errorf("after request %d, the node is %q", i+1, status(leaving))
			}
		}
		if s.checkAlive(t.Context(), messages.NodeID(lost.Id)); log.Len() > 0 {
			return r.Reported(errors.New(log.String()))
		} else if r.Failed() || status(lost) != model.Down {
			return fmt.Errorf("the lost node is %s, and the log is empty", status(lost))
		}
		stopped, stop := context.WithCancel(t.Context())
		stop()
		server.Do(messages.Meta, &messages.NodeUp{Node: lost})
		s.Router = replicatest.FailingRouter(nil, cluster.RouterConfig{Self: s.Self.Node, Local: replica.NewSet()})
		if s.checkAlive(stopped, messages.NodeID(lost.Id)); log.Len() > 0 {
			return fmt.Errorf("a stopping server logs %s", &log)
		}
		s.Router = server.Router(r)
		err := s.Announce(t.Context(), blocked)
		if !r.Failed() && strings.Contains(fmt.Sprint(err), "check the firewall") && status(blocked) == model.Down {
			return nil
		}
		return r.Reported(cmp.Or(err, errors.New("the blocked node was admitted")))
	})
}

func TestOnlyACurrentServerProvidesViews(t *testing.T) {
	server := replicatest.Start(t)
	stopped, stop := context.WithCancel(t.Context())
	stop()
	alone, err := gossip.New(gossip.Config{Bind: "127.0.0.1", Node: &messages.NodeInfo{Id: "follower"}})
	server.Must(err)
	defer alone.Close()
	const unavailable = "cannot provide the current configuration"
	for what, c := range map[string]struct {
		change func(*Service)
		want   string
	}{
		"current":     {func(*Service) {}, "<nil>"},
		"stopping":    {func(s *Service) { s.Stopping = stopped }, unavailable},
		"no replica":  {func(s *Service) { s.Replicas = replica.NewSet() }, unavailable},
		"catching up": {func(s *Service) { s.Replicas.Get(messages.Meta).Progress.Reached.Store(false) }, unavailable},
		"behind":      {func(s *Service) { s.Behind = func() error { return errors.New("BEHIND") } }, "BEHIND"},
		"no leader": {func(s *Service) {
			s.Members.Self, s.Members.Gossip = membership.NewSelf(identity.Identity{Node: "follower"}, nil, io.Discard), alone
		}, unavailable},
	} {
		s := newService(t, server)
		s.Replicas.Get(messages.Meta).Progress.Reached.Store(true)
		c.change(s)
		if _, err := s.View(t.Context(), peer.Worker{Node: "w"}, new(messages.WorkerViewRequest)); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", what, err, c.want)
		}
	}

	own, stream := net.Pipe()
	(&Service{Stopping: stopped}).ServeAPI(t.Context(), peer.Worker{}, stream)
	if err := own.SetDeadline(time.Time{}); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("a stopping server left a stream open: %v", err)
	}

	t.Run("external nodes do not see the repository rules", func(t *testing.T) {
		server := replicatest.Start(t)
		s := newService(t, server)
		server.Do(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_NETWORK, Name: "flow", Fields: []string{"network.repositories"},
			Object: &messages.Object{Spec: &messages.Object_Network{Network: &messages.Network{Repositories: []*messages.Repository{{Pattern: "https://git.invalid/*"}}}}}})
		external, token := newWorker(s), uuid.NewString()
		external.External = &messages.ExternalCode{Processor: "shop", Version: "v1~0123456789ab", App: messages.AppPython, Module: "shop"}
		server.Do(messages.Meta, &messages.NodeUp{Node: external})
		server.Do(messages.Meta, &messages.Create{Object: &messages.Object{Id: token, Name: "token", Kind: messages.Kind_KIND_JOIN_TOKEN,
			Spec: &messages.Object_JoinToken{JoinToken: &messages.JoinToken{Processor: "shop", Sealed: []byte("sealed"), Fingerprint: make([]byte, 32)}}}})
		for from, want := range map[peer.Worker]int{{Node: "ordinary"}: 1, {Node: messages.NodeID(external.Id)}: 0, {Node: "not announced yet", Token: token}: 0} {
			view, err := replica.Read(s.Model, func(v kv.View) *messages.WorkerView {
				return workerView(v, from, func(*messages.Object) bool { return false })
			})
			if err != nil || len(view.Repositories) != want {
				t.Errorf("%v sees %v: %v", from, view.GetRepositories(), err)
			}
		}
	})
}
