package guard

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// ScopedPath starts the routes that accept scoped tokens.
const ScopedPath = "/flow.v1/scoped"

// scopedRecheck is how often a running request's token is checked. Watching the policy would miss a
// rotated secret, and changes to processors and join tokens.
const scopedRecheck = 500 * time.Millisecond

// HasScopedToken reports whether a request presents a scoped token in its headers.
func HasScopedToken(header http.Header) bool { return strings.HasPrefix(tokenOf(header), scopedPrefix) }

// HasScopedTokenInURL reports whether a request presents a scoped token as EventSource does.
func HasScopedTokenInURL(r *http.Request) bool {
	return strings.HasPrefix(r.URL.Query().Get("token"), scopedPrefix)
}

// Holder is the sender of one request with a scoped token. Its errors are for the node's log, and must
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
	if err := g.AwaitStartup(r.Context()); err != nil {
		return nil, err
	}
	h := &Holder{Token: tokenOf(r.Header), guard: g}
	inURL := h.Token == "" && r.Method == http.MethodGet
	if inURL {
		h.Token = r.URL.Query().Get("token")
	}
	if g.config.ScopedKey != nil {
		h.key = g.config.ScopedKey()
	}
	switch c := decodeClaims(h.key, h.Token); {
	case c == nil:
		return nil, g.refused(r.Context(), ScopedPath, badToken("the request has no scoped token that was created with the current network secret"))
	case inURL && len(c.Methods) > 0:
		return nil, g.refused(r.Context(), ScopedPath, badToken("a scoped token with methods cannot be sent in a URL"))
	default:
		h.Scope, h.caller = c.Scope, &caller{token: h.Token, scoped: c}
	}
	return h, h.checkExpiry() // pages renew their tokens when they expire, so that is not logged as a denial
}

func (h *Holder) checkExpiry() error {
	if config := &h.guard.config; config.Now().UnixMicro() >= h.caller.scoped.Ends || !bytes.Equal(h.key, config.ScopedKey()) {
		return badToken("the scoped token has expired")
	}
	return nil
}

// Serve calls serve if the holder may call a method, or read the stream if method is empty. The context
// of serve has the creator's identity, and is cancelled when the holder loses access. Serve then returns
// the reason.
func (h *Holder) Serve(ctx context.Context, method string, serve func(context.Context) error) error {
	g := h.guard
	ctx = context.WithValue(ctx, callerKey{}, h.caller)
	changed := g.config.Model.Changed() // before the check, so that no change is missed
	err := h.Allow(ctx, method)
	if isRefusal(err) { // the token may come from a node that has a newer model
		g.catchUp(ctx)
		err = h.Allow(ctx, method)
	}
	if err != nil {
		return g.refused(ctx, ScopedPath, err)
	}
	var checking sync.WaitGroup
	defer checking.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	checking.Go(func() { cancel(h.awaitRefusal(ctx, method, changed)) })
	if err = serve(ctx); err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// awaitRefusal returns why a running request is no longer allowed, or nil when ctx is done.
func (h *Holder) awaitRefusal(ctx context.Context, method string, changed <-chan struct{}) (err error) {
	g, c := h.guard, h.caller.scoped
	ticker := time.NewTicker(scopedRecheck)
	defer ticker.Stop()
	for err == nil {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		// While the model is unchanged, only time can end the access. Worker nodes also depend on leases.
		if isClosed(changed) || c.Node != "" {
			changed = g.config.Model.Changed()
			err = h.Allow(ctx, method)
		} else if err = h.checkExpiry(); err == nil && c.Token != "" {
			_, err = g.asCreator(g.now(), c, g.config.Now().UnixMicro())
		}
	}
	return err
}

// Allow checks the token, its scope, and the creator's current permissions.
func (h *Holder) Allow(ctx context.Context, method string) error {
	if err := h.checkExpiry(); err != nil {
		return err
	}
	g := h.guard
	h.caller.found.Store(nil) // the cache does not notice changes to processors
	who, err := g.identify(g.now(), h.caller)
	need := h.streamNeed()
	switch {
	case err != nil:
		return err
	case method == "" && !h.Watch && h.Call == "", method != "" && h.Methods[method] == "":
		return messages.Errorf(messages.Denied, "call", "", "the request is outside the scope of its token")
	case method != "":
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

// checkTarget returns an error if the actor's processor or the method's socket was deleted or replaced.
func (s *Scope) checkTarget(view kv.View, method string) error {
	if method != "" {
		if o, _ := model.Get(view, messages.Kind_KIND_SOCKET, s.Methods[method]); !s.isSocketOf(o, method) {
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

func (s *Scope) methodNeed(method string) access.Need {
	return access.Need{Any: []access.Right{access.RunTask}, Kind: messages.Kind_KIND_SOCKET, Name: s.Methods[method], Own: true}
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
