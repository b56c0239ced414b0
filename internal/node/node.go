package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/actors/leader"
	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/blobs"
	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/rollback"
	"github.com/elasticcode/flow/cluster/rotation"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/archive/continuous"
	"github.com/elasticcode/flow/internal/node/eventlog"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// Node is one machine of a network.
type Node struct {
	config    Config
	log       *slog.Logger
	peerNames eventlog.Names // for the log
	place     *place
	self      identity.Identity      // as it was when the node started: network() has the network
	called    atomic.Pointer[string] // what the node is called now
	info      *messages.NodeInfo     // what it said of itself when it started
	boundary  boundary

	isolation string      // what the node does about functions that are to be kept apart, as the model has it
	apart     atomic.Bool // the network keeps code apart from the nodes that is not from an admin, as this node's model has it

	identity    *trust.Identity       // that follows from the network's secret; nil: it has none
	certificate *trust.OwnCertificate // nil: the operator has brought none
	keys        *trust.Keys           // of secrets
	rotator     *rotation.Rotator

	peers    *peer.Transport
	copies   raft.StreamLayer // where others ask for copies of groups
	gossip   *gossip.Membership
	store    *raftstore.Store
	replicas *replicas
	changes  *changes
	router   *cluster.Router
	blobs    *blobs.Service
	loops    atomic.Pointer[loops]    // nil until the node belongs to a network
	met      atomic.Pointer[[]string] // gossip addresses of the other nodes, as the model had them last
	system   *actors.System
	agent    *agent.Agent
	code     codeRuntime
	api      *api.API
	metrics  *metrics
	demand   *demandLoop
	rollback *rollback.Guard
	archiver atomic.Pointer[continuous.Writer] // nil unless this node writes the continuous backup
	replaced atomic.Pointer[replacement]
	trouble  atomic.Pointer[string] // why this node must not lead; nil or empty: it may

	workerService *workerService // set before the API serves

	disk        diskCondition
	disconnects []func() error // close the sockets of peers and gossip; each can be called twice

	paused    atomic.Bool // the network is, as this node's model has it
	level     uint32      // the highest feature level that this node supports
	seenLevel atomic.Pointer[seenLevel]
	toldLevel uint32 // the network's feature level, as the others were told; followModel alone uses it

	stopping context.Context         // ends when the node stops
	fail     context.CancelCauseFunc // ends it, with why
	tasks    sync.WaitGroup          // goroutines of the node itself
}

// New checks the configuration. Nothing is touched before Run.
func New(config Config) (*Node, error) {
	c, err := config.defaults()
	if err != nil {
		return nil, err
	}
	n := &Node{config: c, log: c.Logger, changes: newChanges(), metrics: newMetrics(), demand: newDemandLoop()}
	n.metrics.registry.MustRegister(newNodeFigures(n), newDemandFigures(n))
	if n.level, err = c.featureLevel(); err != nil {
		return nil, err
	}
	n.disk.changed = make(chan struct{}, 1)
	n.replicas = &replicas{node: n, open: map[messages.GroupID]*replica{}}
	return n, nil
}

// leaveLimit bounds a clean stop beyond the grace that running calls have:
// workers are reaped, leaderships are handed over, the state is written.
const leaveLimit = 15 * time.Second

// Run is the life of the node: it ends with ctx, or with an error that the node
// cannot live with.
func (n *Node) Run(ctx context.Context) (err error) {
	if n.config.isWorker() {
		return runWorkerNode(ctx, n.config, n.level)
	}
	n.stopping, n.fail = context.WithCancelCause(ctx)
	defer n.fail(nil)
	var closers closers
	var overdue *time.Timer
	defer func() {
		err = errors.Join(err, closers.close(n.config.Grace+leaveLimit))
		if overdue != nil {
			overdue.Stop()
		}
		if err == nil {
			err = n.replicas.failure()
		}
		if n.place != nil && n.place.used {
			n.say("stopped")
		}
	}()

	if err := n.open(&closers); err != nil {
		return err
	}
	if err := n.profiles(&closers); err != nil {
		return fmt.Errorf("cannot serve pprof profiles: %w; choose another --pprof address", err)
	}
	listener, err := n.boundary.listen(join(n.config.Bind, n.place.seat.Entry().Port))
	if err != nil {
		return fmt.Errorf("cannot serve the API: %w; choose another --port", err)
	}
	listener = n.front(listener)
	n.place.used = true
	served := make(chan error, 1)
	serving, stopServing := context.WithCancel(context.WithoutCancel(ctx))
	defer stopServing()
	go func() { served <- n.api.Serve(serving, listener, n.log) }()
	n.say("API on %s, peers on %s, gossip on %s, data in %s",
		n.url(), n.info.GetPeerAddress(), n.info.GetGossipAddress(), n.place.path)

	if err := n.enterNetwork(); err == nil {
		n.live()
		<-n.stopping.Done()
	} else if ctx.Err() == nil {
		if n.shouldRestart() {
			err = ErrRestart
		}
		n.fail(err)
	}
	n.log.Info("this node is stopping", "event", "node_stopping", "reason", context.Cause(n.stopping))
	stopServing()
	err = <-served
	overdue = n.limitShutdown()
	n.tasks.Wait()
	if cause := context.Cause(n.stopping); ctx.Err() == nil && cause != nil {
		err = errors.Join(cause, err)
	}
	return err
}

// open takes hold of everything that the node needs, in the order in which one
// thing needs another; closers end them the other way round.
func (n *Node) open(c *closers) (err error) {
	if n.place, err = enter(n.stopping, n.config); err != nil {
		return err
	}
	c.add("place", func(context.Context) error { return n.place.end() })
	n.self = n.place.directory.Identity()
	n.called.Store(&n.self.Name)
	n.log = slog.New(n.peerNames.Wrap(n.log.Handler())).With("node", n.name())
	met := n.place.directory.Peers()
	n.met.Store(&met)
	if n.boundary, err = openWorld(n.config, n.place, n.log); err != nil {
		return n.damaged(err)
	}
	if err := n.openTrust(); err != nil {
		return errors.Join(err, n.boundary.kv.Close())
	}
	if n.isolation, err = n.config.isolates(n.place, n.log); err != nil {
		return errors.Join(err, n.boundary.kv.Close())
	}
	n.info = describe(n)
	// What is opened later is closed earlier: the replicas hand leadership over
	// while peers still hear them and gossip still counts this node in.
	if err := n.openNetwork(c); err != nil {
		return errors.Join(n.damaged(err), n.boundary.kv.Close())
	}
	if n.store, err = raftstore.Open(raftstore.Config{Dir: n.place.path, Node: n.self.Node, ReserveBytes: n.boundary.reserve(),
		SnapshotBytes: n.config.Snapshot, TrailingBytes: n.config.Snapshot,
		PageBytes: n.config.Snapshot / 4},
		raftstore.Parts{KV: n.boundary.kv, Logs: n.boundary.logs, Pulse: n.peers.PulseLayer(), Now: n.boundary.now, Free: n.boundary.free, Other: n.roomAt, Full: n.isDiskFull, Applied: n.appliedAt, Clocks: n.comparesClocks(), Logger: n.log, Name: n.nameOf}); err != nil {
		return errors.Join(n.damaged(err), n.boundary.kv.Close())
	}
	c.add("store", func(ctx context.Context) error { n.sayHandover(); return n.store.Close(ctx) })
	if err := n.openBlobs(c); err != nil {
		return n.damaged(err)
	}
	if err := n.openWork(c); err != nil {
		return err
	}
	if n.network() != "" {
		n.peers.SetNetwork(n.network()) // from now on, with every handler in place, peers are served
	}
	return nil
}

// openNetwork opens gossip, peers and what routes over them.
func (n *Node) openNetwork(c *closers) (err error) {
	key, err := n.gossipKey()
	if err != nil {
		return err
	}
	port := n.place.seat.Entry().Port
	if n.peers, err = peer.New(peer.Config{Network: n.peerNetwork(), Address: join(n.config.Bind, port+1), Node: n.self.Node,
		Resolve: n.resolve, Removed: n.removed, OnRemoved: n.endRemoved, SecureTunnel: n.secureTunnel(), Logger: n.log}); err != nil {
		return err
	}
	n.addSockets(c, "peers", n.peers.Close)
	n.startKeyExchange()
	n.peers.Handle(kindProbeDisk, n.serveProbe)
	n.peers.Handle(kindApplied, n.serveApplied)
	n.peers.Handle(rotation.Kind, n.rotationStep)
	n.peers.Handle(kindBackupStatus, n.serveBackupStatus)
	n.copies = n.peers.CopyLayer()
	n.tasks.Go(n.serveSnapshots)
	if err := n.startRollbackGuard(c); err != nil {
		return err
	}
	n.gossip, err = gossip.New(gossip.Config{Transport: n.boundary.gossip, Bind: n.config.Bind, Port: port + 2, Advertise: n.config.Advertise, Key: key,
		Node: n.info, NetworkID: n.network(), Seeds: n.seeds, Now: n.boundary.now, Logger: n.log})
	if err != nil {
		return err
	}
	if err := n.rotator.ResumeGossip(); err != nil {
		return errors.Join(err, n.gossip.Close())
	}
	n.addSockets(c, "gossip", n.gossip.Close)
	n.router = cluster.NewRouter(cluster.RouterConfig{Self: n.self.Node, Local: n.replicas, Peers: n.peers,
		Placement: n.holders, Waiters: n.replicas, Query: n.query, Poll: n.poll, Placements: n.placements, Level: n.networkLevel, Unserved: n.unserved, Blobs: n.bringBlobs})
	n.router.RegisterHandlers(n.peers)
	return nil
}

// openWork opens what runs code: sources, workers, actors.
func (n *Node) openWork(c *closers) (err error) {
	if n.code, err = openCode(n.config, n.place, n.isolation, n.trusts, n, n.log); err != nil {
		return err
	}
	c.add("workers", func(context.Context) error { return n.code.close() })
	n.code.workers.variables, n.code.source = n.variables, sealedSource{n.code.source, n.Unseal, n.addressToRead}
	n.code.workers.level = n.knownLevel
	n.api = n.newAPI()
	if n.identity != nil {
		n.code.workers.token = n.api.Guard().WorkerToken
	}
	broadcaster{n}.serve()
	n.system = actors.NewSystem(n.self.Node, link{n.peers, n.self.Node, n.holders}, n.log)
	n.system.MetricsSockets = n.config.MetricsSockets
	startTracing(c, n.config, n.name(), n.system, n.log)
	c.add("actors", func(context.Context) error { n.system.Stop(); return nil })
	c.add("partitions", func(context.Context) error { n.partitions((*leader.Partition).Stop); return nil })
	n.peers.Handle(kindActor, func(_ context.Context, from messages.NodeID, body []byte) ([]byte, error) {
		n.system.Deliver(from, body)
		return nil, nil
	})
	hostname, _ := os.Hostname()
	n.agent, err = agent.NewAgent(n.system, agent.AgentConfig{Boot: n.self.Boot, CPUs: n.config.CPUs, Grace: n.config.Grace, Name: n.name, Hostname: hostname,
		Memory: n.config.offeredMemory(), Resources: n.config.Resources, Fsync: n.store.AppendTime,
		Proposer: n.router, Values: n.router, Partitions: n.router, Trees: n.api, Resolver: n.api,
		Blobs:        agent.Blobs{Store: n.blobs.Store, Fetch: n.blobs.Fetch, Allow: n.api.AllowBlobs},
		Environments: n.code.source, Workers: n.code.workers, Leader: n.keepAliveAddress})
	if err != nil {
		return err
	}
	c.add("agent", func(ctx context.Context) error {
		n.sayGrace()
		n.code.workers.announceShutdown(time.Now().Add(n.config.Grace))
		n.agent.Stop(ctx)
		return nil
	})
	n.peers.OnConnect(func(node messages.NodeID) { n.partitions(func(p *leader.Partition) { p.Reconnected(node) }) })
	n.serveWorkerNodes()
	return nil
}

// kindActor is the kind of messages between actors.
const kindActor = cluster.FirstFreeKind

// partitions calls f for each partition with a replica here.
func (n *Node) partitions(f func(*leader.Partition)) {
	for _, r := range n.replicas.all() {
		if r.partition != nil {
			f(r.partition)
		}
	}
}

// closers end what was opened, the last first.
type closers struct {
	names []string
	ends  []func(context.Context) error
}

func (c *closers) add(name string, f func(context.Context) error) {
	c.names, c.ends = append(c.names, name), append(c.ends, f)
}

func (c *closers) close(limit time.Duration) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	for i := len(c.ends) - 1; i >= 0; i-- {
		if e := c.ends[i](ctx); e != nil {
			err = errors.Join(err, fmt.Errorf("close %s: %w", c.names[i], e))
		}
	}
	return err
}
