// Package node opens the parts of a server, connects them and closes them. It also has the adapters
// between those parts. Background loops belong in package controller, and the node with the role
// worker is in package workernode.
package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/user"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/actors/agent/transfer"
	"github.com/elasticcode/flow/actors/leader"
	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/blobs"
	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/reads"
	"github.com/elasticcode/flow/cluster/rollback"
	"github.com/elasticcode/flow/cluster/rotation"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/fault/raised"
	"github.com/elasticcode/flow/internal/node/actorlink"
	"github.com/elasticcode/flow/internal/node/codestore"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/controller"
	"github.com/elasticcode/flow/internal/node/duplicate"
	"github.com/elasticcode/flow/internal/node/eventlog"
	"github.com/elasticcode/flow/internal/node/formation"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/node/knock"
	"github.com/elasticcode/flow/internal/node/membership"
	"github.com/elasticcode/flow/internal/node/metrics"
	"github.com/elasticcode/flow/internal/node/repair"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/node/runner"
	"github.com/elasticcode/flow/internal/node/secrets"
	"github.com/elasticcode/flow/internal/node/shutdown"
	"github.com/elasticcode/flow/internal/node/snapshots"
	"github.com/elasticcode/flow/internal/node/status"
	"github.com/elasticcode/flow/internal/node/traces"
	"github.com/elasticcode/flow/internal/node/workernode"
	"github.com/elasticcode/flow/internal/node/workerservice"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// Node is one machine of a network.
type Node struct {
	shardedRecord string         // set only under the test condition Sharded
	raisedPoints  *raised.Points // set only under its variant Raised

	config    config.Config
	log       *slog.Logger
	peerNames eventlog.Names // for the log
	place     *host.Place
	self      *membership.Self
	info      *messages.NodeInfo // what it said of itself when it started
	boundary  host.Boundary

	isolation string // what the node does about functions that are to be kept apart, as the model has it

	identity    *trust.Identity       // that follows from the network's secret; nil: it has none
	certificate *trust.OwnCertificate // nil: the operator has brought none
	keys        *trust.Keys           // of secrets
	rotator     *rotation.Rotator
	localSecret *guard.LocalSecret // nil unless local trust needs it

	peers     *peer.Transport
	gossip    *gossip.Membership
	store     *raftstore.Store
	replicas  *replica.Set
	model     *replica.Model
	members   *membership.View
	secrets   *secrets.Keyring
	snapshots *snapshots.Service
	codeStore *codestore.Store
	status    *status.Reporter
	router    *cluster.Router
	blobs     *blobs.Service
	loops     atomic.Pointer[loops] // nil until the node belongs to a network
	system    *actors.System
	agent     *agent.Agent
	reads     *reads.Service
	code      runner.Runtime
	api       *api.API
	metrics   *metrics.Server
	rollback  *rollback.Guard
	formation *formation.Gate

	demand     *controller.Demand
	accessMode *controller.AccessMode
	stalls     *controller.StallWatcher
	continuous *controller.ContinuousBackup

	door    *knock.Door
	knocker *knock.Knocker

	duplicates *duplicate.Checker
	rival      *messages.NodeInfo // the copy for which this server has stopped, or nil

	damage   *repair.Monitor
	scrubber *repair.Scrubber
	health   *repair.HealthService
	plan     *repair.Plan // nil unless this server is replacing a damaged one
	stuck    bool         // a part did not close, and may still write to the data directory

	agentStopped sync.Once
	draining     atomic.Bool // the agent is stopping, or has stopped
	handsOver    atomic.Bool // the server waits for its Celery tasks, and must not lead

	workerService *workerservice.Service // set before the API serves

	disk        controller.DiskCondition
	disconnects []func() error // close the sockets of peers and gossip; each can be called twice

	level uint32 // the highest feature level that this node supports

	stopping context.Context         // ends when the node stops
	fail     context.CancelCauseFunc // ends it, with why
	tasks    sync.WaitGroup          // goroutines of the node itself
}

// New checks the configuration. Nothing is touched before Run.
func New(given config.Config) (*Node, error) {
	c, err := given.WithDefaults()
	if err != nil {
		return nil, err
	}
	n := &Node{config: c, log: c.Logger, metrics: metrics.New()}
	if n.level, err = c.SupportedLevel(); err != nil {
		return nil, err
	}
	if err := n.applySharded(); err != nil {
		return nil, err
	}
	n.disk.Changed = make(chan struct{}, 1)
	n.replicas = replica.NewSet()
	n.model = replica.NewModel(n.replicas)
	return n, nil
}

// Run is the life of the node: it ends with ctx, or with an error that the node
// cannot live with.
func (n *Node) Run(ctx context.Context) (err error) {
	if n.config.IsWorker() {
		return workernode.Run(ctx, n.config, n.level)
	}
	n.stopping, n.fail = context.WithCancelCause(context.WithoutCancel(ctx))
	defer n.fail(nil)
	if ctx.Err() != nil {
		n.fail(context.Cause(ctx))
	}
	defer context.AfterFunc(ctx, func() {
		n.awaitCelery()
		n.fail(context.Cause(ctx))
	})()
	if n.place, err = host.OpenPlace(n.stopping, n.config); err != nil {
		return err
	}
	defer func() {
		if err = errors.Join(err, n.place.Close()); n.place.Used {
			n.self.Printf("stopped")
		}
	}()
	n.self = membership.NewSelf(n.place.Directory.Identity(), n.place, n.config.Announce)
	n.log = slog.New(n.peerNames.Wrap(n.log.Handler())).With("node", n.self.Name())
	n.damage = repair.OpenMonitor(n.place.Path)
	if err = n.checkDirectory(); err == nil {
		err = n.serve(ctx)
	}
	if found := new(duplicate.Found); errors.As(err, &found) && !n.stuck {
		return n.awaitOriginal(ctx, found)
	}
	return host.WithDiskAdvice(n.afterStop(ctx, err), n.place.Path)
}

// serve opens the server's parts, runs them until the server stops, and closes them.
func (n *Node) serve(ctx context.Context) (err error) {
	var closers shutdown.Closers
	var overdue *time.Timer
	defer func() {
		n.fail(err)
		closing := closers.Close(n.config.Grace + shutdown.Timeout)
		if n.stuck = errors.Is(closing, context.DeadlineExceeded); n.stuck && errors.Is(err, shutdown.ErrRestart) {
			err = fmt.Errorf("%v; start it again", err) // only a new process is safe
		}
		if overdue != nil {
			overdue.Stop()
		}
		if err = errors.Join(err, closing); err == nil {
			err = replicaOpener{n}.failure()
		}
	}()

	if err := n.open(&closers); err != nil {
		return err
	}
	if err := n.knockFirst(); err != nil {
		return err
	}
	if err := n.profiles(&closers); err != nil {
		return fmt.Errorf("cannot serve pprof profiles: %w; choose another --pprof address", err)
	}
	listener, err := n.boundary.Listen(config.Address(n.config.Bind, n.place.Seat.Entry().Port))
	if err != nil {
		return fmt.Errorf("cannot serve the API: %w; choose another --port", err)
	}
	listener = n.front(listener)
	n.place.Used = true
	served := make(chan error, 1)
	serving, stopServing := context.WithCancel(context.WithoutCancel(ctx))
	defer stopServing()
	go func() { served <- n.api.Serve(serving, listener, n.log) }()
	n.self.Printf("API on %s, peers on %s, gossip on %s, data in %s",
		n.url(), n.info.GetPeerAddress(), n.info.GetGossipAddress(), n.place.Path)
	n.openLibrary()

	if n.config.ChoseAddress() {
		n.tasks.Go(n.restartAtNewAddress)
	}
	if err := n.enterNetwork(); err == nil {
		n.sayConsoleLink()
		n.live()
		<-n.stopping.Done()
	} else if ctx.Err() == nil {
		if n.shouldRestart() {
			err = shutdown.ErrRestart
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

// restartAtNewAddress restarts the server if its machine's address changes.
func (n *Node) restartAtNewAddress() {
	if err := shutdown.AwaitAddressChange(n.stopping, n.config.AwaitNewAddress, n.log); err != nil {
		n.fail(err)
	}
}

// open takes hold of everything that the node needs, in the order in which one
// thing needs another; closers end them the other way round.
func (n *Node) open(c *shutdown.Closers) (err error) {
	n.members = &membership.View{Self: n.self, Config: n.config, Place: n.place, Model: n.model, Replicas: n.replicas, Log: n.log}
	n.model.Joining = n.members.Joining
	met := n.place.Directory.Peers()
	n.members.Addresses.Store(&met)
	if n.boundary, err = host.Open(n.config, n.place, n.log); err != nil {
		return err
	}
	if err := n.openTrust(); err != nil {
		return errors.Join(err, n.boundary.KV.Close())
	}
	n.listLocalSecret(c)
	if err := n.checkDuplicate(); err != nil {
		return errors.Join(err, n.boundary.KV.Close())
	}
	n.members.UsesCertificates = n.identity != nil
	if n.isolation, err = runner.Isolation(n.config, n.place, n.log); err != nil {
		return errors.Join(err, n.boundary.KV.Close())
	}
	n.info = describe(n)
	n.members.Info = n.info
	if err := n.checkOtherServers(); err != nil {
		return errors.Join(err, n.boundary.KV.Close())
	}
	// What is opened later is closed earlier: the replicas hand leadership over
	// while peers still hear them and gossip still counts this node in.
	if err := n.openNetwork(c); err != nil {
		return errors.Join(err, n.boundary.KV.Close())
	}
	applied := func(ctx context.Context, node messages.NodeID, r raftstore.Replica) uint64 {
		return replica.AppliedAt(ctx, n.peers, node, r)
	}
	report := func(ctx context.Context, node messages.NodeID, r raftstore.Replica) (raftstore.LogReport, error) {
		return replica.LogReportAt(ctx, n.peers, node, r)
	}
	if n.store, err = raftstore.Open(raftstore.Config{Dir: n.place.Path, Node: n.self.Node, ReserveBytes: n.boundary.Reserve(),
		SnapshotBytes: n.config.Snapshot, TrailingBytes: n.config.Snapshot,
		PageBytes: n.config.Snapshot / 4},
		raftstore.Parts{KV: n.boundary.KV, Logs: n.boundary.Logs, List: n.place.Directory, Suspect: n.damage.Suspect, Pulse: n.peers.PulseLayer(), Now: n.boundary.Now, Free: n.boundary.Free, Other: n.members.DiskStatus, Full: n.isDiskFull, Applied: applied, Report: report, Clocks: controller.CompareClocks(n.stopping, n.self.Boot, n.members), Logger: n.log, Name: n.members.NameOf}); err != nil {
		return errors.Join(err, n.boundary.KV.Close())
	}
	c.Add("store", func(ctx context.Context) error { n.sayHandover(); return n.store.Close(ctx) })
	if err := n.openBlobs(c); err != nil {
		return err
	}
	n.createServices()
	if err := n.openWork(c); err != nil {
		return err
	}
	if n.self.Network() != "" {
		n.peers.SetNetwork(n.self.Network()) // from now on, with every handler in place, peers are served
	}
	return nil
}

// openNetwork opens gossip, peers and what routes over them.
func (n *Node) openNetwork(c *shutdown.Closers) (err error) {
	key, err := n.gossipKey()
	if err != nil {
		return err
	}
	port := n.place.Seat.Entry().Port
	if n.peers, err = peer.New(peer.Config{Network: n.peerNetwork(), Address: config.Address(n.config.Bind, port+1), Node: n.self.Node,
		Resolve: n.members.Resolve, Removed: n.removed, OnRemoved: n.endRemoved, SecureTunnel: n.secureTunnel(), Logger: n.log}); err != nil {
		return err
	}
	n.members.Peers = n.peers
	n.addSockets(c, "peers", n.peers.Close)
	n.secrets = &secrets.Keyring{Self: n.self, DataDir: n.place.Path, Keys: n.keys, Model: n.model, Members: n.members,
		Peers: n.peers, Tasks: &n.tasks, Log: n.log}
	n.secrets.StartKeyExchange(n.stopping)
	n.peers.Handle(replica.KindApplied, n.replicas.ServeApplied)
	n.peers.Handle(replica.KindLogReport, n.replicas.ServeLogReport)
	n.peers.Handle(duplicate.Kind, n.serveDuplicateReport)
	n.peers.Handle(rotation.Kind, n.rotationStep)
	n.snapshots = &snapshots.Service{Self: n.self, Keys: n.keys, Model: n.model, Replicas: n.replicas, Members: n.members,
		Streams: n.peers.CopyLayer(), Tasks: &n.tasks, Now: n.boundary.Now, Log: n.log}
	n.tasks.Go(func() { n.snapshots.Serve(n.stopping) })
	if err := n.startRollbackGuard(c); err != nil {
		return err
	}
	n.gossip, err = gossip.New(gossip.Config{Transport: n.boundary.Gossip, Bind: n.config.Bind, Port: port + 2, Advertise: n.config.Advertise, Key: key,
		Node: n.info, NetworkID: n.self.Network(), Seeds: n.members.Seeds, Now: n.boundary.Now, Logger: n.log})
	if err != nil {
		return err
	}
	n.members.Gossip = n.gossip
	if err := n.rotator.ResumeGossip(); err != nil {
		return errors.Join(err, n.gossip.Close())
	}
	n.addSockets(c, "gossip", n.gossip.Close)
	n.router = cluster.NewRouter(cluster.RouterConfig{Self: n.self.Node, Local: n.replicas, Peers: n.peers,
		Placement: n.members.Holders, Waiters: n.replicas, Query: n.query, Poll: n.replicas.Poll, Placements: n.model.Placements, Level: n.model.CachedLevel, Unserved: n.members.Unserved, Blobs: n.bringBlobs})
	n.router.RegisterHandlers(n.peers)
	return nil
}

// createServices creates the API's dependencies. The router and the stores must be open.
func (n *Node) createServices() {
	n.snapshots.Router, n.snapshots.Blobs = n.router, n.blobs
	n.codeStore = &codestore.Store{Model: n.model, Router: n.router, Blobs: n.blobs, TestClock: n.config.TestClock}
	n.createControllers()
	n.createKnocking()
	n.members.Parked = n.knocker.Parked
	n.openRepair()
	n.formation = &formation.Gate{Self: n.self, Expect: n.config.Expect, Model: n.model, Replicas: n.replicas, Members: n.members,
		Router: n.router, Log: n.log}
	n.status = &status.Reporter{Self: n.self, Model: n.model, Replicas: n.replicas, Members: n.members, Gossip: n.gossip,
		Peers: n.peers, Router: n.router, BackupStatus: n.continuous.Status, Query: n.query, Removed: n.removed,
		Stopping: n.stopping, Foreign: n.foreignServers, Damaged: n.damagedServers, Forming: n.formation.Problem, LostSecret: n.secretLoss}
}

// openWork opens what runs code: sources, workers, actors.
func (n *Node) openWork(c *shutdown.Closers) (err error) {
	if n.code, err = runner.Open(n.config, n.place, n.isolation, n.trusts, serverInputs{n.model, n.secrets, n.codeStore}, n.log); err != nil {
		return err
	}
	c.Add("workers", func(context.Context) error { return n.code.Close() })
	n.code.Workers.Variables, n.code.Source = n.secrets.Variables, runner.SealedSource{Source: n.code.Source, Unseal: n.secrets.Unseal, AddressToRead: n.model.AddressToRead}
	n.api = n.newAPI()
	n.api.Handler = n.door.Wrap(n.api.Handler)
	n.accessMode.Guard = n.api.Guard()
	if n.identity != nil {
		n.code.Workers.Token = n.api.Guard().WorkerToken
	}
	broadcaster{n}.serve()
	n.system = actors.NewSystem(n.self.Node, actorlink.Link{Peers: n.peers, Self: n.self.Node, Holders: n.members.Holders}, n.log)
	n.system.MetricsSockets = n.config.MetricsSockets
	traces.Start(c, n.config.Traces, n.self.Name(), n.system, n.log)
	c.Add("actors", func(context.Context) error { n.system.Stop(); return nil })
	c.Add("partitions", func(context.Context) error { n.replicas.EachPartition((*leader.Partition).Stop); return nil })
	n.peers.Handle(actorlink.Kind, func(_ context.Context, from messages.NodeID, body []byte) ([]byte, error) {
		n.system.Deliver(from, body)
		return nil, nil
	})
	hostname, _ := os.Hostname()
	n.agent, err = agent.NewAgent(n.system, agent.AgentConfig{Boot: n.self.Boot, CPUs: n.config.CPUs, Grace: n.config.Grace, Name: n.self.Name, Hostname: hostname,
		Memory: host.OfferedMemory(n.config), Resources: n.config.Resources, Fsync: n.store.AppendTime, TestClock: n.config.TestClock,
		Proposer: n.router, Values: n.router, Partitions: n.router, Trees: n.api, Resolver: n.api,
		Blobs:        transfer.Blobs{Store: n.blobs.Store, Fetch: n.blobs.Fetch, Allow: n.api.AllowBlobs},
		Environments: n.code.Source, Workers: n.code.Workers, Leader: n.keepAliveAddress, OnLoad: n.onLoad, InProcess: n.config.External.GetInProcess()})
	if err != nil {
		return err
	}
	n.openReads(c)
	n.serveVisits()
	c.Add("agent", func(ctx context.Context) error {
		n.stopAgent(ctx)
		return nil
	})
	n.peers.OnConnect(func(node messages.NodeID) {
		n.replicas.EachPartition(func(p *leader.Partition) { p.Reconnected(node) })
	})
	n.connectMetrics()
	n.serveWorkers()
	return nil
}

func (n *Node) connectMetrics() {
	n.metrics.Parts = metrics.ServerParts{Self: n.self, Info: n.info, DataDir: n.place.Path, Boundary: n.boundary, Model: n.model,
		Replicas: n.replicas, Members: n.members, Gossip: n.gossip, Router: n.router, Blobs: n.blobs, Continuous: n.continuous,
		Demand: n.demand, Status: n.status, System: n.system, Agent: n.agent, Workers: n.code.Workers.Alive}
}

func (n *Node) serveWorkers() {
	n.workerService = &workerservice.Service{Self: n.self, Info: n.info, Identity: n.identity, Model: n.model, Replicas: n.replicas,
		Members: n.members, Peers: n.peers, Router: n.router, Blobs: n.blobs, Secrets: n.secrets, CodeStore: n.codeStore,
		API: n.api, System: n.system, Agent: n.agent, Reads: n.reads, Metrics: n.metrics, SecretFor: n.code.SecretFor, Behind: n.refusesWorkers,
		Stopping: n.stopping, Tasks: &n.tasks, Now: n.boundary.Now, Log: n.log}
	n.workerService.Start()
}

// serverInputs provides the inputs of builds on a server.
type serverInputs struct {
	*replica.Model
	*secrets.Keyring
	*codestore.Store
}

// describe is what the node says of itself.
func describe(n *Node) *messages.NodeInfo {
	port := n.place.Seat.Entry().Port
	hostname, _ := os.Hostname()
	info := &messages.NodeInfo{Id: string(n.self.Node), Name: n.self.Name(), AnyName: n.config.Name == "" && !n.keepsName(), Boot: n.self.Boot, Cpus: int32(n.config.CPUs),
		ApiAddress: config.Address(n.config.Advertise, port), PeerAddress: config.Address(n.config.Advertise, port+1), GossipAddress: config.Address(n.config.Advertise, port+2),
		Hostname: hostname, Version: messages.Version, FeatureLevel: n.level, Pid: int32(os.Getpid()), Owner: systemUser(), Isolation: n.isolation, Labels: n.config.Labels, Zone: n.config.Zone}
	info.Resources = n.config.Resources
	if info.Role = n.config.Role; info.Role == messages.RoleServer {
		info.Cpus = 0
	}
	if n.config.IsEmbedded() {
		info.Role, info.Embedded = messages.RoleServer, n.config.External
	}
	host.Measure(n.config, info, n.boundary.Disk)
	return info
}

// maxOwner bounds the user's name: it goes with the gossip, where bytes are few.
const maxOwner = 32

// systemUser is who runs this node, as the operating system calls them.
func systemUser() string {
	u, err := user.Current()
	if err != nil || u.Username == "" || len(u.Username) > maxOwner {
		return "uid" + strconv.Itoa(os.Getuid())
	}
	return u.Username
}
