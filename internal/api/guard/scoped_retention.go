package guard

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/api/rpc"
)

// scopedRecheck is how often the tokens in use are checked. Watching the policy would miss a rotated secret, and
// changes to processors and join tokens.
const scopedRecheck = 500 * time.Millisecond

// retained has the accesses that requests and subscriptions are using. One timer checks them all, and those with the
// same creator and target share a check. The zero value is ready to use.
type retained struct {
	mu     sync.Mutex
	grants map[string]*grant
	timer  *time.Timer // nil if there are no grants
}

// A grant is what one creator allows on one target.
type grant struct {
	access   string
	changed  <-chan struct{} // closed if the model has changed since the last check
	checking bool
	uses     map[*use]struct{} // never empty

	// No token expires before validUntil, in microseconds, while validKey is current. It is 0 if that is unknown.
	validUntil int64
	validKey   []byte
}

type use struct {
	holder *Holder
	lost   func(error)
}

// add retains an access that was allowed by the model of the given channel.
func (r *retained) add(h *Holder, access string, changed <-chan struct{}, lost func(error)) (stop func()) {
	c, u := h.caller.scoped, &use{h, lost}
	key := fmt.Sprintf("%s %q", h.Credential(), []string{c.Call, c.Processor, c.Class, string(c.Metrics), access, c.Methods[c.methodFor(access)]})
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.grants == nil {
		r.grants = map[string]*grant{}
	}
	g := r.grants[key]
	if g == nil {
		g = &grant{access: access, changed: changed, uses: map[*use]struct{}{}}
		r.grants[key] = g
	} else if isClosed(changed) {
		g.changed = changed
	}
	g.validUntil = 0
	if g.uses[u] = struct{}{}; r.timer == nil {
		r.timer = time.AfterFunc(scopedRecheck, func() { r.recheck(h.guard) })
	}
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.remove(key, g, u)
	}
}

func (r *retained) remove(key string, g *grant, u *use) {
	if delete(g.uses, u); len(g.uses) == 0 && r.grants[key] == g {
		delete(r.grants, key)
	}
	if len(r.grants) == 0 && r.timer != nil && r.timer.Stop() {
		r.timer = nil
	}
}

// recheck ends the uses of expired tokens, and starts a check of each grant. A slow check delays no other.
func (r *retained) recheck(guard *Guard) {
	now, currentKey := guard.config.Now(), guard.config.ScopedKey()
	ended := map[*use]error{}
	r.mu.Lock()
	for key, g := range r.grants {
		if now.UnixMicro() >= g.validUntil || !bytes.Equal(g.validKey, currentKey) {
			g.validUntil, g.validKey = math.MaxInt64, currentKey
			for u := range g.uses {
				if err := u.holder.checkExpiryAt(now, currentKey); err != nil {
					ended[u] = err
					r.remove(key, g, u)
				} else {
					g.validUntil = min(g.validUntil, u.holder.caller.scoped.Ends)
				}
			}
		}
		for u := range g.uses { // any holder will do
			if !g.checking {
				g.checking = true
				go r.recheckGrant(key, g, u.holder) // it has a timeout
			}
			break
		}
	}
	if len(r.grants) > 0 {
		r.timer.Reset(scopedRecheck)
	} else {
		r.timer = nil
	}
	r.mu.Unlock()
	for u, err := range ended {
		u.lost(err)
	}
}

// recheckGrant ends all uses of a grant if its creator no longer allows it. h is one of its holders.
func (r *retained) recheckGrant(key string, g *grant, h *Holder) {
	guard, c := h.guard, h.caller.scoped
	r.mu.Lock()
	// While the model is unchanged, only time can end the access. Worker nodes also depend on leases.
	isDue := isClosed(g.changed) || c.Node != ""
	if isDue {
		g.changed = guard.config.Model.Changed()
	}
	r.mu.Unlock()
	var err error
	if isDue {
		ctx, cancel := context.WithTimeout(h.Context(context.Background()), rpc.Patience)
		defer cancel()
		err = h.allowCreator(ctx, g.access)
	} else if c.Token != "" {
		_, err = guard.asCreator(guard.now(), c, guard.config.Now().UnixMicro())
	}
	var ended []*use
	r.mu.Lock()
	if g.checking = false; err != nil {
		for u := range g.uses {
			ended = append(ended, u)
			r.remove(key, g, u)
		}
	}
	r.mu.Unlock()
	for _, u := range ended {
		u.lost(err)
	}
}
