package guard

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// Limits of the entries of a cache.
const (
	maxCached     = 16 << 10
	maxIdentities = 256 // an entry can list every socket
)

// A cache belongs to one reading. A change of the model discards the reading before that change is
// acknowledged, so a cache never delays a revocation. Get the reading before viewing the model.
type cache[K comparable, V any] struct {
	mu     sync.RWMutex
	values map[K]V
}

// get returns the zero value for a missing key.
func (c *cache[K, V]) get(key K) V {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.values[key]
}

func (c *cache[K, V]) set(key K, value V) { c.setWithin(maxCached, key, value) }

// setWithin empties the cache first if it has reached a limit.
func (c *cache[K, V]) setWithin(limit int, key K, value V) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil || len(c.values) >= limit {
		c.values = map[K]V{}
	}
	c.values[key] = value
}

// unchanged returns the latest reading, or nil if the model has changed since.
func (g *Guard) unchanged() *reading {
	if r := g.latest.Load(); r != nil && !isClosed(r.changed) {
		return r
	}
	return nil
}

// mayRunCached reports whether a need is to run a socket, and the caller may do that. If it returns
// false, the full check decides.
func (g *Guard) mayRunCached(ctx context.Context, who *identity, need access.Need) bool {
	r := g.unchanged()
	if r == nil || need.Kind != messages.Kind_KIND_SOCKET || !slices.Contains(need.Any, access.RunTask) || need.Call != "" || need.New != nil || need.NotSelf ||
		need.Somewhere || need.Run != "" {
		return false
	}
	s := r.sockets.get(need.Name)
	if !s.there {
		_ = g.config.Model.View(ctx, func(view kv.View, _ uint64) error { // the full check reports an error
			if o, ok := model.Get(view, need.Kind, need.Name); ok {
				s = objectSubject(view, o)
				r.sockets.set(need.Name, s)
			}
			return nil
		})
	}
	ok, _ := who.may(access.RunTask, s, need.Own)
	return ok && s.there
}

// identityAt identifies an identity's permissions and one state of the model.
type identityAt struct {
	permissions string
	index       uint64
}

// permissionsKey returns a text with everything in an identity that its permissions on an object depend on.
func (who *identity) permissionsKey() string {
	if who == nil {
		return ""
	}
	var bound binding
	if who.bound != nil {
		bound = *who.bound
	}
	runsAs := bound.runsAs
	bound.runsAs = nil // it would be printed as an address
	return fmt.Sprintf("%#v %d %#v %s", who.User, who.since, bound, runsAs.permissionsKey())
}

// perIdentity returns what compute derives from the model and an identity's permissions, and caches it until either
// changes. The caller must not modify the result.
func perIdentity[V any](ctx context.Context, g *Guard, who *identity, in func(*reading) *cache[identityAt, *V], compute func(kv.View) *V) (value *V, err error) {
	r := g.unchanged()
	if r == nil {
		r = new(reading)
	}
	err = g.config.Model.View(ctx, func(view kv.View, index uint64) error {
		key := identityAt{who.permissionsKey(), index}
		if value = in(r).get(key); value == nil {
			value = compute(view)
			in(r).setWithin(maxIdentities, key, value)
		}
		return nil
	})
	return value, err
}

type workerKey struct {
	worker *worker
	local  bool
}

// asCachedWorker is asWorker with a cache for this node's own workers. The identities of a worker node
// also depend on leases, which change without the model.
func (g *Guard) asCachedWorker(p *policy, c *caller) (*identity, error) {
	r, key := g.unchanged(), workerKey{g.workers.find(c.token), c.local}
	if r == nil || r.policy != p || key.worker == nil || c.forwarded != nil {
		return g.asWorker(p, c)
	}
	if who := r.workers.get(key); who != nil {
		return who, nil
	}
	who, err := g.asWorker(p, c)
	if err == nil {
		r.workers.set(key, who)
	}
	return who, err
}
