package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/blobs"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/cluster/tunnel"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/discovery"
	"github.com/elasticcode/flow/messages"
)

// workerNode is a node with the role worker. It runs the same agent as a server, but has no
// replica, takes no part in gossip, and gets everything that it needs from the servers.
type workerNode struct {
	config Config
	log    *slog.Logger
	place  *place
	world  boundary           // has only a network, a listener and a disk
	info   *messages.NodeInfo // never changes

	key   *trust.WorkerIdentity
	token trust.JoinToken // zero if the network has no secret

	peers  *peer.Transport
	router *cluster.Router
	blobs  *blobs.Client
	claims claims
	system *actors.System
	agent  *agent.Agent
	code   codeRuntime
	guard  *guard.Guard // issues the tokens of functions

	view    atomic.Pointer[messages.WorkerView] // nil until the first has arrived
	leaving atomic.Bool

	loaded atomic.Bool // an external node has loaded its app
	broken chan error  // receives the reason why it cannot

	serversChanged chan struct{} // signalled when servers is set

	mu      sync.Mutex
	servers []*messages.ServerAddress
	server  messages.NodeID // the server that the node polls
	problem string          // why the node is not ready, or ""
}

// runWorkerNode runs a worker node until ctx ends, or until it is rejected permanently.
func runWorkerNode(ctx context.Context, config Config, level uint32) (err error) {
	w := &workerNode{config: config, log: config.Logger, guard: guard.New(guard.Config{}), serversChanged: make(chan struct{}, 1),
		broken: make(chan error, 1), problem: "the node has not joined a network yet"}
	var c closers
	defer func() {
		if err = errors.Join(err, c.close(leaveLimit)); w.place != nil && w.place.used {
			w.say("stopped")
		}
	}()
	if err := w.open(ctx, &c, level); err != nil {
		return err
	}
	// The node follows its view while it stops, because its last calls still need the servers.
	following, stopFollowing := context.WithCancel(context.WithoutCancel(ctx))
	defer stopFollowing()
	if config.joinsByURL() {
		var reverse sync.WaitGroup
		reverse.Go(func() { w.keepReverseConnections(following) })
		defer func() { stopFollowing(); reverse.Wait() }()
	}
	rejected := make(chan error, 1)
	go func() { rejected <- w.follow(following) }()
	select {
	case err = <-rejected:
		stopFollowing()
		w.agent.Stop(following) // the servers accept no outcome any more, so the calls get no grace
		if config.External != nil && w.isUp(w.view.Load()) {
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

func (w *workerNode) open(ctx context.Context, c *closers, level uint32) (err error) {
	if w.config.JoinToken != "" {
		if w.token, err = w.config.readJoinToken(); err != nil {
			return err
		}
	} else if w.config.tokenValue != "" {
		w.token = trust.NewJoinToken(w.config.tokenValue)
	} else if w.config.localSecret = w.config.neighbourServerSecret(); w.config.localSecret != "" {
		if err := w.readLocalToken(); err != nil {
			return err
		}
	}
	if w.place, err = enter(ctx, w.config); err != nil {
		return err
	}
	c.add("place", func(context.Context) error { return w.place.end() })
	w.world = workerWorld(w.place)
	w.place.secured = !w.token.IsZero()
	hostname, _ := os.Hostname()
	port := w.place.seat.Entry().Port
	peerAddress := join(w.config.Advertise, port+1)
	location := hostname + "/" + peerAddress
	if w.config.joinsByURL() {
		peerAddress, location = messages.TunnelAddress, tunnelLocation(port)
		if w.world.network, err = tunnel.NewNetwork(w.config.Join); err != nil {
			return err
		}
	}
	if w.key, err = trust.OpenWorkerIdentity(filepath.Join(w.place.path, trust.WorkerKeyFile), location); err != nil {
		return err
	}
	self, id := w.place.directory.Identity(), w.key.ID(w.token)
	w.log = w.log.With("node", self.Name)
	isolation, err := w.config.isolates(w.place, w.log)
	if err != nil {
		return err
	}
	w.info = &messages.NodeInfo{Id: string(id), Name: self.Name, AnyName: w.config.Name == "", Boot: self.Boot, Cpus: int32(w.config.CPUs),
		ApiAddress: join(w.config.Advertise, port), PeerAddress: peerAddress,
		Hostname: hostname, Version: messages.Version, FeatureLevel: level, Pid: int32(os.Getpid()), Isolation: isolation, Labels: w.config.Labels, Zone: w.config.Zone}
	w.info.Resources, w.info.External = w.config.Resources, w.config.External
	w.config.gauge(w.info, w.world.disk)

	network := w.world.network
	if !w.token.IsZero() {
		network = w.key.Network(network)
	}
	if w.peers, err = peer.New(peer.Config{Network: network, Address: join(w.config.Bind, port+1), Node: id, Resolve: w.resolve, Tunneled: w.config.joinsByURL(), Logger: w.log}); err != nil {
		return err
	}
	c.add("peers", func(context.Context) error { return w.peers.Close() })
	listener, err := w.world.listen(join(w.config.Bind, port))
	if err != nil {
		return fmt.Errorf("cannot serve the API: %w; choose another --port", err)
	}
	if err := w.openWork(c); err != nil {
		return errors.Join(err, listener.Close())
	}
	w.serveAPI(c, listener)
	w.place.used = true
	peers := "peers on " + peerAddress
	if w.config.joinsByURL() {
		peers = "tunnels to " + strings.Join(w.config.Join, " or ")
	}
	if e := w.config.External; e != nil {
		w.say("external node with version %s, probes on http://%s, %s", e.Version, join(w.config.Bind, port), peers)
		return nil
	}
	w.say("worker node with its API on http://%s, %s, data in %s", w.info.ApiAddress, peers, w.place.path)
	return nil
}

// openWork opens what runs code. If it succeeds, the caller must stop the agent.
func (w *workerNode) openWork(c *closers) (err error) {
	if err := w.openBlobs(c); err != nil {
		return err
	}
	remote := remoteCluster{w}
	w.router = cluster.NewRouter(cluster.RouterConfig{Self: messages.NodeID(w.info.Id), Local: remote, Peers: w.peers, Placement: remote.holders, Level: remote.Level,
		Unserved: func(messages.GroupID) (why, remedy string) { return "", "" }, Slow: isSlowToResolve, MinTimeout: w.timeout(0)})
	if w.code, err = openCode(w.config, w.place, w.info.Isolation, func() bool { return w.view.Load().GetApart() }, remote, w.log); err != nil {
		return err
	}
	c.add("workers", func(context.Context) error { return w.code.close() })
	if w.config.Installed == nil {
		w.code.source = sealedSource{w.code.source, remote.unseal, remote.addressToRead}
	}
	w.code.workers.level = remote.Level
	w.code.workers.variables = func(ctx context.Context, secrets []string) (map[string]string, error) {
		return variablesOf(ctx, secrets, remote.Secret)
	}
	if !w.token.IsZero() {
		w.code.workers.token = w.guard.WorkerToken
	}
	w.system = actors.NewSystem(messages.NodeID(w.info.Id), link{peers: w.peers, holders: remote.holders}, w.log)
	startTracing(c, w.config, w.name(), w.system, w.log)
	c.add("actors", func(context.Context) error { w.system.Stop(); return nil })
	w.peers.Handle(kindActor, func(_ context.Context, from messages.NodeID, body []byte) ([]byte, error) {
		w.system.Deliver(from, body)
		return nil, nil
	})
	var fetchTimeout time.Duration
	if w.config.joinsByURL() {
		fetchTimeout = tunnelFetchTimeout
	}
	w.agent, err = agent.NewAgent(w.system, agent.AgentConfig{FetchTimeout: fetchTimeout, Boot: w.info.Boot, CPUs: w.config.CPUs, Grace: w.config.Grace, Name: w.name, Hostname: w.info.Hostname,
		Memory: w.config.offeredMemory(), Resources: w.config.Resources, Proposer: remote, Values: remote, Partitions: w.router,
		Blobs:        agent.Blobs{Store: w.blobs.Store, Fetch: remote.fetchBlobs, Allow: remote.allowBlobs},
		Environments: w.code.source, Workers: w.code.workers, Leader: anyLeader, AwaitCalls: w.config.Grace == 0, OnLoad: w.onLoad})
	return err
}

// neighbourServerSecret returns the secret file of a server that this user runs on this machine and
// that --join names, or "".
func (c Config) neighbourServerSecret() string {
	live := c.neighbourServers()
	if i := slices.IndexFunc(live, func(e discovery.Entry) bool { return e.Secret != "" && c.joinsNeighbour(e.Gossip) }); i >= 0 {
		return live[i].Secret
	}
	return ""
}

// neighbourServers returns the servers that this user runs on this machine.
func (c Config) neighbourServers() []discovery.Entry {
	dir := c.Runtime
	if dir == "" {
		dir, _ = discovery.Dir() // on error, no server is found
	}
	live, _ := discovery.Live(dir) // likewise
	return live
}

func (w *workerNode) readLocalToken() error {
	secret, err := trust.ReadFile(w.config.localSecret)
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
	limited, cancel := w.drainContext(ctx)
	defer cancel()
	var telling sync.WaitGroup
	telling.Go(func() { w.announceLeave(ctx, false) })
	w.agent.Stop(limited)
	telling.Wait()
	w.announceLeave(ctx, true)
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

// name returns the name that the network has given the node.
func (w *workerNode) name() string {
	if node := w.view.Load().GetNode(); node != nil && w.config.Name == "" {
		return node.Name
	}
	return w.info.Name
}

func (w *workerNode) say(format string, args ...any) {
	fmt.Fprintf(w.config.Announce, "node %s: %s\n", w.name(), fmt.Sprintf(format, args...))
}
