package guard

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// ScopedPath starts the routes that accept scoped tokens.
const ScopedPath = "/flow.v1/scoped"

// HasScopedToken reports whether a request presents a scoped token in its headers.
func HasScopedToken(header http.Header) bool { return strings.HasPrefix(tokenOf(header), scopedPrefix) }

// HasScopedTokenInURL reports whether a request presents a scoped token as EventSource does.
func HasScopedTokenInURL(r *http.Request) bool {
	return strings.HasPrefix(r.URL.Query().Get("token"), scopedPrefix)
}

// Holder is the sender of a scoped token. Its errors are for the node's log, and must
// not be shown to the sender.
type Holder struct {
	Scope
	Token string

	guard  *Guard
	caller *caller
	key    []byte // that decrypted the token
}

// Holder decodes a request's scoped token, and ignores all other credentials. It does not authorize the
// request.
func (g *Guard) Holder(r *http.Request) (*Holder, error) {
	if token := tokenOf(r.Header); token != "" || r.Method != http.MethodGet {
		return g.HolderOf(r.Context(), token)
	}
	h, err := g.HolderOf(r.Context(), r.URL.Query().Get("token"))
	if h != nil && len(h.Methods) > 0 {
		return nil, g.refused(r.Context(), ScopedPath, badToken("a scoped token with methods cannot be sent in a URL"))
	}
	return h, err
}

// HolderOf decodes a scoped token. It authorizes nothing.
func (g *Guard) HolderOf(ctx context.Context, token string) (*Holder, error) {
	if err := g.AwaitStartup(ctx); err != nil {
		return nil, err
	}
	h := &Holder{Token: token, guard: g}
	if g.config.ScopedKey != nil {
		h.key = g.config.ScopedKey()
	}
	c := decodeClaims(h.key, token)
	if c == nil {
		return nil, g.refused(ctx, ScopedPath, badToken("the request has no scoped token that was created with the current network secret"))
	}
	h.Scope, h.caller = c.Scope, &caller{token: token, scoped: c}
	return h, h.checkExpiry() // pages renew their tokens when they expire, so that is not logged as a denial
}

func (h *Holder) checkExpiry() error {
	return h.checkExpiryAt(h.guard.config.Now(), h.guard.config.ScopedKey())
}

func (h *Holder) checkExpiryAt(now time.Time, currentKey []byte) error {
	if now.UnixMicro() >= h.caller.scoped.Ends || !bytes.Equal(h.key, currentKey) {
		return badToken("the scoped token has expired")
	}
	return nil
}

// Lifetime returns the time until the token expires.
func (h *Holder) Lifetime() time.Duration {
	return time.UnixMicro(h.caller.scoped.Ends).Sub(h.guard.config.Now())
}

// Credential returns a text that is equal for tokens whose creators have the same permissions.
func (h *Holder) Credential() string {
	c := h.caller.scoped
	return fmt.Sprintf("%q %t %t", []string{c.Creator, c.Token, c.TokenID, c.Function, string(c.Node), c.JoinToken}, c.Local, c.External)
}

// Context returns a context with the identity of the token's creator.
func (h *Holder) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, callerKey{}, h.caller)
}

// Serve calls serve if the holder has an access. The context of serve has the creator's identity, and is
// cancelled when the holder loses that access. Serve then returns the reason.
func (h *Holder) Serve(ctx context.Context, access string, serve func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(h.Context(ctx))
	defer cancel(nil)
	stop, err := h.Retain(ctx, access, cancel)
	if err != nil {
		return err
	}
	defer stop()
	if err = serve(ctx); err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// Retain checks that the holder has an access. Until stop is called, it calls lost with the reason if that ends.
// lost must not wait for I/O.
func (h *Holder) Retain(ctx context.Context, access string, lost func(error)) (stop func(), err error) {
	g, ctx := h.guard, h.Context(ctx)
	changed := g.config.Model.Changed()             // before the check, so that no change is missed
	if err = h.Allow(ctx, access); isRefusal(err) { // the token may come from a node that has a newer model
		g.catchUp(ctx)
		err = h.Allow(ctx, access)
	}
	if err != nil {
		return nil, g.refused(ctx, ScopedPath, err)
	}
	return g.retained.add(h, access, changed, lost), nil
}

// The accesses of a holder are the names of its methods, and these.
const (
	StreamAccess  = ""       // to an actor's notifications, or to a call
	VisitAccess   = ".visit" // no method has a dot in its name
	HookAccess    = ".hooks" // to the current hooks of the class, which a visit calls
	MetricsAccess = ".metrics"
)

// Allow checks the token, its scope, and the creator's current permissions.
func (h *Holder) Allow(ctx context.Context, access string) error {
	if err := h.checkExpiry(); err != nil {
		return err
	}
	return h.allowCreator(ctx, access)
}

// allowCreator is like Allow, but ignores the token's own expiry.
func (h *Holder) allowCreator(ctx context.Context, access string) error {
	g := h.guard
	h.caller.found.Store(nil) // the cache does not notice changes to processors
	who, err := g.identify(g.now(), h.caller)
	if err != nil {
		return err
	}
	if !h.includes(access) {
		return messages.Errorf(messages.Denied, "call", "", "the request is outside the scope of its token")
	}
	switch access {
	case MetricsAccess:
		return g.allowMetrics(ctx, who, h.MetricsQuery())
	case HookAccess:
		return g.allowHooks(ctx, who, &h.Scope, messages.Denied)
	}
	method, need := h.methodFor(access), h.streamNeed()
	if method != "" {
		need = h.methodNeed(method)
	}
	if err := g.config.Model.View(ctx, func(view kv.View, _ uint64) error { return h.checkTarget(view, method) }); err != nil {
		return err
	}
	if err = g.has(ctx, who, need); errors.Is(err, messages.NotFound) {
		return messages.Errorf(messages.Denied, "call", "", "the creator of the scoped token lacks the permission %s", need)
	}
	return err
}

// includes reports whether the scope has an access.
func (s *Scope) includes(access string) bool {
	switch access {
	case StreamAccess:
		return s.Watch || s.Call != ""
	case VisitAccess, HookAccess:
		return s.Visit
	case MetricsAccess:
		return s.Metrics != nil
	}
	return s.Methods[access] != ""
}

// methodFor returns the method whose permission an access needs, or "" if it needs that of the stream.
func (s *Scope) methodFor(access string) string {
	switch {
	case access != VisitAccess:
		return access
	case len(s.Methods) == 0:
		return ""
	}
	return slices.Min(slices.Collect(maps.Keys(s.Methods)))
}

// allowMetrics checks that an identity may run a query of metrics.
func (g *Guard) allowMetrics(ctx context.Context, who *identity, q *messages.QueryMetricsRequest) error {
	rule, _ := access.Of(messagesconnect.MetricsWatchProcedure)
	return g.checkNeeds(ctx, who, rule.Needs(q))
}

// allowHooks returns an error of the given kind unless an identity may call the current hooks of a scope's class.
func (g *Guard) allowHooks(ctx context.Context, who *identity, s *Scope, refusal messages.KindError) error {
	var hooks map[string]string
	if err := g.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		if processor, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, s.Processor); ok {
			hooks = model.Hooks(view, processor, s.Class)
		}
		return nil
	}); err != nil {
		return err
	}
	for _, socket := range hooks {
		if err := g.has(ctx, who, runNeed(socket)); errors.Is(err, messages.NotFound) {
			return messages.Errorf(refusal, "visit", "", "%s lacks the permission RUN_TASK on a hook of the class %.200s, which a visit would call", who.Name, s.Class)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// checkTarget returns an error if the actor's processor or the method's socket was deleted or replaced.
func (s *Scope) checkTarget(view kv.View, method string) error {
	if method != "" {
		if o, _ := model.Get(view, messages.Kind_KIND_SOCKET, s.Methods[method]); !s.isSocketOf(o, method) || model.HookEvent(view, o) != "" {
			return badToken("the scoped token's method %s.%s was removed", s.Class, method)
		}
	} else if s.Call == "" {
		if o, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, s.Processor); o.GetId() != s.Processor {
			return badToken("the scoped token's class %s was removed", s.Class)
		}
	}
	return nil
}

// isSocketOf reports whether o, which may be nil, is a socket of one of the class's methods.
func (s *Scope) isSocketOf(o *messages.Object, method string) bool {
	socket := o.GetSocket()
	class, name := messages.SplitMethod(socket.GetFunction())
	return socket.GetKind().Method() && socket.Processor == s.Processor && class == s.Class && name == method
}

func (s *Scope) methodNeed(method string) access.Need { return runNeed(s.Methods[method]) }

func runNeed(socket string) access.Need {
	return access.Need{Any: []access.Right{access.RunTask}, Kind: messages.Kind_KIND_SOCKET, Name: socket, Own: true}
}

func (s *Scope) streamNeed() access.Need {
	if s.Call != "" {
		return access.Need{Any: []access.Right{"READ_SOCKET"}, Call: s.Call, Own: true}
	}
	need := access.ReadActors(s.Processor)
	need.OwnFunctions = true
	return need
}

// asCreator returns the current identity of a scoped token's creator.
func (g *Guard) asCreator(p *policy, c *claims, now int64) (who *identity, err error) {
	switch token := p.tokens[c.Token]; {
	case token != nil && token.Id == c.TokenID:
		return p.asToken(token, now)
	case c.Function != "":
		who, err = g.asWorker(p, &caller{forwarded: g.workerOf(c), local: c.Local})
	case c.Local:
		who = g.localUser()
	default:
		return nil, badToken("the scoped token was created with the token %s, which was revoked", c.Token)
	}
	if errors.As(err, new(rpc.Unauthenticated)) {
		return nil, badToken("the scoped token was created by a function whose processor was deleted, or whose node may no longer run it")
	}
	if err == nil && who.bound == nil {
		who.Name = c.Creator // this node may have another OS user, or trust none
	}
	return who, err
}

// workerOf returns the function that created a scoped token. The token outlives the worker's process.
func (g *Guard) workerOf(c *claims) *worker {
	w := &worker{processor: c.Function}
	w.holders.Store(1)
	if c.Node != "" {
		w.node = g.config.WorkerNode(c.Node, c.JoinToken)
		if c.External { // the node's record may have been removed since
			w.node.External = func(kv.View) bool { return true }
		}
	}
	return w
}
