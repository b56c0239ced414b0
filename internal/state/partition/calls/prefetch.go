package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/ready"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// This file names the keys that calls of methods will read. Replicas can differ in what they prefetch,
// so nothing here may change the state or load a socket.

// lookahead is how many queued calls are prefetched together. A new call that waits behind more than
// that gets its state prefetched when it nears the front.
const lookahead = 32

// Prefetch names the keys that new calls of a socket will read, if the socket is a method.
func Prefetch(ctx *apply.Context, socketID string, calls ...*messages.Arguments) {
	k, loaded := ctx.Sockets.Peek(socketID)
	if !loaded || k.Class == 0 || ctx.Prefetcher == nil {
		return
	}
	for i, args := range calls {
		value := argument(args, actorRules.Per, actorRules.Position)
		if len(value) == 0 || len(value) > messages.MaxMailboxKey+len(`""`) {
			continue
		}
		if name, ok := keyText(value); ok {
			id := keyed.ID{Scope: k.Class, Name: name}
			if keyed.Prefetch(ctx.Prefetcher, id); k.Ready.Calls+uint64(i) < lookahead {
				actor.Prefetch(ctx.Prefetcher, id, k.Config.Expire > 0)
			}
		}
	}
}

// prefetchQueued names the keys of the next calls in a method's ready queue, once for each lookahead calls.
func prefetchQueued(ctx *apply.Context, k *socket.Socket) {
	if k.Class == 0 || ctx.Prefetcher == nil {
		return
	}
	seqs := k.Ready.NextBatch(ctx.Tx, ready.Keyed(k.Number), lookahead)
	for _, seq := range seqs {
		call.Prefetch(ctx.Prefetcher, seq)
	}
	for _, seq := range seqs {
		if rec, ok := ctx.Recent.Calls.Peek(ctx.Tx, seq); ok {
			call.PrefetchArguments(ctx.Prefetcher, rec)
			keyed.Prefetch(ctx.Prefetcher, keyed.Of(rec.Call))
			actor.Prefetch(ctx.Prefetcher, keyed.Of(rec.Call), k.Config.Expire > 0)
		}
	}
}
