package calls

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/batches"
	"github.com/elasticcode/flow/internal/state/partition/canaries"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// This file starts and ends the batches that package batches describes.

// batchesByRunTags reports whether each shard and each set of run tags fills its own batches. Otherwise, without
// per, all calls share one key, and takeMembers compares their tags.
func batchesByRunTags(k *socket.Socket) bool {
	return k.Config.Keys.OnlyGroupsBatches() && k.Config.Route.GetKey() == nil
}

// leaseOrBatch is like lease, but starts a batch if the call's function takes one. It returns the call that
// has the lease, and the caller writes that record.
func leaseOrBatch(ctx *apply.Context, p *processor.Processor, k *socket.Socket, rec *call.Record, args *messages.Arguments) (*messages.Start, *call.Record) {
	if !k.Config.Kind.IsBatchMember() || !isBatchable(ctx, p, k, rec, args) {
		return lease(ctx, p, k, rec, args), rec
	}
	members := takeMembers(ctx, p, k, batches.Member{Record: rec, Args: args})
	own, all := batches.Socket(ctx, k), batches.Arguments(k.Config.Keys, members)
	batch := newBatch(ctx, p, k, members, all)
	if rec.Permit {
		key := keyed.Load(ctx.Tx, keyed.Of(rec.Call))
		key.Release(rec.Seq)
		key.Grant(batch.Seq)
		settleKey(ctx, key)
		batch.Scope, batch.MailboxKey, batch.Permit, rec.Permit = rec.Scope, rec.MailboxKey, true, false
	}
	batch.Charge, rec.Charge = rec.Charge, nil
	start := lease(ctx, p, own, batch, all)
	for _, m := range members {
		startMember(ctx, p, k, m.Record, batch)
	}
	k.Leased++ // so that the socket outlasts the lease
	ctx.Leased += len(members) - 1
	ctx.Settle(k)
	return start, batch
}

// isBatchable reports whether a call can start in a batch. It cannot if its code lacks the
// setting, or if its slot must check its arguments against changed types.
func isBatchable(ctx *apply.Context, p *processor.Processor, k *socket.Socket, rec *call.Record, args *messages.Arguments) bool {
	if rec.Resumes() || !batches.IsOneValue(args) || len(p.Config.GetPeriods()) > 0 && len(changesSince(ctx.Tx, p, k.Config.Function, rec)) > 0 {
		return false
	}
	if l := limitOf(ctx, k, rec); l != nil && l.IsAway() { // home has granted the place to this call
		return false
	}
	// A deployment configures the socket first, so even the serving code may lack the setting.
	return k.KindAt(ctx.Tx, cmp.Or(pinnedCommit(ctx, p, k, rec), p.Config.GetCommit())).IsBatchMember()
}

// pinnedCommit returns the code that a call must run, or "" for the serving code.
func pinnedCommit(ctx *apply.Context, p *processor.Processor, k *socket.Socket, rec *call.Record) string {
	if commit := cmp.Or(rec.Step.GetCommit(), codeOf(ctx.Tx, p, k, rec).GetCommit()); commit != p.Config.GetCommit() {
		return commit
	}
	return ""
}

// batchTerms are what the members of a batch must agree on.
type batchTerms struct {
	commit, limitKey string
	size             int
	timeLimit        int64
	isRetry          bool // a first attempt must not fail because of a call that has already failed
}

func termsOf(ctx *apply.Context, p *processor.Processor, k *socket.Socket, rec *call.Record) batchTerms {
	retries, _ := Policy(p.Config, k, rec)
	terms := batchTerms{commit: pinnedCommit(ctx, p, k, rec), size: batches.SizeLimit(k.Config.Keys, rec, retries), timeLimit: timeLimit(p, k, rec), isRetry: rec.BatchLimit != 0}
	if l := limitOf(ctx, k, rec); l != nil {
		terms.limitKey = limitKeyOf(ctx, l, rec)
	}
	return terms
}

// takeMembers returns the members of a batch, given the first. It removes the others from their key's queue.
// They can pass a limited number of calls that do not fit, unless the key keeps its calls in order.
func takeMembers(ctx *apply.Context, p *processor.Processor, k *socket.Socket, first batches.Member) []batches.Member {
	members := []batches.Member{first}
	if !first.Keyed() { // it was queued before the socket got the setting, or its key has left
		return members
	}
	rules, key, terms := k.Config.Keys, keyed.Load(ctx.Tx, keyed.Of(first.Call)), termsOf(ctx, p, k, first.Record)
	size, passable := first.Size, int(rules.Batch)
	if key.Limit(rules) == 1 {
		passable = 0
	}
	// The stored key is not enough, because a call keeps it when per changes.
	var group, problem string
	if rules.Per != "" {
		group, problem = keyAt(ctx, rules, first.Args)
	}
	isInGroup := func(rec *call.Record, args *messages.Arguments) bool {
		if rules.Per == "" {
			return tags.SameRunTags(rec.Call, first.Call)
		}
		own, ownProblem := keyAt(ctx, rules, args)
		return own == group && cmp.Or(problem, ownProblem) == ""
	}
	for e := range key.Entries(ctx.Tx) {
		if len(members) >= terms.size || size >= messages.FullBatchBytes || passable < 0 {
			break
		}
		rec := Load(ctx, e.Seq)
		args := ctx.Recent.Calls.Arguments(ctx.Tx, rec)
		if size+rec.Size > messages.MaxValue/2 || termsOf(ctx, p, k, rec) != terms || !isInGroup(rec, args) || !isBatchable(ctx, p, k, rec, args) {
			passable--
			continue
		}
		members, size = append(members, batches.Member{Record: rec, Args: args}), size+rec.Size
	}
	for _, m := range members[1:] {
		leaveKey(ctx, key, EntryOf(k, m.Record))
		stateindex.Leave(ctx.Tx, k.Number, m.Seq)
		ctx.Leave(k, messages.CallState_QUEUED, m.Size)
	}
	batches.Recount(ctx, rules, key)
	settleKey(ctx, key)
	return members
}

// newBatch creates the record of a batch. It has the settings and counts of its first member.
func newBatch(ctx *apply.Context, p *processor.Processor, k *socket.Socket, members []batches.Member, args *messages.Arguments) *call.Record {
	first := members[0].Record
	retries, _ := Policy(p.Config, k, first)
	e := &messages.Enqueue{Arguments: args, Priority: first.Priority, Policy: &messages.StepPolicy{Retries: new(uint32(retries)), Timelimit: new(timeLimit(p, k, first))}}
	e.Tags, e.RunTags = batches.SharedTags(members)
	id := messages.DeriveCallID(first.ID().String(), "batch", uint64(first.Attempt), ctx.Group)
	for idempotency.Known(ctx, id) { // the member's key was forgotten and used again
		id = messages.DeriveCallID(id.String(), "batch", 0, ctx.Group)
	}
	batch := Accept(ctx, batches.Socket(ctx, k), id, e, call.Size(args))
	batch.Name, batch.Kind = messages.BatchSocket(k.Config.Name), messages.FunctionKind_FUNCTION_BATCH
	batch.Attempt, batch.Tries, batch.Crashes, batch.Lost, batch.Snoozes = first.Attempt, first.Tries, first.Crashes, first.Lost, first.Snoozes
	batch.UnpreparedOn = slices.Clone(first.UnpreparedOn)
	var code *messages.Code
	if pinnedCommit(ctx, p, k, first) != "" {
		code = cmp.Or(PinnedCode(ctx, k.ID, first.Step), codeOf(ctx.Tx, p, k, first))
	}
	batches.Enlist(batch, members, code)
	return batch
}

// startMember begins a member's attempt in a batch that has its lease, and writes the member's record.
func startMember(ctx *apply.Context, p *processor.Processor, k *socket.Socket, rec, batch *call.Record) {
	unexpire(ctx, rec)
	if !rec.Kind.IsBatchMember() {
		matchKind(ctx, p, k, rec, "")
	}
	if rec.Attempt == 0 {
		ctx.RecordStart(k, rec.Call)
	}
	rec.Attempt++
	rec.State, rec.Batch, rec.BatchSeq = messages.CallState_RUNNING, batch.Id, batch.Seq
	rec.Session, rec.Slot, rec.Node, rec.Commit, rec.Started = batch.Session, batch.Slot, batch.Node, batch.Commit, ctx.Now
	rec.Note(ctx.Now, call.Prerun, "")
	p.Pinned = max(p.Pinned, rec.Step.GetPinned())
	ctx.Enter(k, rec.State, rec.Size)
	if p.Config.GetCanary() != nil {
		canaries.CountStart(ctx, k, rec)
	}
	ctx.Recent.Calls.Put(ctx.Tx, rec)
}

// leaveBatch withdraws a running member, whose result will be ignored. The batch stops with its last member.
func leaveBatch(ctx *apply.Context, rec *call.Record) {
	rec.Aborting = true
	batch := Load(ctx, rec.BatchSeq)
	if batch.LeasedBatch.Open--; batch.LeasedBatch.Open > 0 {
		ctx.Recent.Calls.Put(ctx.Tx, batch)
		return
	}
	abortAttempt(ctx, batch)
	endCancelled(ctx, ctx.MustSocket(batch.Socket), batch, "all its members were stopped")
}

// cancelBatch cancels the members of a running batch, and therefore the batch.
func cancelBatch(ctx *apply.Context, batch *call.Record, reason string) *call.Record {
	for _, seq := range batches.Members(batch) {
		Stop(ctx, call.Place{Seq: seq}, reason)
	}
	return call.At(ctx.Tx, call.Place{Seq: batch.Seq})
}

// dissolve detaches the members from a batch whose lease has ended. It calls end for each that is still
// running, with its position in the batch. The caller ends the batch, or writes its record.
func dissolve(ctx *apply.Context, own *socket.Socket, batch *call.Record, end func(k *socket.Socket, rec *call.Record, i int)) {
	k, cancelled := batches.FunctionSocket(ctx, own), 0
	unlease(ctx, k)
	for i, seq := range batches.Members(batch) {
		rec := Load(ctx, seq)
		if rec.BatchSeq = 0; rec.State == messages.CallState_RUNNING {
			end(k, rec, i-cancelled)
			continue
		}
		if plant.On(plant.CancelledMemberShifts) {
			cancelled++
		}
		ctx.Recent.Calls.Put(ctx.Tx, rec)
		if reportsWhenStopped(rec) {
			ctx.Later(func() { ctx.StepEnded(rec, nil) })
		}
	}
	ctx.Settle(k)

	// The members can be dropped before the batch, and an erasure would then miss the copies of their values.
	if batch.Large {
		values.DropNames(ctx, call.Arguments(ctx.Tx, batch).References())
	}
	call.DropArguments(ctx.Tx, batch.Seq)
	ctx.Leave(own, batch.State, batch.Size)
	batch.Size, batch.Large, batch.LeasedBatch, batch.UnpreparedOn = 0, false, nil, nil
	ctx.Enter(own, batch.State, batch.Size)
}

// batchAborted dissolves a cancelled batch whose worker has stopped.
func batchAborted(ctx *apply.Context, own *socket.Socket, batch *call.Record) {
	dissolve(ctx, own, batch, func(_ *socket.Socket, rec *call.Record, _ int) {
		apply.Fail("batch %s was cancelled, but its member %s is running", batch.ID(), rec.ID())
	})
	ctx.Recent.Calls.Put(ctx.Tx, batch)
}

// batchOutcome is outcome for a batch.
func batchOutcome(ctx *apply.Context, own *socket.Socket, batch *call.Record, c *messages.Complete) {
	noteRestarts(ctx, batch, c)
	if c.Outcome == messages.Outcome_RELEASED {
		releaseBatch(ctx, own, batch, &messages.Complete{Outcome: c.Outcome, Started: c.Started, Unprepared: c.Unprepared}, c.GetFailure().GetMessage())
		return
	}
	keepProgress(ctx, batch, c.Progress)
	refundUnreported(ctx, own, batch, c)
	warnOfIgnoredCost(ctx, own, batch, c)
	SetTags(ctx, batch, c.SetTags)
	keepLog(ctx, batch, c.Log)
	keepArtifacts(ctx, batch, c.Artifacts)
	switch size := len(batch.Parents); {
	case c.Outcome != messages.Outcome_OK:
		failBatch(ctx, own, batch, c)
	case len(c.Members) != size:
		f := apply.BadResult("the function must return one result for each of its %d values, but returned %d", size, len(c.Members))
		failBatch(ctx, own, batch, &messages.Complete{Outcome: messages.Outcome_BAD_RESULT, Failure: f, Jitter: c.Jitter, Started: c.Started, Ended: c.Ended})
	default:
		finishBatch(ctx, own, batch, c)
	}
}

// finishBatch gives each member the result or the error that the function has returned for it.
func finishBatch(ctx *apply.Context, own *socket.Socket, batch *call.Record, c *messages.Complete) {
	dissolve(ctx, own, batch, func(k *socket.Socket, rec *call.Record, i int) {
		m := c.Members[i]
		end := &messages.Complete{Outcome: m.GetOutcome(), Result: m.GetResult(), Failure: m.GetFailure(), Snooze: pauseFor(ctx, own, batch, m.GetSnooze()), Jitter: c.Jitter, Started: c.Started, Ended: c.Ended}
		if end.Outcome != messages.Outcome_OK && end.Outcome != messages.Outcome_EXCEPTION {
			end.Outcome = messages.Outcome_BAD_RESULT
		}
		if end.Outcome != messages.Outcome_OK {
			keepOrder(ctx, k, rec)
			if !IsSnooze(ctx, end) {
				batches.Halve(rec, batch)
			}
		}
		outcome(ctx, k, rec, end)
	})
	batch.Note(ctx.Now, call.Postrun, howLong(c))
	Terminate(ctx, own, batch, messages.CallState_FINISHED, plugs.Ending{Result: []byte("null")})
}

// failBatch fails the attempt of each member. An error that is not retried may be caused by another member,
// so it is final only for a member that ran alone.
func failBatch(ctx *apply.Context, own *socket.Socket, batch *call.Record, c *messages.Complete) {
	f := FailureOf(ctx, c, defaultFailure(c.Outcome))
	end := &messages.Complete{Outcome: c.Outcome, Failure: batches.MemberFailure(batch, f), Snooze: pauseFor(ctx, own, batch, c.Snooze),
		Unprepared: c.Unprepared, Jitter: c.Jitter, Started: c.Started, Ended: c.Ended}
	end.Failure.RetryAfter = c.GetFailure().GetRetryAfter()
	dissolve(ctx, own, batch, func(k *socket.Socket, rec *call.Record, _ int) {
		if keepOrder(ctx, k, rec); IsSnooze(ctx, end) || end.Unprepared {
			outcome(ctx, k, rec, end)
			return
		}
		if batches.Halve(rec, batch); len(batch.Parents) == 1 {
			outcome(ctx, k, rec, end)
			return
		}
		if canaries.IsFirstAttempt(rec) {
			canaries.CountForCanary(ctx, k, rec, true)
		}
		rec.UnpreparedOn = nil
		retryUnlessFinal(ctx, k, rec, end, batches.MemberFailure(batch, f), false)
	})
	Fail(ctx, own, batch, f)
}

func defaultFailure(o messages.Outcome) string {
	switch o {
	case messages.Outcome_EXCEPTION:
		return "exception"
	case messages.Outcome_TIMEOUT:
		return "timeout"
	}
	return messages.FailureBadResult
}

// pauseFor applies the pause that a snooze asks for, because only the batch has a place in the shared limit.
// It returns the snooze for a member.
func pauseFor(ctx *apply.Context, own *socket.Socket, batch *call.Record, s *messages.Snooze) *messages.Snooze {
	if s.GetPause() == "" || snoozeProblem(s) != "" {
		return s
	}
	if warning := limits.Pause(ctx, own, batch, s.Pause, max(apply.Micros(s.After), messages.MinSnooze.Microseconds())); warning != "" {
		batch.Note(ctx.Now, call.Snoozed, warning)
	}
	return &messages.Snooze{After: s.After}
}

// keepOrder blocks later batches of a member's key until the member is queued again or ends, if that key runs
// one batch at a time. The caller writes the record.
func keepOrder(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if !rec.Keyed() || hasKeyLeft(ctx, k, rec) {
		return
	}
	if key := keyed.Load(ctx.Tx, keyed.Of(rec.Call)); key.Limit(k.Config.Keys) == 1 {
		key.Grant(rec.Seq)
		rec.Permit = true
		settleKey(ctx, key)
	}
}

// leaveEarlierBatch prepares a member for its key's queue. A call that has started cannot follow its key to
// another shard, so it then runs alone.
func leaveEarlierBatch(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	isLeftBehind := len(rec.Batch) > 0 && rec.Keyed() && hasKeyLeft(ctx, k, rec)
	if rec.Permit { // see keepOrder
		releasePermit(ctx, rec, nil)
	}
	if isLeftBehind {
		rec.Scope, rec.MailboxKey, rec.KeyedByRunTags = 0, "", false
	}
}

// hasKeyLeft reports whether a call's key has moved to another shard, or is past the point at which a call can keep it here.
func hasKeyLeft(ctx *apply.Context, k *socket.Socket, rec *call.Record) bool {
	c := ClassRoute(ctx, k)
	if c == nil {
		return false
	}
	key, t := keyed.Load(ctx.Tx, keyed.Of(rec.Call)), c.Transit(ctx.Tx, rec.MailboxKey)
	return key.Left != 0 || t.Frozen || c.Owner(key.Name) != ctx.Group && t.Leaves == 0 && key.Idle()
}

// releaseBatch queues the members of a batch again without charging them. end has no data of the batch.
func releaseBatch(ctx *apply.Context, own *socket.Socket, batch *call.Record, end *messages.Complete, note string) {
	end.Failure = &messages.Failure{Message: "batch " + batch.ID().String() + " was released"}
	interrupted := wasInterrupted(batch)
	dissolve(ctx, own, batch, func(k *socket.Socket, rec *call.Record, _ int) {
		if keepOrder(ctx, k, rec); interrupted {
			rec.Note(ctx.Now, call.Interrupted, "its batch was interrupted")
		}
		outcome(ctx, k, rec, end)
	})
	batch.Note(ctx.Now, call.Released, note)
	endCancelled(ctx, own, batch, "its members were queued again")
}

// abandonBatch fails a batch whose worker or node has died. If it has one member, charge is called for it.
// Otherwise the cause is unknown, so the members run again in smaller batches without being charged.
func abandonBatch(ctx *apply.Context, own *socket.Socket, batch *call.Record, f *messages.Failure, charge func(k *socket.Socket, rec *call.Record, reason string)) {
	reason := batches.MemberFailure(batch, f).Message
	dissolve(ctx, own, batch, func(k *socket.Socket, rec *call.Record, _ int) {
		keepOrder(ctx, k, rec)
		if batches.Halve(rec, batch); len(batch.Parents) == 1 {
			charge(k, rec, reason)
			return
		}
		ctx.RecordRetry(k, rec.Call)
		requeue(ctx, k, rec, call.Retried, f.Type+": "+reason)
	})
	Fail(ctx, own, batch, call.Bound(f))
}
