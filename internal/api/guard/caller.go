package guard

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/messages"
)

// caller holds the credentials of a request.
type caller struct {
	token     string           // flow_ID_SECRET; empty if authenticated by password or by the OS
	local     bool             // with a worker token, the request comes from the node's OS user
	opened    *messages.Object // processor whose password was presented, or nil
	refused   error            // why the password or the local secret was rejected
	forwarded *worker          // the function for which a worker node vouches, or nil
	scoped    *claims          // set only on the scoped routes

	asked atomic.Pointer[asked]
	found atomic.Pointer[found]
}

// isLocalUser reports whether the caller is the node's OS user, without other credentials.
func (c *caller) isLocalUser() bool {
	return c != nil && c.token == "" && c.opened == nil && c.refused == nil
}

// found caches a caller's identity under one policy.
type found struct {
	by  *policy
	who *identity
}

// asked is the request that an open stream was authorized for.
type asked struct {
	rule access.Rule
	m    proto.Message
}

// identity is an authenticated caller.
type identity struct {
	access.User
	since  int64            // Unix microseconds; older objects belong to an earlier user of the same name
	token  *messages.Object // nil if authenticated in another way
	bound  *binding         // nil unless this is a processor's account
	worker *worker          // worker whose token was presented, or nil
}

type callerKey struct{}

// known returns the credentials stored in a request's context, or nil.
func known(ctx context.Context) *caller {
	c, _ := ctx.Value(callerKey{}).(*caller)
	return c
}

// tokenPrefix starts every token, so that leaked tokens are easy to detect.
const tokenPrefix = "flow_"

// tokenOf returns a request's token, or "" if it has none in this format.
func tokenOf(header http.Header) string {
	if token := bearerOf(header); strings.HasPrefix(token, tokenPrefix) {
		return token
	}
	return ""
}

func bearerOf(header http.Header) string {
	if scheme, token, _ := strings.Cut(header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return strings.TrimSpace(token)
	}
	return ""
}

// splitToken splits a token into its name and its secret.
func splitToken(token string) (name, secret string) {
	name, secret, _ = strings.Cut(strings.TrimPrefix(token, tokenPrefix), "_")
	return name, secret
}

// authRequired returns the error for a request without a token.
var authRequired = rpc.Unauthenticated{Refusal: messages.Errorf(messages.Denied, "call", "", "authentication required: the request has no credentials").
	WithHint("log in with `flowcli login`, unless you are the node's user and have its HOME and XDG_CONFIG_HOME; to send a token, use curl -H \"Authorization: Bearer $(flowcli token)\"")}

func badToken(format string, args ...any) error {
	return rpc.Unauthenticated{Refusal: messages.Errorf(messages.Denied, "call", "", format, args...).WithHint("get a new token with `flowcli login`")}
}

// identify authenticates a caller under a policy.
func (g *Guard) identify(p *policy, c *caller) (*identity, error) {
	if c == nil {
		return nil, authRequired
	}
	now := g.config.Now().UnixMicro()
	f := c.found.Load()
	if f == nil || f.by != p || ended(f.who.token, now) || f.who.worker != nil && f.who.worker.holders.Load() == 0 {
		who, err := g.find(p, c, now)
		if err != nil {
			return nil, err
		}
		f = &found{p, who}
		c.found.Store(f)
	}
	g.noteUse(f.who.token, now)
	return f.who, nil
}

// localUser returns the identity of the node's OS user.
func (g *Guard) localUser() *identity {
	return &identity{Name: g.config.Founder, Grants: []access.Grant{{Right: access.All}}}
}

// find is identify without the cache.
func (g *Guard) find(p *policy, c *caller, now int64) (*identity, error) {
	name, secret := splitToken(c.token)
	switch {
	case c.refused != nil:
		return nil, c.refused
	case c.scoped != nil:
		return g.asCreator(p, c.scoped, now)
	case c.opened != nil:
		return g.asCaller(c.opened)
	case c.token == "":
		return g.localUser(), nil
	case name == workerToken:
		return g.asCachedWorker(p, c)
	}
	sum := sha256.Sum256([]byte(secret))
	o := p.tokens[name]
	if o == nil || subtle.ConstantTimeCompare(sum[:], o.GetToken().Hash) != 1 {
		return nil, badToken("the token %.20s… is unknown: it was revoked or belongs to another network", name)
	}
	return p.asToken(o, now)
}

// asToken returns the identity that a stored token has now.
func (p *policy) asToken(o *messages.Object, now int64) (*identity, error) {
	if err := p.checkLineage(o, now); err != nil {
		return nil, err
	}
	who := p.ids[o.GetToken().User].identity()
	who.token, who.Only = o, access.Grants(o.GetToken().Privileges)
	if len(who.Only) == 0 && len(o.GetToken().Privileges) > 0 {
		return nil, badToken("the token %s cannot be used: this node does not recognize any of its permissions", o.Name)
	}
	return who, nil
}

// ended reports whether a token has expired.
func ended(token *messages.Object, now int64) bool {
	ends := token.GetToken().GetEnds()
	return ends > 0 && now >= ends
}

// Identify authenticates each request, and rejects those that lack required credentials.
func (g *Guard) Identify(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p := g.now()
		if p.behind && g.needsPolicy(p, r.URL.Path) {
			p = g.awaitPolicy(r.Context())
		}
		if p.behind {
			g.serveBehind(next, w, r, p)
			return
		}
		token := tokenOf(r.Header)
		if !g.closed(p) && token == "" {
			g.noteRequest(p, r)
			next.ServeHTTP(w, r)
			return
		}
		g.serveKnown(next, w, r, p, token)
	})
}

// serveKnown is separate from Identify to keep the stack frames of requests on open networks small.
func (g *Guard) serveKnown(next http.Handler, w http.ResponseWriter, r *http.Request, p *policy, token string) {
	c := &caller{token: token}
	name, _ := splitToken(token)
	switch {
	case token == "":
		if c = g.byPassword(p, r); c == nil {
			c = g.withoutToken(p, r)
		}
	case name == workerToken:
		c.local, c.forwarded = g.isOwnConnection(r, true), forwardedWorker(r)
		if c.forwarded != nil && g.processor(c.forwarded.processor) == nil {
			g.catchUp(r.Context()) // the worker node may have a newer view than this server
		}
	case p.tokens[name] == nil:
		g.catchUp(r.Context()) // it may have just been created on another node
		p = g.now()
	}
	switch {
	case c == nil:
	case c.isLocalUser():
		defer g.noteIfOutdated(r)()
		// No policy restricts the node's OS user, so there is nothing to watch.
		r = r.WithContext(context.WithValue(r.Context(), callerKey{}, c))
	default:
		ctx, cancel := context.WithCancelCause(context.WithValue(r.Context(), callerKey{}, c))
		defer cancel(nil)
		watched := &watch{guard: g, caller: c, ctx: ctx, cancel: cancel}
		watched.look(p)
		defer watched.end()
		if o := p.tokens[name]; expires(o) && !ended(o, g.config.Now().UnixMicro()) {
			remaining := time.UnixMicro(o.GetToken().Ends).Sub(g.config.Now())
			defer time.AfterFunc(remaining, func() { cancel(expired(o)) }).Stop()
		}
		r = r.WithContext(ctx)
	}
	who, unknown := g.identify(p, c)
	if stated := r.Header[rpc.UserHeader]; unknown != nil || len(stated) != 1 || stated[0] != who.Name {
		r.Header = r.Header.Clone()
		r.Header.Del(rpc.UserHeader)
		if unknown == nil {
			r.Header.Set(rpc.UserHeader, who.Name)
		}
	}
	if rule, ok := access.Of(r.URL.Path); ok && strings.Count(r.URL.Path, "/") == 1 { // methods are authorized once their messages are decoded
		if err := g.allow(r.Context(), p, rule, nil); err != nil {
			refuse(w, g.refused(r.Context(), r.URL.Path, err))
			return
		}
		if g.closed(p) && (unknown != nil || g.has(r.Context(), who, access.Need{Any: []access.Right{"READ_NODE"}}) != nil) {
			r = r.WithContext(context.WithValue(r.Context(), strangerKey{}, true))
		}
	}
	next.ServeHTTP(w, r)
}

type strangerKey struct{}

// IsStranger reports whether the sender of a request may not read the node's status.
func IsStranger(r *http.Request) bool { return r.Context().Value(strangerKey{}) != nil }

// ForAdmins only admits callers who have all permissions.
func (g *Guard) ForAdmins(next http.Handler) http.Handler {
	return g.Identify(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := g.Allow(r.Context(), access.Profiles, nil); err != nil {
			refuse(w, err)
			return
		}
		next.ServeHTTP(w, r)
	}))
}

func refuse(w http.ResponseWriter, err error) {
	status := http.StatusForbidden
	if errors.As(err, new(rpc.Unauthenticated)) {
		w.Header().Set("WWW-Authenticate", "Bearer")
		status = http.StatusUnauthorized
	}
	http.Error(w, err.Error(), status)
}
