package controller_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/rollback"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/controller"
	"github.com/elasticcode/flow/internal/node/eventlog"
	"github.com/elasticcode/flow/internal/node/repair"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/model/servers"
	"github.com/elasticcode/flow/messages"
)

// countingPeers accepts and counts the reports of a rollback guard.
type countingPeers struct{ requests atomic.Int64 }

func (*countingPeers) Handle(peer.Kind, peer.Handler)  {}
func (*countingPeers) OnConnect(func(messages.NodeID)) {}

func (p *countingPeers) Request(context.Context, messages.NodeID, peer.Kind, []byte) ([]byte, error) {
	p.requests.Add(1)
	return nil, nil
}

func (s *virtualServer) rollbackGuard(rolledBack bool, peers rollback.Peers) *rollback.Guard {
	who := s.Place.Directory.Identity()
	who.Lacks = rolledBack
	g, err := rollback.Start(s.t.Context(), rollback.Config{Self: who, Directory: s.Place.Directory, Peers: peers, Logger: s.Log, Replicas: s.Replicas.Positions,
		Stored: func() ([]messages.GroupID, error) { return nil, nil }, Alive: func(messages.NodeID) bool { return false }, Go: func(f func()) { go f() }})
	s.must(err)
	return g
}

func TestDrainedLeaderTransfersOnlyToAFitVoter(t *testing.T) {
	withServers(t, 3, func(a *virtualServer, others []*virtualServer) {
		a.share(others)
		b, c, rep, reports := others[0], others[1], a.Replicas.Get(1), new(countingPeers)
		h := &controller.HealthMonitor{Self: b.Self, Info: b.Info, Boundary: b.boundary, Gossip: b.Gossip, Store: b.store, Blobs: b.blobs,
			Rollback: b.rollbackGuard(false, reports), Disk: b.condition, Damaged: b.disk.failing.Load, Kick: func() {}, Log: b.Log}
		b.run(h)
		b.skew.Store(int64(5 * time.Second))
		b.expect(20*time.Second, "must not lead")
		b.matches(h.Unfit(), "clock is 5s ahead")
		b.equal("has reported its log positions", reports.requests.Load() > 0, true)
		b.equal("has measured its disk within a minute", slices.ContainsFunc(b.Gossip.Members(), func(m gossip.Member) bool { return m.Info.Disksize > 0 }), false)

		a.must(rep.Demote(a.t.Context(), c.Self.Node, c.Replicas.Get(1).Incarnation()))
		a.do(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_NODE, Name: a.Info.Id, Fields: []string{"enabled"}, Object: &messages.Object{}})
		p := &controller.Planner{Self: a.Self, Model: a.Model, Replicas: a.Replicas, Members: a.View, Router: a.router, Log: a.Log}
		a.must(p.TransferLeadership(a.t.Context(), 1))
		a.equal("fit voters, and a leads", []any{len(controller.FitHeirs(rep, a.View)), rep.IsLeader()}, "[1 true]")

		b.skew.Store(0)
		b.expect(20*time.Second, "back in sync")
		a.must(p.TransferLeadership(a.t.Context(), 1))
		b.expect(time.Second)
		b.equal("unfit, and b leads", []any{h.Unfit(), b.Replicas.Get(1).IsLeader()}, "[ true]")
		b.disk.failing.Store(true)
		b.matches(h.Unfit(), "damaged data")
	})
}

func TestModelDecidesRequestsOnlyAfterEveryStepOfTheCatchUp(t *testing.T) {
	for _, fault := range []string{"read index", "catch up with 0", "set flow.floor"} {
		withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
			c := &controller.CatchUp{Model: a.Model, Replicas: a.Replicas, Router: a.router, Rollback: a.rollbackGuard(true, new(countingPeers)), Kick: func() {}}
			rep := &replica.Replica{Group: a.store.Group(messages.Meta)}
			a.Replicas.Add(rep)
			// The first goal is reached. The second is that of a replica that has become current.
			a.on(fault, func(_ context.Context, n int64) error { return errorIf(n > 1 || fault == "set flow.floor") })
			ctx, stop := context.WithTimeout(a.t.Context(), time.Second)
			defer stop()
			c.Run(ctx, rep)
			a.equal(fault+": current, settled, keeps its state", []bool{rep.Current(), rep.Progress.Settled.Load(), rep.KeepsApplied()}, make([]bool, 3))
			if a.fail(""); fault == "set flow.floor" {
				return // the replica has failed
			}
			c.Run(a.t.Context(), rep)
			a.expect(0, "votes again")
			c.ResumeAlone(ctx, rep)
			a.equal("settled, and resumed after a stop", []bool{rep.Progress.Settled.Load(), rep.Progress.Resumed.Load()}, "[true false]")

			rep = &replica.Replica{Group: a.store.Group(1)}
			a.Replicas.Add(rep)
			a.fail("catch up with 1")
			ctx, stop = context.WithTimeout(a.t.Context(), time.Second)
			defer stop()
			c.Run(ctx, rep)
			a.equal("a partition is current before its goal", rep.Current(), false)
		})
	}
}

func TestServerReportsATakenNameOnlyWhileItIsKeptOut(t *testing.T) {
	withServers(t, 3, func(a *virtualServer, others []*virtualServer) {
		b, c := others[0], others[1]
		for s, chosen := range map[*virtualServer]string{a: "c", b: "c", c: ""} {
			s.Self.Rename(map[bool]string{false: "c", true: "a"}[s == c])
			s.run(&controller.MemberFollower{Self: s.Self, Config: config.Config{Name: chosen}, Model: s.Model, Replicas: s.Replicas, Gossip: s.Gossip, Peers: s.Peers,
				Removed: func(messages.NodeID) bool { return false }, Outdated: func(string) error { return nil }, Kick: func() {}})
		}
		a.expect(time.Second) // it is up
		b.expect(0, "the name c is taken")
		c.expect(0) // the network chooses another name
		a.do(messages.Meta, &messages.NodeDown{Node: a.Info.Id, Boot: 1})
		a.must(a.Gossip.SetDisk(gossip.Disk{Full: true}))
		a.expect(time.Second, "the name c is taken")
	})
}

func TestEventsReportALostQuorum(t *testing.T) {
	withServers(t, 3, func(a *virtualServer, others []*virtualServer) {
		a.share(others)
		a.run(&controller.EventLogger{Model: a.Model, Replicas: a.Replicas, Members: a.View, Gossip: a.Gossip, Status: a.reporter(), PeerNames: new(eventlog.Names), Log: a.Log})
		a.expect(time.Second, "node_ready")
		others[0].stop()
		others[1].stop()
		a.expect(10*time.Second, "quorum_lost")
	})
}

func TestAReplicaThatNoLeaderHasReachedUsesTheModelsVoters(t *testing.T) {
	withServers(t, 2, func(a *virtualServer, others []*virtualServer) {
		b := others[0]
		b.open(0, 2)
		a.must(a.Replicas.Get(0).AddNonvoter(a.t.Context(), b.Self.Node, 2))
		time.Sleep(time.Second)
		b.open(1, 2)
		b.equal("the number of voters", len(b.Voters(1)), 1)
	})
}

func TestServerStopsIfItsOnlyPeerRefusesIt(t *testing.T) {
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		stranger := newVirtualServer(a.t, a.network, 1)
		a.must(stranger.Gossip.UpdateMeta(stranger.Info, "another network"))
		a.equal("joins", stranger.Gossip.Join(a.t.Context(), a.Info.GossipAddress) == nil, false)
		stranger.run(&controller.RefusalWatcher{Self: stranger.Self, Config: config.Config{Join: []string{a.Info.GossipAddress}}, Model: stranger.Model,
			Gossip: stranger.Gossip, Fail: func(error) { stranger.Log.Info("Fail") }})
		stranger.expect(4*time.Second, "Fail")
	})
}

// latestAgent stores the last assignments that it has received.
type latestAgent struct {
	atomic.Pointer[agent.Assignments]
}

func (l *latestAgent) Assign(a agent.Assignments) { l.Store(&a) }

func TestServerFollowsTheModelWithinItsConfiguration(t *testing.T) {
	for role, standby := range map[string]int{messages.RoleAll: 1, messages.RoleServer: 0} {
		withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
			a.deploy("p", &messages.Processor{BuiltinEcho: true, Concurrency: 1})
			latest := new(latestAgent)
			a.Self.Rename("chosen")
			a.run(&controller.ModelFollower{Self: a.Self, Config: config.Config{Name: "chosen", Role: role}, Place: a.Place, Model: a.Model, Members: a.View, Gossip: a.Gossip,
				Agent: latest, Log: a.Log, Format: func(uint32) error { a.Log.Info("Format"); return nil }, Kick: func() {}, Restart: func(string) { a.Log.Info("Restart") }})
			a.expect(3*time.Second, "Format")
			a.equal("name, active, standby", []any{a.Self.Name(), len(latest.Load().Active), len(latest.Load().Standby)}, []any{"chosen", 1, standby})
			a.updateNetwork(&messages.Network{Paused: true}, "network.paused")
			a.expect(time.Second)
			a.equal("paused", a.Model.Paused.Load(), true)

			// A restart would not help if the boot cannot be stored.
			a.must(os.Mkdir(filepath.Join(a.Place.Path, "identity.new"), 0o700))
			later := proto.CloneOf(a.Info)
			later.Boot = 5
			a.do(messages.Meta, &messages.NodeUp{Node: later})
			a.expect(time.Second)
			a.do(messages.Meta, &messages.NodeDown{Node: a.Info.Id, Boot: 5})
			a.expect(time.Second, "cannot update an older copy")

			a.Replicas.Remove(messages.Meta)
			a.Model.Announce()
			a.expect(time.Second)
		})
	}
}

func TestRepairContinuesUntilItsFilesAreDeleted(t *testing.T) {
	withServers(t, 4, func(a *virtualServer, others []*virtualServer) {
		dir, ctx := filepath.Join(a.Place.Path, "data"), a.t.Context()
		f := &repair.Finisher{Dir: dir, Plan: &repair.Plan{Old: "old"}, Self: a.Self, Monitor: repair.OpenMonitor(dir), Model: a.Model, Replicas: a.Replicas, Router: a.router, Log: a.Log}
		a.do(messages.Meta, &messages.BeginRepair{Node: a.Info.Id, Successor: virtualNetworkID, Manual: true})
		block := func(context.Context, int64) error { return os.WriteFile(dir, nil, 0o600) } // nothing below a file can be deleted

		a.must(block(ctx, 0))
		proposals := a.count("propose")
		a.equal("with old files: settled, proposals", []any{f.Settle(ctx), proposals.Load()}, "[false 0]")
		a.expect(0, "cannot finish")
		a.must(os.Remove(dir))

		stopping, stop := context.WithCancel(ctx)
		a.on("propose", func(context.Context, int64) error { stop(); return stopping.Err() })
		a.equal("settled after a stop", f.Settle(stopping), false)
		a.expect(0)
		stop()

		a.on("propose", block)
		a.equal("settled with a plan", f.Settle(ctx), false)
		a.expect(0, "cannot finish")
		a.must(os.Remove(dir))
		a.fail("")

		// The vote of a removed server is due to another one.
		a.share(others[:2])
		a.do(messages.Meta, &messages.NodeDown{Node: others[0].Info.Id, Boot: 1})
		a.do(messages.Meta, &messages.NodeRemove{Node: others[0].Info.Id})
		a.equal("replacing, settled", []bool{read(a, servers.Replacing), f.Settle(ctx)}, "[true false]")
	})
}
