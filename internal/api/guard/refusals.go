package guard

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/messages"
)

// maxLogged bounds the refusals that the node's log gets in a second: any stranger can cause them.
const maxLogged = 10

// refusals are the requests that a guard did not let through.
type refusals struct {
	count atomic.Int64

	mu     sync.Mutex
	second int64 // since 1970
	logged int   // in that second
}

// Refusals counts the requests and logins that were refused.
func (g *Guard) Refusals() int64 { return g.refusals.count.Load() }

// isRefusal tells a guard's no from a failure. What somebody may not see is not found.
func isRefusal(err error) bool {
	return errors.Is(err, messages.Denied) || errors.Is(err, messages.NotFound)
}

// refused counts and logs an error if it is a refusal, and gives it back.
func (g *Guard) refused(ctx context.Context, method string, err error) error {
	if !isRefusal(err) {
		return err
	}
	g.refusals.count.Add(1)
	if g.config.Logger == nil || !g.refusals.mayLog(g.config.Now()) {
		return err
	}
	user, address := "", ""
	from, _ := ctx.Value(originKey{}).(*origin)
	if c := known(ctx); c != nil {
		if f := c.found.Load(); f != nil {
			user = f.who.Name
		}
	}
	if from != nil {
		address = hostOf(from.conn.RemoteAddr().String())
	}
	info := messages.InfoOf(err)
	g.config.Logger.Warn("request refused", "audit", true, "method", method, "user", user, "address", address,
		"subject", fmt.Sprintf("%.300s", info.Subject), "reason", fmt.Sprintf("%.300s", info.Reason))
	return err
}

func (r *refusals) mayLog(now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Unix() != r.second {
		r.second, r.logged = now.Unix(), 0
	}
	r.logged++
	return r.logged <= maxLogged
}
