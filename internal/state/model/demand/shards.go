package demand

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Sum returns the backlog of a processor, given those of its shards. They can be nil, and are not changed.
func Sum(shards []*messages.Backlog) (sum *messages.Backlog) {
	for _, b := range shards {
		switch {
		case b == nil:
		case len(shards) == 1:
			return b
		case sum == nil:
			sum = proto.CloneOf(b)
		default:
			add(sum, b)
		}
	}
	return sum
}

func add(sum, b *messages.Backlog) {
	if b.Runnable > 0 {
		work := float64(sum.MeanRunTime)*float64(sum.Runnable) + float64(b.MeanRunTime)*float64(b.Runnable)
		sum.MeanRunTime = int64(work / float64(sum.Runnable+b.Runnable))
	}
	sum.Running, sum.Shared = sum.Running+b.Running, sum.Shared+b.Shared
	sum.Runnable, sum.RunnableAlone = sum.Runnable+b.Runnable, sum.RunnableAlone+b.RunnableAlone
	sum.OldestRunning, sum.OldestRunnable = max(sum.OldestRunning, b.OldestRunning), max(sum.OldestRunnable, b.OldestRunnable)
	sum.SlotsExhausted, sum.NoNode = sum.SlotsExhausted || b.SlotsExhausted, sum.NoNode || b.NoNode
	for _, queue := range b.Queues {
		if i := slices.IndexFunc(sum.Queues, func(other *messages.Backlog) bool { return other.Name == queue.Name }); i >= 0 {
			add(sum.Queues[i], queue)
		} else {
			sum.Queues = append(sum.Queues, proto.CloneOf(queue))
		}
	}
}

// shardKey identifies the backlog of one shard.
type shardKey struct {
	processor string
	partition messages.GroupID
}

// gather sets a processor's backlog from those of its open shards. It is silent if any of them is.
func (p *state) gather(backlogs map[shardKey]*messages.Backlog, responses map[messages.GroupID][]*messages.Backlog) {
	for _, partition := range shard.Open(p.GetProcessor()) {
		_, responded := responses[partition]
		p.shards, p.silent = append(p.shards, backlogs[shardKey{p.Id, partition}]), p.silent || !responded
	}
	p.backlog = Sum(p.shards)
}

// evenClaim returns the slots that a processor must claim of its quotas while its shards cannot lend slots. Each
// gets an equal part, so the busiest shard decides. It reads the peaks from before, and adds them to after.
func (p *state) evenClaim(before, after map[string]peaks, paused bool, now time.Duration) int32 {
	busiest := *p
	busiest.backlog = Sum(slices.Repeat([]*messages.Backlog{slices.MaxFunc(p.shards, func(a, b *messages.Backlog) int {
		return int(Wanted(a) - Wanted(b))
	})}, len(p.shards)))
	key := p.Id + " in each shard"
	after[key] = busiest.measure(before[key], paused, now)
	return max(busiest.wanted, p.wanted)
}

// fillsShard reports whether calls wait in a shard that runs its whole part of a limit.
func (p *state) fillsShard(limit int32) bool {
	for i, b := range p.shards {
		if b.GetRunnable() > 0 && b.GetRunning() >= int64(shard.Share(limit, i, len(p.shards))) {
			return true
		}
	}
	return false
}
