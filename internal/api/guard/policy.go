package guard

import (
	"context"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/accounts"
	"github.com/elasticcode/flow/messages"
)

// policy is an immutable snapshot of the model's access rules. It is replaced when the model changes.
type policy struct {
	founded bool // false until this node knows its network
	closed  bool
	behind  bool   // too old to decide requests
	issuer  string // of the OpenID Connect provider; empty if there is none
	version uint64
	level   uint32                      // the feature level
	users   map[string]*user            // by name
	ids     map[string]*user            // by ID
	tokens  map[string]*messages.Object // by name

	current context.Context // done when the policy is replaced
	replace context.CancelFunc
}

// user is a user with resolved permissions.
type user struct {
	access.User
	object *messages.Object
}

// identity returns the user's identity with all permissions.
func (u *user) identity() *identity {
	return &identity{User: u.User, since: model.OwnerSince(u.object)}
}

// everybody is the policy of the zero Guard. It allows everything.
var everybody = compile(accounts.Access{}, 0)

// reading is a policy with a channel that is closed when the model changes.
type reading struct {
	*policy
	changed <-chan struct{}
	allowed cache[allowedCall, bool]
	sockets cache[string, subject] // by the name or ID in a request
	workers cache[workerKey, *identity]
	sights  cache[identityAt, *messages.Sight]
	runsAny cache[identityAt, *bool] // whether the identity can run a socket
}

// now returns the current policy.
func (g *Guard) now() *policy {
	if g.config.Model == nil {
		return everybody
	}
	if r := g.unchanged(); r != nil {
		return r.policy
	}
	g.reading.Lock()
	defer g.reading.Unlock()
	r := g.latest.Load()
	if r != nil && !isClosed(r.changed) {
		return r.policy
	}
	fresh := &reading{changed: g.config.Model.Changed()} // before the view, so that no change is missed
	behind := g.behind()                                 // likewise, so that the view is recent enough
	_ = g.config.Model.View(context.Background(), func(view kv.View, _ uint64) error {
		version, level := accounts.AccessVersion(view), model.FeatureLevel(view)
		if r != nil && r.founded && r.behind == behind && r.version == version && r.level == level {
			fresh.policy = r.policy
			return nil
		}
		fresh.policy = g.compile(accounts.ReadAccess(view), version, behind)
		fresh.policy.level = level
		return nil
	})
	switch {
	case fresh.policy == nil && r != nil: // the replica is closing
		return r.policy
	case fresh.policy == nil:
		fresh.policy = g.compile(accounts.Access{}, 0, behind)
	}
	g.latest.Store(fresh)
	if r != nil && r.policy != fresh.policy {
		r.replace()
	}
	return fresh.policy
}

// compile builds a policy from the model and the node's configuration.
func (g *Guard) compile(from accounts.Access, version uint64, behind bool) *policy {
	g.decides = g.decides || from.Closed
	from.Closed = from.Closed || !g.decides && g.config.Closed != nil && g.config.Closed()
	p := compile(from, version)
	p.behind = behind
	return p
}

// unreadable is how long Follow waits before it retries an unreadable model.
const unreadable = time.Second

// Follow reloads the policy whenever the model changes, until ctx is done, so that open streams notice
// revoked permissions.
func (g *Guard) Follow(ctx context.Context) {
	if g == nil || g.config.Model == nil {
		return
	}
	var renewing sync.WaitGroup
	defer renewing.Wait()
	renewing.Go(func() { g.renewTokens(ctx) })
	for last := (*reading)(nil); ; {
		g.now()
		r := g.latest.Load()
		changed, again := r.changed, (<-chan time.Time)(nil)
		if r == last {
			changed, again = nil, time.After(unreadable)
		}
		last = r
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
			return
		}
	}
}

func compile(from accounts.Access, version uint64) *policy {
	p := &policy{founded: from.Founded, closed: from.Closed, issuer: from.Issuer, version: version, users: map[string]*user{}, ids: map[string]*user{}, tokens: map[string]*messages.Object{}}
	p.current, p.replace = context.WithCancel(context.Background())
	roles := map[string]*messages.Role{}
	for _, o := range from.Roles {
		roles[o.Name] = o.GetRole()
	}
	for _, o := range from.Users {
		u := &user{object: o, Name: o.Name, Roles: o.GetUser().GetRoles(),
			Grants: access.GrantsOf(o.GetUser(), roles), Revoked: access.Grants(o.GetUser().GetRevoked())}
		p.users[o.Name], p.ids[o.Id] = u, u
	}
	for _, o := range from.Tokens {
		p.tokens[o.Name] = o
	}
	return p
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
