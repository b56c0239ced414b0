// Package guard authenticates requests and authorizes them against the rules of package access. Unary
// requests, streams and the requests within streams all pass through Allow.
package guard

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/oidc"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// Model is this node's replica of the object model.
type Model interface {
	View(ctx context.Context, read func(view kv.View, applied uint64) error) error
	Changed() <-chan struct{}
}

// Invites lets nodes on other machines join the network.
type Invites interface {
	// Invite creates an invite that is valid until the given time.
	Invite(ends time.Time) string
	// Admit returns the network's secret to the holder of an invite that expires at the given time
	// (Unix seconds).
	Admit(now time.Time, ends int64, proof []byte) (secret []byte, err error)
	// Proves reports whether a proof for a user name was recently created with the network's secret.
	Proves(now time.Time, user string, proof []byte) bool
}

// Nodes sends the guard's requests to all nodes of the network.
type Nodes interface {
	// Confirm waits until every node has applied all acknowledged changes, and returns the nodes that
	// do not confirm.
	Confirm(ctx context.Context) (silent []string)
	// CheckClosing collects each node's record of clients that rely on an open network.
	CheckClosing(ctx context.Context) (all []*messages.CheckClosingResponse, silent []string)
}

// Config holds a guard's dependencies.
type Config struct {
	Model Model
	// Behind returns a temporary error while the replica may be too old to decide requests, as after a
	// crash. Model.Changed signals when it stops doing so. It may be nil.
	Behind func() error
	// Joined reports whether the node belongs to a network. Requests do not wait for a node that is
	// still looking for one. If it is nil, the node has joined.
	Joined func() bool
	// Latest waits until the replica has applied all acknowledged changes.
	Latest func(ctx context.Context) error
	// Call returns a call by its ID.
	Call func(ctx context.Context, id string) (*messages.Call, error)
	// Holds reports whether a worker node has a lease for a call, or for one of its steps.
	Holds func(ctx context.Context, node messages.NodeID, call messages.CallID) (bool, error)
	// InRun reports whether a run has calls that a sight includes. A nil sight includes all.
	InRun func(ctx context.Context, run string, sight *messages.Sight) (bool, error)
	// Tree returns the document of a workflow, or of the workflow that contains it.
	Tree func(ctx context.Context, id string) (document string, err error)
	// Propose appends a command to the model's log.
	Propose func(ctx context.Context, m proto.Message) (*messages.Reply, error)
	// Seal encrypts a value for one purpose before it is written to a log. It is nil if secrets are
	// unsupported.
	Seal func(ctx context.Context, purpose string, value []byte) ([]byte, error)
	// Secret returns the value of a named secret. It is nil if secrets are unsupported.
	Secret func(ctx context.Context, name string) (string, error)

	// Rotate replaces the network's secret. It is nil if the network has none.
	Rotate func(ctx context.Context) (*messages.RotateResponse, error)
	// ScopedKey returns the current key of scoped tokens. It is nil if the network has no secret.
	ScopedKey func() []byte
	// WorkerNode describes a worker node, which need not be connected to this server.
	WorkerNode func(node messages.NodeID, joinToken string) *WorkerNode

	Nodes   Nodes         // nil for a standalone node
	LoginAt func() string // argument for "flowcli login" on another machine; may be nil
	Logger  *slog.Logger  // if nil, denials are only counted

	Invites Invites      // nil if the network has no secret
	Closed  func() bool  // closes the network until the model records its access mode; may be nil
	Founder string       // OS user of the node, who has local trust; if empty, everyone needs a token
	Local   *LocalSecret // if nil, local trust depends only on the connection
	Now     func() time.Time
	Name    func() string // the node's; may be nil
}

// Guard authorizes requests. The zero Guard allows every method that has a rule.
type Guard struct {
	config   Config
	started  time.Time // by the monotonic clock, not Config.Now
	latest   atomic.Pointer[reading]
	reading  sync.Mutex
	decides  bool // the model has recorded that the network is closed; guarded by reading
	catchUps catchUps
	logins   *logins

	workers  workers
	codes    codes
	visitors visitors
	programs outdatedPrograms
	refusals refusals
	retained retained
	used     chan string // names of tokens that are due for renewal

	oidc      *oidc.Client
	exchanges chan struct{} // has an element for each login that waits for the provider
}

// New creates the guard of a node's API.
func New(config Config) *Guard {
	if config.Now == nil {
		config.Now = time.Now
	}
	g := &Guard{config: config, started: time.Now(), logins: newLogins(), used: make(chan string, maxRenewals), visitors: visitors{since: config.Now()},
		oidc: oidc.New(config.Now), exchanges: make(chan struct{}, maxExchanges)}
	if config.Local != nil {
		g.programs.load(config.Local.ProgramsFile)
	}
	return g
}

// closed reports whether authentication is required. A network with a secret counts as closed until
// this node knows otherwise.
func (g *Guard) closed(p *policy) bool {
	return p.closed || !p.founded && g.config.Invites != nil
}

// Allow returns an error if a request is not authorized.
func (g *Guard) Allow(ctx context.Context, procedure string, m proto.Message) error {
	rule, ok := access.Of(procedure)
	if !ok {
		return messages.Errorf(messages.Denied, "call", procedure, "internal error: no access rule is defined for this API method")
	}
	if err := g.allow(ctx, g.now(), rule, m); err != nil {
		return g.reconsider(ctx, procedure, rule, m, err)
	}
	return nil
}

// May reports whether a request would be allowed. The request is hypothetical, so a denial is not
// logged. A failed check counts as a denial. If that would mislead the caller, use Permits.
func (g *Guard) May(ctx context.Context, procedure string, m proto.Message) bool {
	allowed, _ := g.Permits(ctx, procedure, m)
	return allowed
}

// Permits is like May, but returns an error if the check fails, for example because of a failed read.
func (g *Guard) Permits(ctx context.Context, procedure string, m proto.Message) (bool, error) {
	rule, ok := access.Of(procedure)
	if !ok {
		return false, nil
	}
	err := g.allow(ctx, g.now(), rule, m)
	if isRefusal(err) {
		return false, nil
	}
	return err == nil, err
}

// reconsider repeats a check with the latest state, because the permission or the object may have just
// been added on another node.
func (g *Guard) reconsider(ctx context.Context, procedure string, rule access.Rule, m proto.Message, err error) error {
	if isRefusal(err) && !errors.As(err, new(rpc.Unauthenticated)) {
		g.catchUp(ctx)
		err = g.allow(ctx, g.now(), rule, m)
	}
	return g.refused(ctx, procedure, err)
}

// AllowChanges returns an error if a batch of model changes is not authorized.
func (g *Guard) AllowChanges(ctx context.Context, m *messages.ApplyChanges) error {
	who := g.restricted(ctx)
	if who == nil {
		return nil
	}
	return g.refused(ctx, messagesconnect.ComposeApplyProcedure, g.checkNeeds(ctx, who, access.Changes(m)))
}

func (g *Guard) allow(ctx context.Context, p *policy, rule access.Rule, m proto.Message) error {
	c := known(ctx)
	if rule.Public() { // Identify has rejected the logins of a node that is behind
		return nil
	}
	if err := g.undecided(p, c); err != nil || c == nil && !g.closed(p) {
		return err
	}
	who, err := g.identify(p, c)
	if err != nil || !g.closed(p) || who.mayAll() { // a workflow's needs depend on its whole tree
		return err
	}
	if listen, ok := m.(*messages.ListenRequest); ok {
		return g.allowListen(ctx, who, listen.Name)
	}
	return g.checkNeeds(ctx, who, rule.Needs(m))
}

// WrapUnary passes each request through ServeUnary.
func (g *Guard) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
		return g.ServeUnary(ctx, request.Spec().Procedure, request, next)
	}
}

// ServeUnary authorizes a request, calls next, and removes what the caller may not see from the response.
func (g *Guard) ServeUnary(ctx context.Context, procedure string, request connect.AnyRequest, next connect.UnaryFunc) (connect.AnyResponse, error) {
	m, _ := request.Any().(proto.Message)
	if err := g.Allow(ctx, procedure, m); err != nil {
		return nil, err
	}
	ctx = g.withRequester(ctx, procedure, request)
	if err := g.prepare(ctx, m); err != nil {
		return nil, g.refused(ctx, procedure, err)
	}
	response, err := next(ctx, request)
	who := g.restricted(ctx)
	if who == nil {
		return response, err
	}
	if err != nil {
		return nil, withoutSuggestion(err)
	}
	answer, _ := response.Any().(proto.Message)
	return response, g.trim(ctx, procedure, who, answer)
}

// WrapStreamingClient implements connect.Interceptor. It does nothing, because nodes only serve.
func (g *Guard) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler authorizes each message that a client sends.
func (g *Guard) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		stream := &guarded{StreamingHandlerConn: conn, ctx: ctx, guard: g}
		if conn.Spec().Procedure == messagesconnect.OperationsExportProcedure { // no other stream is audited
			stream.by = new(messages.By)
			ctx = context.WithValue(ctx, byKey{}, stream.by)
		}
		return next(ctx, stream)
	}
}

// guarded is a stream whose messages are authorized.
type guarded struct {
	connect.StreamingHandlerConn
	ctx   context.Context
	guard *Guard
	by    *messages.By // if not nil, it gets the sender once the request is authorized
}

func (c *guarded) Receive(into any) error {
	if err := c.StreamingHandlerConn.Receive(into); err != nil {
		return err
	}
	m, _ := into.(proto.Message)
	procedure, before := c.Spec().Procedure, c.guard.now()
	if err := c.guard.Allow(c.ctx, procedure, m); err != nil {
		return err
	}
	if c.by != nil {
		proto.Merge(c.by, c.guard.requester(c.ctx, c.Peer(), c.RequestHeader()))
	}
	if who := known(c.ctx); who != nil && c.Spec().StreamType == connect.StreamTypeServer {
		rule, _ := access.Of(procedure)
		who.asked.Store(&asked{rule, m})
		if c.guard.now() != before { // the watch may have seen this change before it knew the request
			return c.guard.Allow(c.ctx, procedure, m)
		}
	}
	return nil
}

// Send omits what the listener may not see.
func (c *guarded) Send(m any) error {
	if who := c.guard.restricted(c.ctx); who != nil {
		if notice, ok := m.(*messages.Notice); ok && !c.guard.mayReceive(c.ctx, who, notice) {
			return nil
		}
		if o, ok := m.(*messages.ObjectResponse); ok {
			m = proto.CloneOf(o) // the handler compares it with the next one
		}
		answer, _ := m.(proto.Message)
		if err := c.guard.trim(c.ctx, c.Spec().Procedure, who, answer); err != nil {
			return err
		}
	}
	return c.StreamingHandlerConn.Send(m)
}
