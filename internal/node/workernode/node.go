// Package workernode runs a node with the role worker, which includes external nodes. Such a node
// has no replicas. The servers' side of its protocol is in package workerservice.
package workernode

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/actors/agent/transfer"
	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/blobs"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/reads"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/cluster/tunnel"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/node/actorlink"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/node/runner"
	"github.com/elasticcode/flow/internal/node/shutdown"
	"github.com/elasticcode/flow/internal/node/traces"
	"github.com/elasticcode/flow/messages"
)

// workerNode is a node with the role worker. It runs the same agent as a server, but has no
// replica, takes no part in gossip, and gets everything that it needs from the servers.
type workerNode struct {
	config config.Config
	log    *slog.Logger
	place  *host.Place
	world  host.Boundary      // has only a network, a listener and a disk
	info   *messages.NodeInfo // never changes

	requested string // the name in the node's identity, which is also printed after the place has closed

	key   *trust.WorkerIdentity
	token trust.JoinToken // zero if the network has no secret

	peers  *peer.Transport
	router *cluster.Router
	blobs  *blobs.Client
	claims claims
	system *actors.System
	agent  *agent.Agent
	code   runner.Runtime
	guard  *guard.Guard // issues the tokens of functions

	view    atomic.Pointer[messages.WorkerView] // nil until the first has arrived
	given   atomic.Pointer[string]              // the name in the latest view that had one
	leaving atomic.Bool

	loaded atomic.Bool // an external node has loaded its app
	broken chan error  // receives the reason why it cannot

	serversChanged chan struct{} // signalled when servers is set

	mu      sync.Mutex
	servers []*messages.ServerAddress
	server  messages.NodeID // the server that the node polls
	problem string          // why the node is not ready, or ""
}

// Run runs a worker node until ctx ends, or until it is rejected permanently.
func Run(ctx context.Context, settings config.Config, level uint32) (err error) {
	w := &workerNode{config: settings, log: settings.Logger, guard: guard.New(guard.Config{}), serversChanged: make(chan struct{}, 1),
		broken: make(chan error, 1), problem: "the node has not joined a network yet"}
	var c shutdown.Closers
	defer func() {
		if err = errors.Join(err, c.Close(shutdown.Timeout)); w.place != nil && w.place.Used {
			w.say("stopped")
		}
	}()
	if err := w.open(ctx, &c, level); err != nil {
		return err
	}
	// The node follows its view while it stops, because its last calls still need the servers.
	following, stopFollowing := context.WithCancel(context.WithoutCancel(ctx))
	defer stopFollowing()
	if settings.JoinsByURL() {
		var reverse sync.WaitGroup
		reverse.Go(func() { w.keepReverseConnections(following) })
		defer func() { stopFollowing(); reverse.Wait() }()
	}
	var checking sync.WaitGroup
	checking.Go(func() { w.newLinkChecker().run(following) })
	defer func() { stopFollowing(); checking.Wait() }()
	rejected := make(chan error, 1)
	go func() { rejected <- w.follow(following) }()
	moved := make(chan error, 1)
	if settings.ChoseAddress() {
		watching, stopWatching := context.WithCancel(ctx)
		defer stopWatching()
		checking.Go(func() {
			if err := shutdown.AwaitAddressChange(watching, settings.AwaitNewAddress, w.log); err != nil {
				moved <- err
			}
		})
	}
	select {
	case err = <-moved:
		if settings.JoinsByURL() {
			break // its reverse connections need no address, so its calls can finish
		}
		stopFollowing()
		w.agent.Stop(following) // the servers cannot reach this node, so its calls run again elsewhere
		if err := <-rejected; err != nil {
			w.log.Debug("stopped following the servers", "error", err)
		}
		w.announceLeave(ctx, true) // it returns as another node, which may need the same name
		return err
	case err = <-rejected:
		stopFollowing()
		w.agent.Stop(following) // the servers accept no outcome any more, so the calls get no grace
		if settings.External != nil && w.isUp(w.view.Load()) {
			w.announceLeave(context.WithoutCancel(ctx), true) // a restarted container is another node
		}
		return err
	case err = <-w.broken:
	case <-ctx.Done():
	}
	w.leave(following)
	stopFollowing()
	if err := <-rejected; err != nil {
		w.log.Debug("stopped following the servers", "error", err)
	}
	return err
}

func (w *workerNode) open(ctx context.Context, c *shutdown.Closers, level uint32) (err error) {
	if w.config.JoinToken != "" {
		if w.token, err = w.config.ReadJoinToken(); err != nil {
			return err
		}
	} else if w.config.TokenValue != "" {
		w.token = trust.NewJoinToken(w.config.TokenValue)
	} else if w.config.LocalSecret = w.config.NeighbourServerSecret(); w.config.LocalSecret != "" {
		if err := w.readLocalToken(); err != nil {
			return err
		}
	}
	if w.place, err = host.OpenPlace(ctx, w.config); err != nil {
		return err
	}
	c.Add("place", func(context.Context) error { return w.place.Close() })
	w.requested = w.place.Directory.Identity().Name
	w.world = host.ForWorker(w.place)
	w.place.Secured = !w.token.IsZero()
	hostname, _ := os.Hostname()
	port := w.place.Seat.Entry().Port
	peerAddress := config.Address(w.config.Advertise, port+1)
	location := hostname + "/" + peerAddress
	if w.config.JoinsByURL() {
		peerAddress, location = messages.TunnelAddress, tunnelLocation(port)
		if w.world.Network, err = tunnel.NewNetwork(w.config.Join); err != nil {
			return err
		}
	}
	if w.key, err = trust.OpenWorkerIdentity(filepath.Join(w.place.Path, trust.WorkerKeyFile), location); err != nil {
		return err
	}
	self, id := w.place.Directory.Identity(), w.key.ID(w.token)
	w.log = slog.New(namedHandler{w.log.Handler(), w.printedName})
	isolation, err := runner.Isolation(w.config, w.place, w.log)
	if err != nil {
		return err
	}
	w.info = &messages.NodeInfo{Id: string(id), Name: self.Name, AnyName: w.config.Name == "", Boot: self.Boot, Cpus: int32(w.config.CPUs),
		ApiAddress: config.Address(w.config.Advertise, port), PeerAddress: peerAddress,
		Hostname: hostname, Version: messages.Version, FeatureLevel: level, Pid: int32(os.Getpid()), Isolation: isolation, Labels: w.config.Labels, Zone: w.config.Zone}
	w.info.Resources, w.info.External = w.config.Resources, w.config.External
	host.Measure(w.config, w.info, w.world.Disk)

	network := w.world.Network
	if !w.token.IsZero() {
		network = w.key.Network(network)
	}
	if w.peers, err = peer.New(peer.Config{Network: network, Address: config.Address(w.config.Bind, port+1), Node: id, Resolve: w.resolve, Tunneled: w.config.JoinsByURL(), Logger: w.log}); err != nil {
		return err
	}
	c.Add("peers", func(context.Context) error { return w.peers.Close() })
	listener, err := w.world.Listen(config.Address(w.config.Bind, port))
	if err != nil {
		return fmt.Errorf("cannot serve the API: %w; choose another --port", err)
	}
	if err := w.openWork(c); err != nil {
		return errors.Join(err, listener.Close())
	}
	w.serveAPI(c, listener)
	w.place.Used = true
	w.openLibrary()
	peers := "peers on " + peerAddress
	if w.config.JoinsByURL() {
		peers = "tunnels to " + strings.Join(w.config.Join, " or ")
	}
	if e := w.config.External; e != nil {
		version := e.Version
		if len(e.AppOptions) > 0 { // only the network knows whether the hash covers them
			version, _, _ = strings.Cut(version, "~")
		}
		w.say("external node with version %s, probes on http://%s, %s", version, config.Address(w.config.Bind, port), peers)
		return nil
	}
	w.say("worker node with its API on http://%s, %s, data in %s", w.info.ApiAddress, peers, w.place.Path)
	return nil
}

// openWork opens what runs code. If it succeeds, the caller must stop the agent.
func (w *workerNode) openWork(c *shutdown.Closers) (err error) {
	if err := w.openBlobs(c); err != nil {
		return err
	}
	remote := remoteCluster{w}
	w.router = cluster.NewRouter(cluster.RouterConfig{Self: messages.NodeID(w.info.Id), Local: remote, Peers: w.peers, Placement: remote.holders, Level: remote.Level,
		Unserved: func(messages.GroupID) (why, remedy string) { return "", "" }, Slow: isSlowToResolve, MinTimeout: w.timeout(0)})
	if w.code, err = runner.Open(w.config, w.place, w.info.Isolation, func() bool { return w.view.Load().GetApart() }, remote, w.log); err != nil {
		return err
	}
	c.Add("workers", func(context.Context) error { return w.code.Close() })
	if w.config.Installed == nil {
		w.code.Source = runner.SealedSource{Source: w.code.Source, Unseal: remote.unseal, AddressToRead: remote.addressToRead}
	}
	w.code.Workers.Variables = func(ctx context.Context, secrets []string) (map[string]string, error) {
		return runner.VariablesOf(ctx, secrets, remote.Secret)
	}
	if !w.token.IsZero() {
		w.code.Workers.Token = w.guard.WorkerToken
	}
	w.system = actors.NewSystem(messages.NodeID(w.info.Id), actorlink.Link{Peers: w.peers, Holders: remote.holders}, w.log)
	traces.Start(c, w.config.Traces, w.name(), w.system, w.log)
	c.Add("actors", func(context.Context) error { w.system.Stop(); return nil })
	w.peers.Handle(actorlink.Kind, func(_ context.Context, from messages.NodeID, body []byte) ([]byte, error) {
		w.system.Deliver(from, body)
		return nil, nil
	})
	var fetchTimeout time.Duration
	if w.config.JoinsByURL() {
		fetchTimeout = tunnelFetchTimeout
	}
	w.agent, err = agent.NewAgent(w.system, agent.AgentConfig{FetchTimeout: fetchTimeout, Boot: w.info.Boot, CPUs: w.config.CPUs, Grace: w.config.Grace, Name: w.name, Hostname: w.info.Hostname,
		Memory: host.OfferedMemory(w.config), Resources: w.config.Resources, Proposer: remote, Values: remote, Partitions: w.router,
		Blobs:        transfer.Blobs{Store: w.blobs.Store, Fetch: remote.fetchBlobs, Allow: remote.allowBlobs},
		Environments: w.code.Source, Workers: w.code.Workers, Leader: actorlink.AnyLeader, AwaitCalls: w.config.Grace == 0, OnLoad: w.onLoad,
		InProcess: w.config.External.GetInProcess()})
	if err == nil {
		reads.ServeSlots(w.peers, w.agent.Read)
	}
	return err
}

func (w *workerNode) readLocalToken() error {
	secret, err := trust.ReadFile(w.config.LocalSecret)
	if err == nil {
		w.token = secret.LocalJoinToken()
	}
	return err
}

// leaveTimeout is the timeout for telling the servers that the node is leaving.
const leaveTimeout = 3 * time.Second

// leave takes the node out of placement, lets its calls finish, and removes it from the network.
func (w *workerNode) leave(ctx context.Context) {
	w.leaving.Store(true)
	var telling sync.WaitGroup
	telling.Go(func() { w.announceLeave(ctx, false) })
	w.awaitCelery(ctx)
	limited, cancel := w.drainContext(ctx)
	defer cancel()
	w.agent.Stop(limited)
	telling.Wait()
	w.announceLeave(ctx, true)
}

// awaitCelery lets the Celery tasks of a node that runs code from git complete.
func (w *workerNode) awaitCelery(ctx context.Context) {
	if !w.config.AwaitsCelery || !w.agent.RunsCelery() {
		return
	}
	w.say(shutdown.CeleryNotice, w.config.Grace)
	w.code.Workers.AnnounceShutdown(time.Now().Add(w.config.Grace))
	ctx, cancel := shutdown.UntilInterrupt(ctx, w.config.Interrupt)
	defer cancel()
	w.agent.AwaitCelery(ctx)
}

// announceLeave notifies the servers that the node is stopping, or has stopped.
func (w *workerNode) announceLeave(ctx context.Context, done bool) {
	if w.view.Load() == nil {
		return // the node has never joined
	}
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	if _, err := w.request(ctx, cluster.KindLeave, &messages.WorkerLeaveRequest{Boot: w.info.Boot, Done: done}); err != nil {
		w.log.Warn("cannot tell the servers that this node is leaving", "error", err)
	}
}
