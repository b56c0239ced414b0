// Package allowlist decides what a worker node may request from a server. Each switch in this
// package lists what is allowed and denies the rest, so a new kind, command, query or actor message
// is denied until it is added here.
//
// A server trusts two facts about a worker node, and takes both from its certificate: the node's ID
// and its join token. The token is bound to one scheduler. The processors of that scheduler are the
// node's pool. The token of an external node is bound to one processor instead.
package allowlist

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Replicas carries out requests on this node's replicas. cluster.Here implements it.
type Replicas interface {
	Leads(group messages.GroupID) error
	Propose(ctx context.Context, group messages.GroupID, c messages.Command) (*messages.Reply, uint64, error)
	ReadIndex(ctx context.Context, group messages.GroupID) (uint64, error)
	Query(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error)
	CatchUp(ctx context.Context, group messages.GroupID) error
}

// Server is what a server does for the requests that the list allows.
type Server interface {
	// Read calls f with the state of this node's replica of a group.
	Read(group messages.GroupID, f func(view kv.View, applied uint64) error) error
	// Resolve compiles the workflows and requests in an outcome, and checks their permissions.
	Resolve(ctx context.Context, group messages.GroupID, c *messages.Complete, processor, commit string) error
	// SessionOf returns the session that is running a call, or "". The read is linearizable.
	SessionOf(ctx context.Context, call messages.CallID) (string, error)
	// Lease sends a query to a replica of the call's partition. If latest is set, the read is linearizable.
	Lease(ctx context.Context, q *messages.LeaseQuery, latest bool) (*messages.LeaseStatus, error)
	// QueryRead serves a query about the actor of a read. It fails unless this server has sent the read to
	// that node, and is still waiting for it.
	QueryRead(ctx context.Context, from messages.NodeID, q *messages.OpenReadQuery) (*messages.QueryResponse, error)
	// ReceiptKeys returns the keys that verify receipts. The first one signs them.
	ReceiptKeys() [][]byte
	// AllowBlobs returns the blob of each handle's URL, if a call of the processor may name them all.
	AllowBlobs(ctx context.Context, from messages.NodeID, call messages.CallID, processor string, urls []string) ([]messages.Reference, error)
	// CheckManifest repeats the checks that a node makes on an app's manifest.
	CheckManifest(m *messages.Manifest) error
	// Secret returns the value of a secret, and Unseal decrypts other credentials.
	Secret(ctx context.Context, name string) (string, error)
	Unseal(ctx context.Context, purpose string, sealed []byte) ([]byte, error)
	// RepositorySecret returns the name of the secret with which a repository is read, or "".
	RepositorySecret(list []*messages.Repository, repository string) string
	// StoredCode reads a commit's pack or package record, or adds a record.
	StoredCode(ctx context.Context, q *messages.CodeRequest) (*messages.StoredCode, error)
	// Awaits reports whether a local actor waits for a response from a node.
	Awaits(actor string, from messages.NodeID) bool
	// Deliver passes an encoded ActorEnvelope to a local actor.
	Deliver(from messages.NodeID, envelope []byte)
	// View waits until a node's view differs from the one that it has.
	View(ctx context.Context, from peer.Worker, q *messages.WorkerViewRequest) (*messages.WorkerView, error)
	// Announce records a node in the model, and Leave takes it out.
	Announce(ctx context.Context, node *messages.NodeInfo) error
	Leave(ctx context.Context, node messages.NodeID, q *messages.WorkerLeaveRequest) error
	// ProbeBack connects to a boot of a node, and RecordLinks records the servers that a node cannot reach.
	ProbeBack(ctx context.Context, node messages.NodeID, boot uint64) error
	RecordLinks(ctx context.Context, report *messages.NodeLinks) error
	// Join runs the join handshake. The other three serve a stream and close it.
	Join(ctx context.Context, c net.Conn)
	ServeAPI(ctx context.Context, from peer.Worker, c net.Conn)
	ServeBlobs(ctx context.Context, from peer.Worker, c net.Conn)
	ServeValues(ctx context.Context, from peer.Worker, c net.Conn)
}

// Config holds the dependencies of a List.
type Config struct {
	Replicas  Replicas
	Server    Server
	ActorKind peer.Kind // the kind of messages between actors
	Now       func() time.Time
	Logger    *slog.Logger
}

// List checks the requests of worker nodes, and passes on those that it allows.
type List struct {
	config  Config
	denials atomic.Int64

	mu     sync.Mutex
	second int64 // Unix time
	logged int   // denials logged in that second
}

// New returns the allow-list of a server.
func New(config Config) *List { return &List{config: config} }

// Rules returns what the peer transport lets through.
func (l *List) Rules() peer.WorkerRules {
	s := l.config.Server
	return peer.WorkerRules{
		Join:  s.Join,
		Admit: l.admit,
		Handlers: map[peer.Kind]peer.WorkerHandler{
			cluster.KindPropose:    handler(l, l.propose),
			cluster.KindReadIndex:  handler(l, l.readIndex),
			cluster.KindQuery:      handler(l, l.query),
			cluster.KindOpenRead:   handler(l, l.openRead),
			cluster.KindView:       handler(l, l.view),
			cluster.KindAnnounce:   handler(l, l.announce),
			cluster.KindLeave:      handler(l, l.leave),
			cluster.KindProbeBack:  handler(l, l.probeBack),
			cluster.KindLinks:      handler(l, l.links),
			cluster.KindCredential: handler(l, l.credential),
			cluster.KindRepository: handler(l, l.repository),
			cluster.KindCode:       handler(l, l.code),
			cluster.KindAllowBlobs: handler(l, l.allowBlobs),
			l.config.ActorKind:     handler(l, l.actorMessage),
		},
		Streams: map[peer.Stream]func(context.Context, peer.Worker, net.Conn){
			cluster.StreamAPI:    s.ServeAPI,
			cluster.StreamValues: s.ServeValues,
			cluster.StreamBlobs:  s.ServeBlobs,
		},
		OneWay:   []peer.Kind{l.config.ActorKind},
		Outgoing: []peer.Kind{l.config.ActorKind, cluster.KindRead},
		Denied:   l.record,
	}
}

// handler decodes a request, and records it if it is denied.
func handler[Q proto.Message](l *List, f func(context.Context, peer.Worker, Q) ([]byte, error)) peer.WorkerHandler {
	var empty Q
	kind := empty.ProtoReflect().Type()
	return func(ctx context.Context, from peer.Worker, body []byte) ([]byte, error) {
		q := kind.New().Interface().(Q)
		if err := messages.Decode(body, q); err != nil {
			return nil, messages.Errorf(messages.Invalid, "read request", string(kind.Descriptor().Name()), "%v", err)
		}
		response, err := f(ctx, from, q)
		if errors.Is(err, messages.Denied) {
			l.record(from, err)
		}
		return response, err
	}
}

func encoded(m proto.Message, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	return messages.Encode(m)
}

func deny(op, format string, args ...any) error {
	return messages.Errorf(messages.Denied, op, "", format, args...)
}

// maxLogged limits the denials that are logged per second, because a worker node can cause them.
const maxLogged = 10

func (l *List) record(from peer.Worker, err error) {
	l.denials.Add(1)
	l.mu.Lock()
	if now := l.config.Now().Unix(); now != l.second {
		l.second, l.logged = now, 0
	}
	l.logged++
	log := l.logged <= maxLogged
	l.mu.Unlock()
	if log {
		l.config.Logger.Warn("denied a worker node's request", "audit", true, "peer", from.Node, "join_token", from.Token, "reason", fmt.Sprintf("%.300s", err))
	}
}

// Denials returns the number of denied requests.
func (l *List) Denials() int64 { return l.denials.Load() }
