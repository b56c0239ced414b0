package partition

import (
	"math"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
)

// maxCountedKeys limits the keys that a backlog reads in one queue of a shared limit. Each further
// key counts as one call.
const maxCountedKeys = 64

// countLimited counts the calls that their shared limits would let start if slots were free.
func (t *tallies) countLimited(view kv.View, p *processor.Processor, now int64) {
	for _, name := range p.Limits.Ready {
		l := limit.Load(view, limit.ID{Processor: p.ID, Name: name})
		free, counted := freePlaces(&l.Usage, l.Total), map[string]uint64{}
		for _, q := range l.Queues {
			if q.Shard != 0 || l.IsAway() && !l.NeedsSlot(q) { // each shard counts its own calls
				continue
			}
			k, _ := socket.Load(view, socket.ID(view, q.Socket), nil)
			if free == 0 || q.Offers.Len == 0 || !calls.MayStartLimited(k, q) || p.Lacks(k.Config.Function) || awaitsTrial(view, k, l, q) {
				continue
			}
			n := admitted(k.Limit, min(free, startableInLimit(view, l, q, k, counted)))
			free -= n
			first := call.At(view, firstOffered(view, l, q))
			t.add(k, n, max(now-max(waitsSince(first), first.NotBefore), 0), meanRunTime(view, k))
		}
	}
}

// startableInLimit returns how many calls of a queue their keys would let start. counted has the
// places of each key that other queues have used.
func startableInLimit(view kv.View, l *limit.Limit, q *limit.Queue, k *socket.Socket, counted map[string]uint64) (n uint64) {
	perMailbox := (&keyed.Key{Scope: calls.ScopeOf(k)}).Limit(k.Config.Keys)
	if k.Config.Keys.GetRate() != "" {
		perMailbox = 1
	}
	var read uint64
	for offer := range l.Offers(view, q) {
		key := l.LoadKey(view, offer.Key)
		lane := key.Lane(q.Number)
		own := min(lane.Waiting, freePlaces(&key.Usage, l.PerKey)-counted[key.Name])
		if perMailbox > 0 {
			own = min(own, lane.Calls.Len*perMailbox)
		}
		counted[key.Name] += own
		n += own
		if read++; read == maxCountedKeys {
			break
		}
	}
	return n + q.Offers.Len - read
}

// freePlaces returns how many attempts a limit or key admits within rateHorizon.
func freePlaces(u *limit.Usage, declared limit.Rules) uint64 {
	rules, free := u.Rules(declared), uint64(math.MaxUint64)
	if rules.Concurrency > 0 {
		free = rules.Concurrency - min(rules.Concurrency, u.Running)
	}
	return admitted(rules.RateLimit(), free)
}

// awaitsTrial reports whether the calls of a queue wait until another attempt reveals a cost.
func awaitsTrial(view kv.View, k *socket.Socket, l *limit.Limit, q *limit.Queue) bool {
	return q.Offers.Len > 0 && calls.AwaitsTrial(view, k, l, q, l.LoadKey(view, q.Offers.First.Key))
}

// firstOffered returns the next call of a queue that has an offer.
func firstOffered(view kv.View, l *limit.Limit, q *limit.Queue) call.Place {
	return call.Place{Seq: l.LoadKey(view, q.Offers.First.Key).Lane(q.Number).Calls.First.Order}
}

// nextInLimit returns the next calls of a socket that wait in shared limits.
func nextInLimit(view kv.View, k *socket.Socket) (places []call.Place) {
	if queued, _ := k.Backlog(); queued <= k.Box.Calls+k.Ready.Calls+k.Woken.Calls {
		return nil
	}
	configured, _ := socket.Load(view, socket.ID(view, k.Number), nil) // k may have only the state
	for _, l := range limit.All(view, configured.Config.Processor) {
		for _, q := range l.Queues {
			if q.Shard == 0 && q.Socket == k.Number && q.Offers.Len > 0 {
				places = append(places, firstOffered(view, l, q))
			}
		}
	}
	return places
}
