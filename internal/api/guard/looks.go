package guard

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// lookLimit bounds the wait for what this node has not heard of yet.
const lookLimit = 2 * time.Second

// looks are those into the latest state for what this node does not know. Whoever comes while one
// is under way waits for the next, together with all others who do: however many tokens are
// guessed, there is one look at a time.
type looks struct {
	came atomic.Uint64
	mu   sync.Mutex
	seen uint64 // of those who came: all up to this one have had a look that began after them
}

// catchUp waits until this node has what was acknowledged before the call.
func (g *Guard) catchUp(ctx context.Context) {
	number := g.looks.came.Add(1)
	g.looks.mu.Lock()
	defer g.looks.mu.Unlock()
	if g.looks.seen >= number || g.config.Latest == nil {
		return
	}
	upTo := g.looks.came.Load()
	_ = g.Latest(context.WithoutCancel(ctx)) // a node that is cut off goes on with what it knows, for all who waited
	g.looks.seen = upTo
}

// Latest waits a short time for this node to have what was acknowledged before: from then on it decides by that.
func (g *Guard) Latest(ctx context.Context) error {
	bounded, cancel := context.WithTimeout(ctx, lookLimit)
	defer cancel()
	return g.config.Latest(bounded)
}
