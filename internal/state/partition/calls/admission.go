package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/overload"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/stable"
)

// This file admits the calls that need a record from the start: delayed, keyed and durable calls.

// enqueueRecorded is Enqueue for such a call. A keyed call that starts immediately is coalesced with
// its neighbours, like a plain call.
func enqueueRecorded(ctx *apply.Context, k *socket.Socket, id messages.CallID, e *messages.Enqueue, size uint64) (*messages.Reply, *messages.Error) {
	delayed := dueAt(ctx, e.Delay, startDate(ctx, e)) != 0
	ids, refusal := checkKeys(ctx, k, delayed, e.Arguments)
	if refusal != nil {
		return nil, refusal
	}
	p, rules := ctx.Processor(k.Config.Processor), k.Config.Keys
	direct := !delayed && overload.TakesAtOnce(ctx, k, p) && (k.Class != 0 || !keyed.Merges(rules) && rules.GetBatch() == 0) && staysPut(ctx, k, ids)
	var key *keyed.Key
	if direct && len(ids) > 0 && k.Config.Kind != messages.FunctionKind_FUNCTION_READONLY_METHOD {
		key = keyed.Load(ctx.Tx, ids[0])
		reason, _ := key.Blocked(rules)
		direct = reason == "" && key.Waiting == 0 && key.Chain.Stage == keyed.ChainClosed
	}
	if !direct && !delayed {
		if refusal := overload.MailboxFull(ctx, k, 1, size); refusal != nil {
			return nil, refusal
		}
	}

	var rec *call.Record
	coalesced := direct && !k.Config.Kind.Durable() && ctx.Coalesce(k, id, e, size, true)
	if coalesced {
		rec = ctx.Coalesced.BeginLatest()
	} else {
		ctx.FlushCoalesced()
		rec = Accept(ctx, k, id, e, size)
	}
	if len(ids) > 0 {
		rec.Scope, rec.MailboxKey = ids[0].Scope, ids[0].Name
	}
	if !direct {
		admitOrRelay(ctx, k, rec, e.Arguments)
		return apply.Enqueued(id, rec.State, false), nil
	}
	classify(ctx, k, rec)
	if key != nil {
		joinChain(ctx, p, k, key, rec) // an idle actor accepts any call
		grantPermit(ctx, key, rec)
	}
	lease(ctx, p, k, rec, e.Arguments)
	if !coalesced {
		rec.Expires = expiry(ctx, k) // in case the call is requeued before it starts
		ctx.Recent.Calls.Put(ctx.Tx, rec)
	}
	return apply.Enqueued(id, rec.State, false), nil
}

// checkKeys returns the keys of a client's calls, or an error if one is bad or has too many waiting
// calls. It returns no keys if the socket has none, or if they depend on more than the arguments.
func checkKeys(ctx *apply.Context, k *socket.Socket, delayed bool, calls ...*messages.Arguments) ([]keyed.ID, *messages.Error) {
	rules := k.Config.Keys
	if !hasKeys(k) || isKeyedByRunTags(ctx, k) || rules.GetCache() > 0 && (delayed || ctx.Processor(k.Config.Processor).Config.GetCanary() != nil) {
		return nil, nil
	}
	ids := make([]keyed.ID, len(calls))
	for i, args := range calls {
		id, problem := readKey(ctx, k, args, "")
		if problem != "" {
			return nil, messages.Errorf(messages.Invalid, apply.OpRun, k.String(), "%s: %s", messages.FailureBadKey, problem)
		}
		ids[i] = id
	}
	limit := uint64(max(0, maxWaiting(k)))
	if limit == 0 || delayed {
		return ids, nil
	}
	added := map[keyed.ID]uint64{}
	for _, id := range ids {
		if added[id]++; added[id] > limit {
			return nil, messages.Errorf(messages.Invalid, apply.OpRun, k.String(), "the batch has too many calls for one key: max_waiting allows only %d waiting calls with key %q", limit, id.Name).
				WithHint(overload.SeveralBatches)
		}
	}
	for _, id := range ids {
		if waiting := keyed.Load(ctx.Tx, id).Waiting + countHeld(ctx, k, id.Name, limit); waiting+added[id] > limit {
			refusal := messages.Errorf(messages.Exhausted, apply.OpRun, k.String(), "no room for more calls: key %q has %d waiting calls (max_waiting is %d)", id.Name, waiting, limit)
			if refusal.ActorFull = id.IsActor(); refusal.ActorFull {
				refusal.Reason = stable.Sprintf("actor %q is full: it has %d waiting calls (max_waiting is %d)", id.Name, waiting, limit)
			}
			refusal.RetryAfter = apply.FullRetry
			return nil, refusal.WithHint(overload.MailboxFullHint)
		}
	}
	return ids, nil
}

// maxWaiting returns how many waiting calls a key or actor can have before a socket rejects more, or 0.
func maxWaiting(k *socket.Socket) int64 {
	switch {
	case k.Class != 0 && k.Config.Kind != messages.FunctionKind_FUNCTION_READONLY_METHOD:
		return k.Config.MaxWaiting
	case k.Class != 0 || keyed.Merges(k.Config.Keys):
		return 0
	}
	return k.Config.Keys.GetMaxWaiting()
}

// classify fixes how a new call runs.
func classify(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	rec.Kind = k.Config.Kind
	rec.SharedLimit = LimitName(k, rec)
	startDeadline(ctx, k, rec)
	if rec.Journaled() {
		ctx.Journals.Accepted(ctx, k, rec)
	}
}

// admit counts a new call as queued and routes it. args is nil if the caller does not have them.
func admit(ctx *apply.Context, k *socket.Socket, rec *call.Record, args *messages.Arguments) {
	rec.State = messages.CallState_QUEUED
	classify(ctx, k, rec)
	stateindex.Wait(ctx.Tx, k.Number, rec.Seq)
	ctx.Enter(k, rec.State, rec.Size)
	route(ctx, k, rec, args)
	ctx.Settle(k)
}

// admitOrRelay admits a new call, unless it belongs in another shard.
func admitOrRelay(ctx *apply.Context, k *socket.Socket, rec *call.Record, args *messages.Arguments) {
	if to := partitionFor(ctx, k, rec); to != ctx.Group {
		relay(ctx, k, rec, to)
		return
	}
	admit(ctx, k, rec, args)
}

// route delays a queued call or lets it arrive, and writes its record.
func route(ctx *apply.Context, k *socket.Socket, rec *call.Record, args *messages.Arguments) {
	switch {
	case rec.NotBefore > ctx.Now:
		if k.Config.Keys.GetCache() == 0 { // a cache key depends on the code that serves when the call is due
			assignKey(ctx, k, rec, args) // Due reports a failure
		}
		delay(ctx, k, rec)
	case assignKey(ctx, k, rec, args) != nil:
		// A timer fails the call. Failing it here could recurse without limit through ERROR plugs.
		rec.NotBefore = ctx.Now
		delay(ctx, k, rec)
	default:
		arrive(ctx, k, rec)
	}
}

// arrive applies the rules of a due call's key, and writes its record.
func arrive(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if k.Config.Route != nil && hasKeys(k) && ctx.Moves.Hold(ctx, k, rec) {
		return
	}
	if rec.Keyed() && rec.Supervised() {
		EndDeadlocks(ctx, rec.ID())
	}
	if !isMerged(ctx, k, rec) {
		enterMailbox(ctx, k, rec)
	}
}

// isMerged calls merge if the rules of a call's key need that.
func isMerged(ctx *apply.Context, k *socket.Socket, rec *call.Record) bool {
	if k.Config.Keys.GetCache() > 0 && !shard.IsCacheKey(rec.MailboxKey) && ctx.Partition.Level >= messages.Level080 {
		return false // its key is from the setting per, so the key's other calls can have other arguments
	}
	return rec.Keyed() && rec.Scope == k.Number && keyed.Merges(k.Config.Keys) && merge(ctx, k, rec)
}

// enterMailbox queues a call, starts its time to live and writes its record.
func enterMailbox(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	enterMailboxUntil(ctx, k, rec, expiry(ctx, k))
}

// enterMailboxUntil is like enterMailbox for a call whose time to live has already started.
func enterMailboxUntil(ctx *apply.Context, k *socket.Socket, rec *call.Record, expires int64) {
	rec.Expires = expires
	queue(ctx, k, rec)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	if rec.Expires != 0 {
		ctx.SetTimer(expireTimer(rec))
	}
}

// admitBlock creates a record for each call of a new block, and admits the call.
func admitBlock(ctx *apply.Context, k *socket.Socket, last uint64, e *messages.EnqueueBatch, ids []keyed.ID) {
	block := ctx.Recent.Calls.Block(ctx.Tx, last)
	for i := range e.Arguments {
		rec, args := block.Call(ctx.Tx, block.Range().First+uint64(i))
		rec.NotBefore = dueAt(ctx, e.Delay, logTimeAt(ctx, e.NotBefore))
		if len(ids) > 0 {
			rec.Scope, rec.MailboxKey = ids[i].Scope, ids[i].Name
		}
		admitOrRelay(ctx, k, rec, args)
	}
}
