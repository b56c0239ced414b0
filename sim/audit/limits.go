package audit

import (
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// PromiseLimits is the guarantee of shared limits.
const PromiseLimits = "a shared limit and each of its keys stay within their concurrency"

// limits counts the leases of the sockets that share standin.Limit.
type limits struct {
	*timeline
	places map[messages.CallID]place
}

type place struct{ processor, key string }

func newLimits(t *timeline) *limits { return &limits{t, map[messages.CallID]place{}} }

func (l *limits) observe(c *tracked) {
	switch m := l.What.(type) {
	case LeaseEnded:
		delete(l.places, c.id)
	case *messages.Start:
		if !m.Kind.Durable() {
			l.start(c, m)
		}
	}
}

func (l *limits) start(c *tracked, s *messages.Start) {
	if s.Kind.IsStep() && s.Turn != nil { // it has the limit and the key of its parent
		s = l.call(s.JournalCall()).starts[0]
	}
	k, taken := l.sockets[s.Socket], place{s.Processor, s.ActorId}
	if k.GetSharedLimit() == "" {
		return
	}
	if k.Keys.GetPer() != "" {
		taken.key = standin.Argument[string](s.Arguments, 0)
	}
	l.places[c.id] = taken
	var total, ofKey int32
	for _, p := range l.places {
		if p.processor == taken.processor {
			total++
		}
		if p == taken {
			ofKey++
		}
	}
	if limit := standin.Limit(); total > limit.Concurrency || ofKey > limit.KeyConcurrency {
		l.report(PromiseLimits, "with call %s of %s, the limit has %d attempts, and its key %q has %d", c.id, k.Name, total, taken.key, ofKey)
	}
}

func (*limits) finish() {}
