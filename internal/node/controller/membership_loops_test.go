package controller_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/actors/agent/environments"
	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/node/controller"
	"github.com/elasticcode/flow/internal/node/formation"
	"github.com/elasticcode/flow/internal/node/repair"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/node/status"
	"github.com/elasticcode/flow/internal/node/workerservice"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

func (s *virtualServer) gate(expect int) *formation.Gate {
	return &formation.Gate{Self: s.Self, Expect: expect, Model: s.Model, Replicas: s.Replicas, Members: s.View, Router: s.router, Log: s.Log}
}

func (s *virtualServer) reporter() *status.Reporter {
	return &status.Reporter{Self: s.Self, Model: s.Model, Replicas: s.Replicas, Members: s.View, Gossip: s.Gossip, Peers: s.Peers, Router: s.router,
		Query: s.query, Forming: s.gate(0).Problem, Stopping: s.t.Context(), LostSecret: func(kv.View) string { return "" },
		BackupStatus: func(context.Context) *messages.BackupStatus { return nil },
		Damaged:      func([]*messages.Object) []*messages.DamagedServer { return nil },
		Foreign:      func() []*messages.ForeignServer { return []*messages.ForeignServer{{}} }}
}

func (s *virtualServer) networkInfo() *messages.NetworkInfo {
	info, err := s.reporter().Info(s.t.Context())
	s.must(err)
	return info
}

func (s *virtualServer) missing() string {
	_, report := s.reporter().Ready()
	return strings.Join(report.(status.Readiness).Missing, "; ")
}

func TestWritesWaitUntilTheNetworkHasFormed(t *testing.T) {
	withServers(t, 3, func(a *virtualServer, others []*virtualServer) {
		ctx, g := a.t.Context(), a.gate(3)
		a.must(a.gate(2).Begin(ctx))
		a.equal("readiness with --expect 2", a.missing(), "")
		a.must(g.Begin(ctx))
		a.run(g)
		others[0].run(others[0].gate(3))
		began := time.Now()
		var refusal *messages.Error
		a.equal("refused with a delay", errors.As(g.Await(ctx), &refusal) && refusal.RetryAfter > 0, true)
		a.equal("wait", time.Since(began).Round(time.Second), "10s")
		for _, text := range []string{refusal.Reason, a.missing(), a.networkInfo().Forming} {
			a.matches(text, "until three servers can vote$")
		}
		a.expect(3*time.Second, "network_forming")
		others[0].expect(0) // it has no model, but it finds the leader
		a.matches(others[0].gate(3).Await(ctx), "has not joined its network")
		a.Replicas.Get(1).Progress.Reached.Store(false)
		a.share(others)
		a.expect(2 * time.Second)
		others[0].expect(0, "network_forming")
		go func() { a.Log.Info("Await", "error", a.gate(3).Await(ctx)) }()
		a.expect(time.Second + 50*time.Millisecond)
		a.Replicas.Get(1).Progress.Reached.Store(true)
		a.expect(2*time.Second, "network_formed", "error=<nil>")
		a.must(g.Begin(ctx))
		a.equal("readiness", a.missing(), "")

		// A restarted server needs no leader to know that the network has formed.
		a.Replicas.Get(messages.Meta).Progress.Reached.Store(false)
		a.refusing.Store(true)
		a.must(a.gate(3).Await(ctx))
		a.Replicas.Remove(messages.Meta)
		a.must(g.Await(ctx))
	})
}

func TestFormingNetworkNamesItsMissingServers(t *testing.T) {
	withServers(t, 4, func(a *virtualServer, others []*virtualServer) {
		a.must(a.gate(3).Begin(a.t.Context()))
		a.do(messages.Meta, &messages.NodeUp{Node: &messages.NodeInfo{Id: uuid.NewString(), Name: "e", Boot: 1, FeatureLevel: messages.FeatureLevel}})
		a.share(others[:2])
		others[0].stop()
		a.expect(6 * time.Second)
		a.matches(a.gate(3).Problem(), "can vote; start b and e again")
		others[1].stop()
		d := others[2]
		d.run(d.gate(3))
		d.run(d.gate(0))
		d.expect(9 * time.Second)
		d.expect(5*time.Second, "finds no leader; start b and c again. If a missing")
		a.matches(a.gate(3).Problem(), "2 of 3 voters .*: b, c. If a missing")
		a.matches(a.networkInfo().Groups[1].Problem, "^no quorum: 2 of 3")
		a.equal("names", []string{d.NameOf(a.Self.Node), d.NameOf("unknown")}, "[a unknown]")
	})

	// The names are sorted, and each is missing only if none of its IDs is alive.
	withServers(t, 2, func(a *virtualServer, others []*virtualServer) {
		a.must(a.gate(3).Begin(a.t.Context()))
		names := strings.Fields("c d e f g h i j k l")
		for _, name := range names {
			a.do(messages.Meta, &messages.NodeUp{Node: &messages.NodeInfo{Id: uuid.NewString(), Name: name, Boot: 1, FeatureLevel: messages.FeatureLevel}})
		}
		// The name a belongs to a live ID in the model, and to a dead one in the gossip.
		a.must(others[0].Gossip.SetName("a"))
		a.expect(time.Second)
		others[0].stop()
		a.expect(6 * time.Second)
		a.must(a.Gossip.SetName("renamed"))
		a.matches(a.gate(3).Problem(), "; start b and "+strings.Join(names, " and ")+" again")
	})
}

func TestReplicaIsCurrentOnlyAfterItsLeaderResponds(t *testing.T) {
	withServers(t, 1, func(a *virtualServer, _ []*virtualServer) {
		c := &controller.CatchUp{Model: a.Model, Replicas: a.Replicas, Router: a.router, Rollback: a.Rollback, Kick: func() { a.Log.Info("Kick") }}
		for boot, id := range []messages.GroupID{1, messages.Meta, messages.Meta} {
			rep, changed := &replica.Replica{Group: a.store.Group(id)}, a.Model.Changed()
			a.Replicas.Add(rep)
			a.must(a.gate(0).Await(a.t.Context()))
			a.refusing.Store(true)
			a.equal("accepts writes", a.gate(0).Await(a.t.Context()) == nil, id != messages.Meta)
			go c.Run(a.t.Context(), rep)
			go c.ResumeAlone(a.t.Context(), rep)
			a.expect(3 * time.Second)
			// Only a model that has settled in an earlier boot may decide requests alone.
			a.equal("current, resumed, announced", []bool{rep.Current(), rep.Progress.Resumed.Load(), wake.Closed(changed)}, []bool{false, boot == 2, boot == 2})
			a.refusing.Store(false)
			a.expect(time.Second, "Kick")
			a.equal("current, settled, goal", []any{rep.Current(), rep.Progress.Settled.Load(), rep.Progress.Goal.Load()}, []any{true, id == messages.Meta, rep.Applied()})
		}
	})
}

func TestStatusNamesMismatchedBlockedAndDoubtingServers(t *testing.T) {
	withServers(t, 3, func(a *virtualServer, others []*virtualServer) {
		a.share(others)
		b, c, rep := others[0], others[1], others[0].Replicas.Get(1)
		for _, r := range []raftstore.Replica{{ID: 1, Incarnation: rep.Incarnation()}, {ID: 1, Incarnation: 99}, {ID: 2}} {
			report, err := replica.LogReportAt(a.t.Context(), a.Peers, b.Self.Node, r)
			want := map[uint64]uint64{rep.Incarnation(): rep.Applied()}[r.Incarnation]
			a.equal("position", []any{report.Last.Index, replica.AppliedAt(a.t.Context(), a.Peers, b.Self.Node, r), err == nil}, []any{want, want, want > 0})
		}
		for _, s := range others {
			s.Peers.Handle(replica.KindLogReport, func(context.Context, messages.NodeID, []byte) ([]byte, error) {
				return json.Marshal(raftstore.LogReport{InDoubt: true, Missing: []messages.NodeID{"y", "x"}})
			})
		}
		a.must(a.Gossip.SetDisk(gossip.Disk{Stalled: true}))
		a.Replicas.Get(1).SetMismatched([]messages.NodeID{b.Self.Node})
		a.must(a.Replicas.Get(1).Demote(a.t.Context(), c.Self.Node, rep.Incarnation()))
		info := a.networkInfo()
		g := info.Groups[1]
		a.equal("partition", []any{g.Voters, g.Nonvoters, g.Mismatched, g.Problem == ""}, "[[a b] [c] [b] true]")
		a.equal("network", []any{info.SeenBy, info.StalledDisks, len(info.ForeignServers), info.Groups[0].FeatureLevel}, []any{"a", "[a]", 1, messages.FeatureLevel})
		a.matches(c.missing(), "not a voter yet")
		a.refusing.Store(true)
		a.matches(a.networkInfo().Groups[1].Problem, "^waiting for voter x, y: the newest write on b, c was .*cannot find the group's leader")
		a.refusing.Store(false)
		a.do(messages.Meta, &messages.NodeDown{Node: c.Info.Id, Boot: 1})
		a.expect(time.Second)
		a.matches(c.missing(), "has not registered this node")
		c.Peers.Close()
		a.equal("unreachable", a.networkInfo().Unreachable, "[c]")
	})
}

func TestRepairEndsOnceTheSuccessorHasItsVotes(t *testing.T) {
	withServers(t, 3, func(a *virtualServer, others []*virtualServer) {
		b, c, ctx := others[0], others[1], a.t.Context()
		monitor := repair.OpenMonitor(c.Place.Path)
		settles := func(when string, old messages.NodeID, want bool) {
			a.t.Helper()
			a.expect(time.Second)
			f := &repair.Finisher{Dir: c.Place.Path, Plan: &repair.Plan{Old: old}, Self: c.Self, Monitor: monitor, Model: c.Model, Replicas: c.Replicas, Router: c.router, Log: c.Log}
			a.must(os.MkdirAll(f.Plan.OldFiles(f.Dir), 0o700))
			changed, index := c.Model.Changed(), a.Replicas.Get(messages.Meta).Applied()
			a.equal(when, []bool{f.Settle(ctx), f.Settle(ctx), !repair.HoldsOldFiles(f.Dir), wake.Closed(changed)}, []bool{want, want, want, want})
			a.equal("log of an unannounced repair", a.Replicas.Get(messages.Meta).Applied(), index)
			c.expect(0, map[bool][]string{true: {"repair_completed"}}[want]...)
		}
		settles("without a model", "old", false)
		a.share(others)
		settles("while both IDs vote", b.Self.Node, true)
		for _, rep := range c.Replicas.All() {
			rep.Progress.Reached.Store(false)
			settles("with an outdated replica", "old", false)
			rep.Progress.Reached.Store(true)
		}
		due := read(a, model.Groups)[1].Replicas
		a.must(a.Replicas.Get(1).Demote(ctx, c.Self.Node, due[2].Incarnation))
		settles("without a vote that is due", "old", false)
		a.assign(1, due, 1)
		settles("as a non-voter", "old", true)
		settles("while only the old ID votes", b.Self.Node, false)
		c.Replicas.Remove(1)
		settles("without a replica that is due", "old", false)
		a.assign(1, due[:2], 1)
		settles("while the old ID votes in another group", b.Self.Node, false)
		a.must(a.Replicas.Get(1).Demote(ctx, b.Self.Node, due[1].Incarnation))
		settles("once it has lost that vote", b.Self.Node, true)
		monitor.Suspect("", raftstore.ErrCorrupt)
		settles("with new damage", "old", false)
		monitor = repair.OpenMonitor(c.Place.Path)
		a.do(messages.Meta, &messages.NodeDown{Node: c.Info.Id, Boot: 1})
		settles("while it is down", "old", false)
	})
}

func TestServerFollowsItsNameLevelAndBootInTheModel(t *testing.T) {
	withServers(t, 2, func(a *virtualServer, others []*virtualServer) {
		system := actors.NewSystem(a.Self.Node, nil, a.Log)
		a.t.Cleanup(system.Stop)
		idle, err := agent.NewAgent(system, agent.AgentConfig{Boot: 1, CPUs: 1, Name: a.Self.Name, Proposer: a.router, Environments: noEnvironments{}})
		a.must(err)
		a.t.Cleanup(func() { idle.Stop(context.Background()) })
		var kicked atomic.Bool
		a.Self.Rename("taken")
		a.run(&controller.ModelFollower{Self: a.Self, Place: a.Place, Model: a.Model, Members: a.View, Gossip: a.Gossip, Agent: idle, Log: a.Log,
			Format: func(uint32) error { a.Log.Info("Format"); return nil }, Kick: func() { kicked.Store(true) }, Restart: func(string) { a.Log.Info("Restart") }})
		a.expect(3*time.Second, "Format", "node a: renamed")
		a.equal("kicked", kicked.Load(), true)
		a.equal("saved addresses", a.Place.Directory.Peers(), []string{others[0].Info.GossipAddress})
		a.do(messages.Meta, &messages.NodeDown{Node: a.Info.Id, Boot: 1})
		a.expect(time.Second)
		later := proto.CloneOf(a.Info)
		later.Boot, later.Name = 5, "copy"
		a.do(messages.Meta, &messages.NodeUp{Node: later})
		a.expect(time.Second)
		a.do(messages.Meta, &messages.NodeDown{Node: a.Info.Id, Boot: 5})
		a.expect(time.Second, "Restart")
		a.equal("stored boot", a.Place.Directory.Identity().Boot, 5)
	})
}

type noEnvironments struct{ environments.Source }

func (noEnvironments) Retire(context.Context, []messages.Environment) error { return nil }

func TestLinksAreRecordedOnlyIfTheyChangeForALiveServer(t *testing.T) {
	withServers(t, 2, func(a *virtualServer, others []*virtualServer) {
		records := func(node string, boot uint64, unreachable ...string) bool {
			meta, service := a.Replicas.Get(messages.Meta), &workerservice.Service{Model: a.Model, Router: a.router}
			before := meta.Applied()
			a.must(service.RecordLinks(a.t.Context(), &messages.NodeLinks{Node: node, Boot: boot, UnreachableServers: unreachable}))
			return meta.Applied() > before
		}
		up, down := a.Info.Id, others[0].Info.Id
		a.do(messages.Meta, &messages.NodeDown{Node: down, Boot: 1})
		a.equal("unknown node, other boot, no change, server down", []bool{records("x", 1, up), records(up, 2, up), records(up, 1), records(up, 1, down)}, make([]bool, 4))
		a.equal("a broken link", records(up, 1, up), true)
	})
}
