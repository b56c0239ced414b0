package node

import (
	"context"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/node/controller"
	"github.com/elasticcode/flow/internal/node/repair"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/node/upgrade"
	"github.com/elasticcode/flow/messages"
)

// loops keep the network as it should be.
type loops struct {
	watch   *cluster.Watch
	align   *cluster.Align
	host    *cluster.Host
	compare *cluster.Compare
}

// kick says that something may have to be set right. It never blocks.
func (n *Node) kick() {
	if l := n.loops.Load(); l != nil {
		l.watch.Kick()
		l.align.Kick()
		l.host.Kick()
	}
}

// live keeps the network as it should be until the node stops.
func (n *Node) live() {
	planner := &controller.Planner{Self: n.self, Model: n.model, Replicas: n.replicas, Members: n.members, Router: n.router,
		Expect: n.config.Expect, SpreadDelay: n.config.SpreadDelay, WouldLockOut: n.wouldLockOut, Now: n.boundary.Now, Log: n.log}
	monitor := &controller.HealthMonitor{Self: n.self, Info: n.info, Config: n.config, DataDir: n.place.Path, Boundary: n.boundary,
		Gossip: n.gossip, Store: n.store, Blobs: n.blobs, Rollback: n.rollback, Disk: &n.disk, Damaged: n.damage.Suspected, Stopping: n.handsOver.Load, Kick: n.kick, Log: n.log}
	l := &loops{
		align: cluster.NewAlign(cluster.AlignConfig{Self: n.self.Node, Groups: n.configurations, Placements: n.model.Placements, Router: n.router, Unfit: monitor.Unfit, Relieve: planner.TransferLeadership, Logger: n.log}),
		host: cluster.NewHost(cluster.HostConfig{Self: n.self.Node, Opened: n.replicas.Incarnations, Placements: n.duePlacements, Router: n.router,
			Open: n.openAssigned, Remove: replicaOpener{n}.remove, Logger: n.log}),
		compare: cluster.NewCompare(cluster.CompareConfig{Self: n.self.Node, Groups: n.replicas.Compared, Digest: n.router.Digest, Placements: n.router.FetchPlacements, Logger: n.log}),
		watch: cluster.NewWatch(cluster.WatchConfig{NetworkID: n.self.Network(), Leads: n.replicas.LeadsMeta, Members: n.gossip.Members, Nodes: n.model.KnownNodes,
			Placements: n.model.Placements, Next: planner.Next, Placed: planner.LogPlaced, Raise: planner.NextLevel, Router: n.router, Probe: n.peers.Probe, Self: n.self.Node, Now: n.boundary.Now, Logger: n.log}),
	}
	n.loops.Store(l)
	n.model.RefreshSettings() // before a partition is opened that would make up for lost time
	for _, background := range append([]loop{l.watch, l.align, l.host, l.compare}, n.serverLoops(monitor)...) {
		n.tasks.Go(func() { background.Run(n.stopping) })
	}
}

// loop is a background task that runs until its work is done or ctx is cancelled.
type loop interface{ Run(ctx context.Context) }

// serverLoops returns the loops that run on every server. They start in this order, on which the
// simulator's saved runs depend.
func (n *Node) serverLoops(monitor *controller.HealthMonitor) []loop {
	return []loop{
		&controller.ModelFollower{Self: n.self, Config: n.config, Place: n.place, Model: n.model, Members: n.members,
			Gossip: n.gossip, Agent: n.agent, Format: n.boundary.Format, Kick: n.kick, Log: n.log,
			Restart: func(reason string) { n.fail(restartError(reason)) }},
		&controller.MemberFollower{Self: n.self, Config: n.config, Model: n.model, Replicas: n.replicas, Gossip: n.gossip,
			Peers: n.peers, Removed: n.removed, Outdated: n.outdated, Kick: n.kick, Fail: n.fail, Copied: n.stopForCopy},
		monitor,
		&controller.DiskReclaimer{Boundary: n.boundary, Store: n.store, Log: n.log},
		&controller.MemoryReleaser{Store: n.store, OwnsProcess: n.config.OwnsProcess},
		&controller.RefusalWatcher{Self: n.self, Config: n.config, Model: n.model, Gossip: n.gossip, Fail: n.fail},
		n.fromMinLevel(&controller.SocketExpirer{Model: n.model, Replicas: n.replicas, Router: n.router, Now: n.boundary.Now, Log: n.log}),
		n.fromMinLevel(&controller.QueueExpirer{Model: n.model, Replicas: n.replicas, Router: n.router, Now: n.boundary.Now, Log: n.log}),
		n.fromMinLevel(n.newCodeSweeper()),
		n.fromMinLevel(&controller.Packer{Model: n.model, Router: n.router, Secrets: n.secrets, CodeStore: n.codeStore,
			TestClock: n.config.TestClock, Pack: n.code.Pack, Log: n.log}),
		n.fromMinLevel(n.demand),
		n.fromMinLevel(n.accessMode),
		n.fromMinLevel(&controller.PlaintextPurger{Self: n.self, Model: n.model, Replicas: n.replicas, Log: n.log}),
		&controller.EventLogger{Model: n.model, Replicas: n.replicas, Members: n.members, Gossip: n.gossip, Status: n.status,
			PeerNames: &n.peerNames, Log: n.log},
		n.fromMinLevel(n.blobs),
		n.stalls,
		&controller.SpaceWatcher{Place: n.place, Boundary: n.boundary, Replicas: n.replicas, Gossip: n.gossip, Disk: &n.disk,
			Log: n.log},
		&controller.DiskReporter{Gossip: n.gossip, Disk: &n.disk, Log: n.log},
		n.fromMinLevel(n.newPurger()),
		n.knocker,
		n.scrubber,
		repairLoop{n},
		n.health.Verifier,
		n.formation,
		&upgrade.Raiser{Self: n.info, Model: n.model, Router: n.router, Members: n.gossip.Members, Probe: n.peers.Probe, Fail: n.fail, Log: n.log},
		n.fromMinLevel(&controller.VisitExpirer{Replicas: n.replicas, Peers: n.peers, Router: n.router, Log: n.log}),
	}
}

func (n *Node) newPurger() *controller.Purger {
	return &controller.Purger{Self: n.self, Model: n.model, Replicas: n.replicas, Members: n.members, Peers: n.peers,
		Router: n.router, Store: n.store, Blobs: n.blobs, Snapshots: n.snapshots, Disk: &n.disk,
		BackupStatus: n.continuous.Status, HoldsOldFiles: func() bool { return repair.HoldsOldFiles(n.place.Path) },
		KeptCopies: func() []string { return repair.KeptCopies(n.place.Path) }, Log: n.log}
}

// metaLeaderLoops returns the loops that run while this node leads the meta group, in their starting order.
func (n *Node) metaLeaderLoops() []loop {
	loops := []loop{
		&controller.Rebalancer{Model: n.model, Router: n.router, Log: n.log},
		&controller.ManifestReviewer{Model: n.model, API: n.api, Log: n.log},
		n.continuous,
		&controller.CanaryJudge{Model: n.model, Router: n.router, Now: n.boundary.Now, Log: n.log},
		&controller.ErasureReleaser{Model: n.model, Router: n.router, Blobs: n.blobs, Log: n.log},
	}
	if n.shardedRecord != "" {
		loops = append(loops, shardedLoop{n})
	}
	return loops
}

// createControllers creates the controllers that also serve the API or peers. It starts none of them.
func (n *Node) createControllers() {
	slots := func(ctx context.Context, node messages.NodeID) (*messages.NodeSlots, error) {
		return n.system.Slots(ctx, node, 0)
	}
	n.demand = controller.NewDemand(n.replicas, n.router, slots, apiReads{n}.backlogs, n.log)
	n.accessMode = &controller.AccessMode{Self: n.self, Place: n.place, Model: n.model, Router: n.router, Access: n.config.Access,
		Hosts: n.config.Hosts, Kick: n.kick, Log: n.log}
	n.stalls = &controller.StallWatcher{Self: n.self, DataDir: n.place.Path, Replicas: n.replicas, Peers: n.peers, Store: n.store,
		Disk: &n.disk, Exit: n.exit, Stopping: n.stopping, Log: n.log}
	n.continuous = &controller.ContinuousBackup{Self: n.self, Model: n.model, Peers: n.peers, Router: n.router, Secrets: n.secrets,
		Snapshots: n.snapshots, OpenArchive: n.boundary.OpenArchive, Now: n.boundary.Now, Log: n.log}
	n.peers.Handle(controller.KindProbeDisk, n.stalls.ServeProbe)
	n.peers.Handle(controller.KindBackupStatus, n.continuous.ServeStatus)
}

func (n *Node) newCodeSweeper() *controller.CodeSweeper {
	return &controller.CodeSweeper{Model: n.model, Replicas: n.replicas, Router: n.router, CodeStore: n.codeStore,
		Now: n.boundary.Now, Log: n.log}
}

func (n *Node) leaderTask(run func(context.Context)) *replica.LeaderTask {
	return replica.NewLeaderTask(n.stopping, &n.tasks, run)
}
