package node

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/allowlist"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

const (
	// sweepEvery is how often a server checks the join tokens of its connections.
	sweepEvery = time.Second
	// nodeChangeTimeout is the timeout for recording a worker node's change in the model.
	nodeChangeTimeout = 5 * time.Second
	// leaseQueryTimeout is the timeout for checking that a worker node is running a call.
	leaseQueryTimeout = 5 * time.Second
)

// workerService is a server's side of its worker nodes. It implements allowlist.Server, and is
// called only for what the allow-list has accepted.
type workerService struct {
	*Node
	list    *allowlist.List
	uploads *cluster.Uploads

	needed       chan struct{}        // signalled when a worker node connects
	forwarded    chan net.Conn        // streams for the API
	disconnected chan messages.NodeID // worker nodes that may have died
	loggedJoin   atomic.Int64         // when a rejected join was last logged, in Unix seconds
	polling      atomic.Int64         // requests that wait for a view
}

// serveWorkerNodes lets worker nodes join through this node.
func (n *Node) serveWorkerNodes() {
	s := &workerService{Node: n, uploads: cluster.NewUploads(n.router),
		needed: make(chan struct{}, 1), forwarded: make(chan net.Conn), disconnected: make(chan messages.NodeID, messages.MaxWorkerNodes)}
	s.list = allowlist.New(allowlist.Config{Replicas: n.router.Here(), Server: s, ActorKind: kindActor, Now: n.boundary.now, Logger: n.log})
	n.metrics.registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "flow_worker_node_denied_total", Help: "Requests from worker nodes that this server denied because the allow-list does not cover them.",
	}, func() float64 { return float64(s.list.Denials()) }))
	n.workerService = s
	rules := s.list.Rules()
	admit := rules.Admit
	rules.Admit = func(w peer.Worker) error { wake.Up(s.needed); return admit(w) }
	n.peers.OnDisconnect(func(node messages.NodeID) {
		if node.IsWorker() {
			select {
			case s.disconnected <- node:
			default: // the meta leader's probes find it later
			}
		}
	})
	n.peers.ServeWorkers(rules)
	n.tasks.Go(func() { s.run(n.stopping) })
}

// run does nothing until the first worker node connects.
func (s *workerService) run(ctx context.Context) {
	select {
	case <-s.needed:
	case <-ctx.Done():
		return
	}
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() {
		if err := s.api.Serve(ctx, &streamListener{conns: s.forwarded, closed: make(chan struct{})}, s.log); err != nil {
			s.log.Warn("cannot serve the API to worker nodes", "error", err)
		}
	})
	var checking sync.Map
	sweep := time.NewTicker(sweepEvery)
	defer sweep.Stop()
	for {
		select {
		case <-sweep.C:
			s.peers.SweepWorkers()
		case node := <-s.disconnected:
			if _, busy := checking.LoadOrStore(node, true); !busy {
				running.Go(func() { s.checkAlive(ctx, node); checking.Delete(node) })
			}
		case <-ctx.Done():
			return
		}
	}
}

// checkAlive probes a worker node whose connection has closed. One failure is then enough to
// record it as down. If that was wrong, the node sees it in its view and announces itself again.
// A tunnel also closes when a proxy restarts, so its node is left to the meta leader's repeated probes.
func (s *workerService) checkAlive(ctx context.Context, id messages.NodeID) {
	o := s.nodeObject(id)
	if o.GetStatus() != model.Up || o.GetNode().PeerAddress == messages.TunnelAddress || s.peers.Probe(ctx, id, o.GetNode().PeerAddress) == nil {
		return
	}
	err := s.record(ctx, &messages.NodeDown{Node: o.Id, Boot: o.GetNode().Boot, Reason: "the node stopped responding"})
	if err != nil && ctx.Err() == nil {
		s.log.Warn("cannot record that a worker node is down", "peer", id, "error", err)
	}
}

// nodeObject returns a node from this node's replica of the model, or nil.
func (n *Node) nodeObject(id messages.NodeID) *messages.Object {
	o, _ := see(n, func(v kv.View) *messages.Object { // without a model, no node is known
		o, _ := model.Get(v, messages.Kind_KIND_NODE, string(id))
		return o
	})
	return o
}

// record proposes a change to the model.
func (n *Node) record(ctx context.Context, change proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, nodeChangeTimeout)
	defer cancel()
	reply, _, err := n.router.Propose(ctx, messages.Meta, change)
	if err != nil {
		return err
	}
	return reply.GetError().Err()
}

// Announce records a worker node as up if its peer port can be reached, and otherwise as down.
func (s *workerService) Announce(ctx context.Context, node *messages.NodeInfo) error {
	if _, err := s.describeNetwork(); err != nil {
		return err // below LevelRoles, the model would take the node for a server
	}
	if node.External != nil {
		if refusal, _ := see(s.Node, func(v kv.View) *messages.Error { return model.KnowsExternal(v, "add node", node.Name) }); refusal != nil {
			return refusal
		}
	}
	if err := s.checkNamesake(ctx, node); err != nil {
		return err
	}
	id := messages.NodeID(node.Id)
	if s.peers.Probe(ctx, id, node.PeerAddress) == nil {
		return s.record(ctx, &messages.NodeUp{Node: node})
	}
	reason := cluster.UnreachableReason(node.PeerAddress)
	if known := s.nodeObject(id); known.GetMessage() != reason || known.GetNode().Boot != node.Boot {
		if err := s.record(ctx, &messages.NodeUp{Node: node, Unreachable: reason}); err != nil {
			return err
		}
	}
	if node.PeerAddress == messages.TunnelAddress {
		return messages.Errorf(messages.Unavailable, "add node", node.Name, "%s to server %s", reason, s.name()).WithHint("check the proxy's limits on connections")
	}
	return messages.Errorf(messages.Unavailable, "add node", node.Name, "%s from server %s", reason, s.name()).WithHint("check the firewall, --bind and --advertise")
}

// checkNamesake returns an error while another node with the same name is completing its calls.
// That node is down in the model, which would replace it and restart those calls.
func (s *workerService) checkNamesake(ctx context.Context, node *messages.NodeInfo) error {
	other := s.nodeObject(messages.NodeID(node.Name)) // the lookup also accepts a name
	if node.AnyName || other.GetMessage() != model.ReasonLeaving || other.Id == node.Id || s.peers.Probe(ctx, messages.NodeID(other.Id), other.GetNode().PeerAddress) != nil {
		return nil
	}
	return messages.Errorf(messages.Conflict, "add node", node.Name, "the name is taken by node %s, which is still stopping", other.Id).
		WithHint("use a different --name, or wait until that node has exited")
}

// Leave records a stopping worker node as down, which moves its slots. Once its calls have ended,
// it removes the node.
func (s *workerService) Leave(ctx context.Context, node messages.NodeID, q *messages.WorkerLeaveRequest) error {
	err := s.record(ctx, &messages.NodeDown{Node: string(node), Boot: q.Boot, Reason: model.ReasonLeaving})
	if err == nil && q.Done {
		err = s.record(ctx, &messages.NodeRemove{Node: string(node)})
	}
	if errors.Is(err, messages.NotFound) {
		return nil
	}
	return err
}

func (s *workerService) Join(ctx context.Context, c net.Conn) {
	err := trust.Admission{Identity: s.identity, Now: s.boundary.now, Token: s.joinToken, Describe: s.describeNetwork}.Serve(ctx, c)
	if now := s.boundary.now().Unix(); errors.Is(err, messages.Denied) && s.loggedJoin.Swap(now) != now {
		s.log.Warn("rejected a worker node", "event", "join_rejected", "audit", true, "remote", c.RemoteAddr().String(), "reason", messages.InfoOf(err).Reason)
	}
}

// joinToken looks up a token in the latest model, because a rejection makes a worker node exit.
func (s *workerService) joinToken(ctx context.Context, fingerprint []byte) (*trust.StoredToken, error) {
	if err := s.router.Here().CatchUp(ctx, messages.Meta); err != nil {
		return nil, err
	}
	o, err := see(s.Node, func(v kv.View) *messages.Object { return model.FindJoinToken(v, fingerprint) })
	if o == nil {
		return nil, err
	}
	text, err := s.Unseal(ctx, model.JoinTokenPurpose, o.GetJoinToken().Sealed)
	if err != nil {
		s.log.Warn("cannot decrypt a join token", "join_token", o.Name, "error", err)
		return nil, err
	}
	stored := &trust.StoredToken{ID: o.Id, Token: trust.NewJoinToken(string(text))}
	if ends := o.GetJoinToken().Ends; ends != 0 {
		stored.Ends = time.UnixMicro(ends)
	}
	return stored, nil
}

func (s *workerService) describeNetwork() (response *messages.WorkerJoinResponse, err error) {
	err = s.Read(messages.Meta, func(v kv.View, _ uint64) error {
		if refusal := model.KnowsRoles(v, "join network", ""); refusal != nil {
			return refusal
		}
		self := &messages.ServerAddress{Node: string(s.self.Node), PeerAddress: s.info.PeerAddress}
		others := slices.DeleteFunc(serverAddresses(v), func(a *messages.ServerAddress) bool { return a.Node == self.Node })
		response = &messages.WorkerJoinResponse{FeatureLevel: model.FeatureLevel(v), Servers: append([]*messages.ServerAddress{self}, others...)}
		response.NetworkId, _, _ = model.Network(v)
		return nil
	})
	return response, err
}

func (s *workerService) Read(group messages.GroupID, f func(view kv.View, applied uint64) error) error {
	if err := s.behind(); err != nil { // the model could still have a deleted join token
		return err
	}
	if r := s.replicas.get(group); r != nil {
		return r.View(f)
	}
	return messages.Errorf(messages.Unavailable, "read", group.Name(), "server %s does not store the requested data; try again", s.name())
}

func (s *workerService) Resolve(ctx context.Context, group messages.GroupID, c *messages.Complete, processor, commit string) error {
	if messages.IsVersion(commit) {
		ctx = guard.FromExternalNode(ctx)
	}
	return s.agent.ResolveOutcome(guard.FromWorkerNode(ctx), group, c, processor, commit)
}

func (s *workerService) SessionOf(ctx context.Context, call messages.CallID) (string, error) {
	index, err := s.router.ReadIndex(ctx, call.Partition())
	if err != nil {
		return "", err
	}
	response, err := s.router.Query(ctx, &messages.QueryRequest{Group: uint32(call.Partition()), Index: index,
		Query: &messages.QueryRequest_Call{Call: &messages.CallQuery{Id: call.Bytes()}}})
	if response.GetCall().GetState() != messages.CallState_RUNNING {
		return "", err
	}
	return response.Call.Session, nil
}

func (s *workerService) Lease(ctx context.Context, q *messages.LeaseQuery, latest bool) (*messages.LeaseStatus, error) {
	group := messages.CallIDFrom(q.Call).Partition()
	request := &messages.QueryRequest{Group: uint32(group), Query: &messages.QueryRequest_Lease{Lease: q}}
	ctx, cancel := context.WithTimeout(ctx, leaseQueryTimeout)
	defer cancel()
	if latest {
		var err error
		if request.Index, err = s.router.ReadIndex(ctx, group); err != nil {
			return nil, err
		}
	}
	response, err := s.router.Query(ctx, request)
	return response.GetLease(), err
}

func (s *workerService) ReceiptKeys() [][]byte { return s.identity.ReceiptKeys() }

func (s *workerService) AllowBlobs(ctx context.Context, from messages.NodeID, call messages.CallID, processor string, urls []string) ([]messages.Reference, error) {
	if s.nodeObject(from).GetNode().GetExternal() != nil {
		ctx = guard.FromExternalNode(ctx)
	}
	return s.api.AllowBlobs(guard.OnWorkerNode(ctx, from), call, processor, urls)
}

func (s *workerService) CheckManifest(m *messages.Manifest) error { return checkReportedManifest(m) }

func (s *workerService) RepositorySecret(list []*messages.Repository, repository string) string {
	return s.code.secretFor(list, repository)
}

func (s *workerService) Awaits(actor string, from messages.NodeID) bool {
	return s.system.Awaits(actor, from)
}

func (s *workerService) Deliver(from messages.NodeID, envelope []byte) {
	s.system.Deliver(from, envelope)
}

func (s *workerService) ServeValues(ctx context.Context, from peer.Worker, c net.Conn) {
	s.uploads.Serve(ctx, from.Token, s.list.Claims(from), c)
}

func (s *workerService) ServeBlobs(ctx context.Context, from peer.Worker, c net.Conn) {
	s.blobs.ServeWorker(ctx, string(from.Node), s.list.Claims(from), c)
}

// describe returns a worker node as the API's guard knows it.
func (s *workerService) describe(from peer.Worker) *guard.WorkerNode {
	node := &guard.WorkerNode{ID: from.Node, Token: from.Token, Runs: func(view kv.View, o *messages.Object) bool { return s.list.Runs(view, from, o) }}
	node.External = func(view kv.View) bool { return s.list.IsExternal(view, from) }
	return node
}

func (s *workerService) ServeAPI(_ context.Context, from peer.Worker, c net.Conn) {
	select {
	case s.forwarded <- forwardedConn{c, s.describe(from)}:
	case <-s.stopping.Done():
		_ = c.Close()
	}
}

// forwardedConn is a stream on which a worker node forwards the API requests of its functions.
type forwardedConn struct {
	net.Conn
	node *guard.WorkerNode
}

func (c forwardedConn) RemoteAddr() net.Addr { return c.node }

// streamListener passes streams from the peer transport to an HTTP server.
type streamListener struct {
	conns  <-chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *streamListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *streamListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *streamListener) Addr() net.Addr { return &guard.WorkerNode{ID: "worker nodes"} }
