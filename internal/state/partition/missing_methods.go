package partition

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/ready"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// addMissingMethod adds why the calls of a socket cannot continue, if the current code lacks its method.
func addMissingMethod(view kv.View, state *socket.Socket, a *messages.SocketActivity) {
	if state.Counts.Queued == state.Delayed {
		return
	}
	k, ok := socket.Load(view, socket.ID(view, state.Number), nil)
	if !ok || !k.Config.Kind.Method() {
		return
	}
	p := processor.Load(view, k.Config.Processor, nil)
	absent := p.IsAbsent(k.Config.Function)
	a.MethodMissing = absent && a.Stalled > 0
	if !k.Config.Kind.Durable() || !p.Lacks(k.Config.Function) {
		return
	}
	if absent && k.Woken.Calls > 0 { // a new round needs no particular version
		a.StrandedCall = call.At(view, call.Place{Seq: k.Woken.First(view, ready.Woken(k.Number))}).Id
	}
	for _, q := range p.VersionQueues {
		if !p.HasNode(q.Version) && messages.OwnerSocket(socket.ID(view, q.Socket)) == k.ID {
			rec := call.At(view, call.Place{Seq: q.First(view, q.Name())})
			if a.StrandedCall, a.StrandedVersion = rec.Id, q.Version; rec.Kind.IsStep() {
				a.StrandedCall = rec.Parent
			}
		}
	}
}

// stalledBlocker returns the stalled call that holds a key or is first in its queue, or nil.
func stalledBlocker(view kv.View, key *keyed.Key) *call.Record {
	if journal.StalledCount(view, 0) == 0 {
		return nil
	}
	seqs := slices.Clone(key.Holders)
	if key.Waiting > 0 {
		seqs = append(seqs, key.Next.Seq)
	}
	for _, seq := range seqs {
		if rec := call.At(view, call.Place{Seq: seq}); rec.Stalled != "" {
			return rec
		}
	}
	return nil
}
