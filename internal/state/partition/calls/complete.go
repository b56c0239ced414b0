package calls

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/canaries"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// Commands lists the commands that enqueue batches and complete calls.
var Commands = []apply.Command{apply.On(EnqueueBatch), apply.On(Complete), apply.On(CompleteBatch),
	apply.On(AppendItems), apply.On(ConfigureKey), apply.On(SetState), apply.On(BlockParent), apply.Always(FindCycle),
	apply.On(RewriteActors), apply.On(Resolve)}

// Complete ends an attempt. It has an effect only while the slot holds the lease for that attempt,
// so a late or duplicate result changes nothing.
func Complete(ctx *apply.Context, c *messages.Complete) (*messages.Reply, *messages.Error) {
	reply, refusal := complete(ctx, c)
	ctx.Recent.Calls.Flush(ctx.Tx)
	return reply, refusal
}

// complete is like Complete, but can leave a record postponed. See LeaseClaimed.
func complete(ctx *apply.Context, c *messages.Complete) (*messages.Reply, *messages.Error) {
	id := messages.CallIDFrom(c.Call)
	last := messages.Outcome_BAD_RESULT
	if ctx.Partition.Level >= messages.LevelDurable {
		last = messages.Outcome_TURN_CANCELLED
	}
	if c.Outcome <= messages.Outcome_OUTCOME_UNSPECIFIED || c.Outcome > last {
		return nil, messages.Errorf(messages.Invalid, "complete", id.String(), "unknown outcome %d", c.Outcome)
	}
	l, ok := ctx.Slot(slot.Name{Session: c.Session, Slot: c.Slot})
	if !ok {
		return stale(ctx, id), nil
	}
	i := l.Find(id, c.Attempt)
	if i < 0 {
		return stale(ctx, id), nil
	}
	lease := l.Leases[i]
	if keepsLease(ctx, lease, c) {
		kept := &messages.Completed{State: messages.CallState_RUNNING, Restart: true}
		return ctx.Unchanged(&messages.Reply{Result: &messages.Reply_Completed{Completed: kept}}), nil
	}
	refs := slices.Concat(resultReferences(c), actordata.StoredBlobs(ctx, c.Changes.GetState()), actordata.StoredBlobs(ctx, c.Changes.GetItems()...))
	if refusal := values.CheckPresent(ctx, "complete", id.String, refs); refusal != nil {
		return nil, refusal
	}
	if c.Outcome == messages.Outcome_CRASH && l.IsWide() { // its other calls are not affected
		l.Remove(i)
		ctx.UpdateCredit(l)
		endCrashed(ctx, lease, c)
		return apply.Completed(lease.Aborting, Load(ctx, lease.Seq)), nil
	}
	if c.Outcome == messages.Outcome_CRASH {
		crash(ctx, l, i, c)
		return apply.Completed(lease.Aborting, Load(ctx, lease.Seq)), nil
	}
	l.Remove(i)
	ctx.UpdateCredit(l)
	keepAborted(ctx, lease, c)
	setAbortedTags(ctx, lease, c.SetTags)
	correctCost(ctx, lease, c)
	if plant.On(plant.FencedAttemptCommits) && lease.Aborting && len(c.Changes.GetState()) > 0 {
		commitChanges(ctx, Load(ctx, lease.Seq), &messages.Changes{State: c.Changes.State})
	}
	rec := EndLease(ctx, lease, func(k *socket.Socket, rec *call.Record) { outcome(ctx, k, rec, c) })
	reply := apply.Completed(lease.Aborting, rec)
	if rec.Kind.IsStep() && ctx.Partition.Level >= messages.LevelTurnClaims {
		leased := ctx.Journals.SettleOffer(ctx, l, rec, c)
		reply.GetCompleted().ClaimRefused = c.Claim != 0 && !leased
	}
	return reply, nil
}

// resultReferences returns the large values and blobs in a function's output.
func resultReferences(c *messages.Complete) []messages.Reference {
	refs := messages.References(c.Result, c.Output, c.Artifacts)
	for _, r := range c.Routed {
		refs = append(refs, messages.References(r.Value)...)
	}
	for _, m := range c.Members {
		refs = append(refs, messages.References(m.GetResult())...)
	}
	if c.Changes != nil {
		refs = append(refs, c.Changes.ContinueAsNew.References()...)
		for _, r := range c.Changes.Requests {
			refs = append(refs, r.Arguments.References()...)
		}
		for _, r := range c.Changes.Replies {
			refs = append(refs, messages.References(r.Value)...)
		}
		refs = append(refs, journal.QuestionValues(c.Changes.Awaits)...)
	}
	return refs
}

// CompleteBatch ends attempts in order. Freed credits are dispatched after all of them have ended.
func CompleteBatch(ctx *apply.Context, b *messages.CompleteBatch) (*messages.Reply, *messages.Error) {
	if n := len(b.Completes); n == 0 || n > messages.MaxCompletes {
		return nil, messages.Errorf(messages.Invalid, "complete", "", "internal error: a batch must have 1 to %d attempts, not %d", messages.MaxCompletes, n)
	}
	b.Whole()
	all, same := &messages.Replies{Replies: make([]*messages.Reply, 0, len(b.Completes))}, true
	ctx.Effects = make([]proto.Message, 0, 2*len(b.Completes)) // one end and one start per attempt
	for _, c := range b.Completes {
		if !replacesPostponed(ctx, c) {
			ctx.Recent.Calls.Flush(ctx.Tx)
		}
		ctx.Same = false
		reply, refusal := complete(ctx, c)
		if refusal != nil {
			reply = ctx.Unchanged(messages.Refused(refusal).Reply)
		}
		same = same && ctx.Same
		all.Replies = append(all.Replies, reply)
	}
	ctx.Recent.Calls.Flush(ctx.Tx)
	ctx.Same = same
	return &messages.Reply{Result: &messages.Reply_Replies{Replies: all}}, nil
}

// stale replies to an attempt that is not leased with the state of its call.
func stale(ctx *apply.Context, id messages.CallID) *messages.Reply {
	rec := &call.Record{Call: new(messages.Call)}
	if place, ok := call.Find(ctx.Tx, id); ok {
		rec = call.At(ctx.Tx, place)
	}
	return ctx.Unchanged(apply.Completed(true, rec))
}

// outcome applies the outcome of an attempt whose worker survived.
func outcome(ctx *apply.Context, k *socket.Socket, rec *call.Record, c *messages.Complete) {
	if rec.Kind.IsBatch() {
		batchOutcome(ctx, k, rec, c)
		return
	}
	noteRestarts(ctx, rec, c)
	if tryOtherNode(ctx, k, rec, c) {
		return
	}
	if c.Outcome == messages.Outcome_RELEASED {
		releasedByHome(ctx, rec, c.Outdated)
		if wasInterrupted(rec) {
			requeueInterrupted(ctx, k, rec)
		} else if c.Started != 0 {
			requeue(ctx, k, rec, call.Released, c.GetFailure().GetMessage())
		} else {
			release(ctx, k, rec, c.GetFailure().GetMessage())
		}
		return
	}
	if rec.After != "" && !mayCommit(ctx, rec, c.Changes) {
		requeue(ctx, k, rec, call.Released, "the call ran ahead, and must run again on the actor's committed state")
		return
	}
	rec.After = ""
	recordLoadTime(ctx, rec, c.Changes.GetLoadTime())
	recordReader(ctx, rec, c)
	canaries.CountDuration(ctx, k, rec)
	keepProgress(ctx, rec, c.Progress)
	rec.Shareable = c.Shareable && ctx.IsLiveRead(rec.Call)
	refundUnreported(ctx, k, rec, c)
	warnOfIgnoredCost(ctx, k, rec, c)
	if rec.Kind.Durable() {
		ctx.Journals.Completed(ctx, k, rec, c)
		return
	}
	if rec.Kind.IsStep() && c.Outcome == messages.Outcome_STALLED {
		ctx.Journals.StallStep(ctx, k, rec, c.Failure.GetMessage())
		return
	}
	SetTags(ctx, rec, c.SetTags)
	if plant.On(plant.NotifyOnFailure) && c.Outcome == messages.Outcome_EXCEPTION && len(ActorState(ctx.Tx, rec)) > 0 {
		commitChanges(ctx, rec, &messages.Changes{Notifications: c.Changes.GetNotifications()})
	}
	if plant.On(plant.SubmitOnFailure) && c.Outcome == messages.Outcome_EXCEPTION {
		sendRequests(ctx, rec, c.Changes.GetRequests())
	}
	if plant.On(plant.PublishOnFailure) && c.Outcome == messages.Outcome_EXCEPTION {
		sendRequests(ctx, rec, slices.DeleteFunc(slices.Clone(c.Changes.GetRequests()), func(r *messages.Request) bool { return !Publishes(ctx, r) }))
	}
	keepLog(ctx, rec, c.Log)
	keepArtifacts(ctx, rec, c.Artifacts)
	if c.Outcome != messages.Outcome_EXCEPTION && StallsOnMisfit(ctx, k, rec, c) { // an exception stalls after its retries
		stallOnMisfit(ctx, k, rec, c)
		return
	}
	if took, known := ran(c); known {
		rec.Started = max(rec.Started, ctx.Now-took.Microseconds()) // the call may have been queued at its slot
	}
	if IsSnooze(ctx, c) {
		snooze(ctx, k, rec, c)
		return
	}
	first := canaries.IsFirstAttempt(rec)
	switch c.Outcome {
	case messages.Outcome_OK:
		Finish(ctx, k, rec, c)
	case messages.Outcome_BAD_RESULT, messages.Outcome_SUSPENDED, messages.Outcome_STALLED, messages.Outcome_TURN_CANCELLED:
		actordata.KeepSeenEntries(ctx, rec, c.SeenEntries)
		Fail(ctx, k, rec, FailureOf(ctx, c, "bad_result"))
	case messages.Outcome_TIMEOUT:
		retryOrFail(ctx, k, rec, c, FailureOf(ctx, c, "timeout"))
	default:
		retryOrFail(ctx, k, rec, c, FailureOf(ctx, c, "exception"))
	}
	if first {
		canaries.CountForCanary(ctx, k, rec, c.Outcome != messages.Outcome_OK || rec.State == messages.CallState_FAILED)
	}
}

// noteRestarts adds an attempt's restarts to the call's history. They all get the time of the last one,
// if that is known. The caller writes the record.
func noteRestarts(ctx *apply.Context, rec *call.Record, c *messages.Complete) {
	if len(c.Restarts) == 0 || ctx.Partition.Level < messages.LevelRestartNotes {
		return
	}
	took, _ := ran(c)
	at := max(rec.Lastupdated, ctx.Now-took.Microseconds())
	for _, why := range c.Restarts[:min(len(c.Restarts), messages.MaxEvents)] {
		rec.Note(at, call.Restarted, why)
	}
}

// keepAborted stores the log and artifacts of a cancelled call. The call has already ended, but is
// not dropped while its slot holds it.
func keepAborted(ctx *apply.Context, lease slot.Lease, c *messages.Complete) {
	if lease.Aborting && len(c.Log)+len(c.Artifacts) > 0 {
		rec := Load(ctx, lease.Seq)
		keepLog(ctx, rec, c.Log)
		keepArtifacts(ctx, rec, c.Artifacts)
		ctx.Recent.Calls.Put(ctx.Tx, rec)
	}
}

// keepProgress stores an attempt's last progress report. A turn without one keeps the report of an
// earlier turn. The caller writes the record.
func keepProgress(ctx *apply.Context, rec *call.Record, p *messages.Progress) {
	if p == nil && rec.Kind.Durable() || ctx.Partition.Level < messages.LevelProgress || p.DetailsSize() > messages.MaxProgress {
		return
	}
	rec.Progress = p
}

// keepArtifacts replaces the artifacts of the previous attempt. It discards invalid ones. The caller
// writes the record.
func keepArtifacts(ctx *apply.Context, rec *call.Record, artifacts []byte) {
	if len(artifacts) == 0 && !rec.HasArtifacts || ctx.Partition.Level < messages.LevelBlobs {
		return
	}
	if plugs.Unfit(ctx.Partition.Level, "", artifacts) != "" {
		artifacts = nil
	}
	values.AddNames(ctx, messages.References(artifacts))
	values.DropNames(ctx, messages.References(call.Artifacts(ctx.Tx, rec)))
	call.PutArtifacts(ctx.Tx, rec, artifacts)
}

func keepLog(ctx *apply.Context, rec *call.Record, log []byte) {
	call.PutLog(ctx.Tx, rec, log[:min(len(log), messages.MaxLog)])
}

// FailureOf returns the failure of an outcome, with the given type as the default.
func FailureOf(ctx *apply.Context, c *messages.Complete, kind string) *messages.Failure {
	f := call.Bound(c.Failure)
	if args := c.Failure.GetArgs(); ctx.Partition.Level >= messages.LevelStepOrigins && len(args) <= messages.MaxErrorArgs {
		f.Args = args
	}
	if ctx.Partition.Level >= messages.LevelErrorDetails && c.Failure.DetailsSize() <= messages.MaxErrorDetails {
		f.Attributes, f.Cause, f.Members = c.Failure.GetAttributes(), c.Failure.GetCause(), c.Failure.GetMembers()
	}
	if f.Type == "" {
		f.Type = kind
	}
	return f
}

// Finish finishes a call, or fails it if the result is invalid.
func Finish(ctx *apply.Context, k *socket.Socket, rec *call.Record, c *messages.Complete) {
	if len(c.Workflow) > 0 && (rec.Kind.Method() || rec.Kind.Durable() || rec.Kind.IsStep()) {
		Fail(ctx, k, rec, apply.BadResult("a method or durable function cannot return a workflow; submit it instead"))
		return
	}
	if len(c.Workflow) > 0 {
		answer(ctx, k, rec, c)
		return
	}
	if reason := plugs.Unfit(ctx.Partition.Level, "the result", c.Result); reason != "" {
		Fail(ctx, k, rec, &messages.Failure{Type: "bad_result", Message: reason})
		return
	}
	routed := plugs.Routes(c.Routed)
	reason := routed.Unfit(ctx.Partition.Level)
	if reason == "" && len(c.Output) > 0 {
		reason = plugs.Unfit(ctx.Partition.Level, storedtext.Output.At(ctx.Partition.Level), c.Output)
	}
	unknown := routed.Unknown(k.Config.Plugs)
	if reason == "" && len(unknown) > 0 && ctx.Partition.Level >= messages.Level080 {
		reason = plugs.DescribeUnknown(k.Config.Name, unknown)
	}
	if reason != "" {
		Fail(ctx, k, rec, &messages.Failure{Type: "bad_result", Message: reason})
		return
	}
	if c.Changes != nil && rec.Kind.Method() {
		if f := checkChanges(ctx, rec, c.Changes); f != nil {
			Fail(ctx, k, rec, f)
			return
		}
		commitChanges(ctx, rec, c.Changes)
	}
	if len(unknown) > 0 {
		keepLog(ctx, rec, plugs.NoteUnknown(c.Log, k.Config.Name, unknown))
	}
	rec.Note(ctx.Now, call.Postrun, howLong(c))
	Terminate(ctx, k, rec, messages.CallState_FINISHED, plugs.Ending{Result: c.Result, Output: c.Output, Routed: routed})
}

func howLong(c *messages.Complete) string {
	if took, known := ran(c); known {
		return "ran " + took.String()
	}
	return ""
}

// ran formats an attempt's duration, if the worker reported it. The worker's clock may differ from
// the log's.
func ran(c *messages.Complete) (took time.Duration, known bool) {
	if c.Started <= 0 || c.Ended < c.Started {
		return 0, false
	}
	return time.Duration(min(c.Ended-c.Started, apply.MaxDelay.Microseconds())) * time.Microsecond, true
}

// Fail fails a call that will not be retried.
func Fail(ctx *apply.Context, k *socket.Socket, rec *call.Record, f *messages.Failure) {
	rec.Note(ctx.Now, call.Postrun, f.Type)
	rec.Error = f
	Terminate(ctx, k, rec, messages.CallState_FAILED, plugs.Ending{})
}

// retryOrFail counts a failed attempt and retries the call if its policy allows.
func retryOrFail(ctx *apply.Context, k *socket.Socket, rec *call.Record, c *messages.Complete, f *messages.Failure) {
	retryUnlessFinal(ctx, k, rec, c, f, isFinal(ctx, k, rec, f))
}

func retryUnlessFinal(ctx *apply.Context, k *socket.Socket, rec *call.Record, c *messages.Complete, f *messages.Failure, final bool) {
	rec.Tries++
	retries, first := policy(ctx, k, rec)
	exhausted := int64(rec.Tries) > retries
	if exhausted && !final && stallsAfterRetries(ctx, k, rec) {
		Stall(ctx, k, rec, f)
		return
	}
	if exhausted || final {
		actordata.KeepSeenEntries(ctx, rec, c.SeenEntries)
		Fail(ctx, k, rec, f)
		return
	}
	keepLastError(ctx, rec, f)
	ctx.RecordRetry(k, rec.Call)
	trackFailure(ctx, k, rec)
	delay := Backoff(first, rec.Tries, c.Jitter)
	if after := c.GetFailure().GetRetryAfter(); after > 0 && ctx.Partition.Level >= messages.LevelRetryAfter {
		if delay = apply.Micros(after); ctx.Partition.Level < messages.LevelDurable {
			delay = min(delay, messages.MaxRetryDelay.Microseconds())
		}
	}
	if delay == 0 {
		delay = paceRetry(ctx, rec)
	}
	note := fmt.Sprintf("in %s: %s: %s", time.Duration(delay*1000), f.Type, f.Message)
	if delay == 0 {
		requeuePaced(ctx, k, rec, call.Retried, note)
		return
	}
	rec.Note(ctx.Now, call.Retried, note)
	retryAfter(ctx, k, rec, delay)
}

// retryAfter queues a running call again after a delay in microseconds.
func retryAfter(ctx *apply.Context, k *socket.Socket, rec *call.Record, delay int64) {
	if rec.RunAhead {
		breakChain(ctx, rec)
	}
	ctx.Leave(k, rec.State, rec.Size)
	rec.State, rec.RetryAt, rec.Expires = messages.CallState_QUEUED, ctx.Now+delay, 0
	rec.Session, rec.Slot, rec.Started = "", "", 0
	stateindex.Wait(ctx.Tx, k.Number, rec.Seq)
	ctx.Enter(k, rec.State, rec.Size)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	ctx.SetTimer(retryTimer(rec))
}

func retryTimer(rec *call.Record) timer.Timer {
	return timer.Timer{At: rec.RetryAt, Kind: timer.Retry, Target: timer.Seq(rec.Seq)}
}

// policy returns a call's retry limit and initial delay in milliseconds. The call's settings take
// precedence, then the socket's, then the processor's.
func policy(ctx *apply.Context, k *socket.Socket, rec *call.Record) (retries, delay int64) {
	return Policy(ctx.Processor(k.Config.Processor).Config, k, rec)
}

// Policy is policy for a reader, which has the processor's configuration.
func Policy(p *messages.ConfigureProcessor, k *socket.Socket, rec *call.Record) (retries, delay int64) {
	retries, delay = int64(p.GetRetries()), p.GetRetrydelay()
	if k.Config.Retries != nil {
		retries = int64(*k.Config.Retries)
	}
	if k.Config.Retrydelay != nil {
		delay = *k.Config.Retrydelay
	}
	if of := rec.Overrides(); of != nil {
		if of.Retries != nil {
			retries = int64(*of.Retries)
		}
		if of.Retrydelay != nil {
			delay = *of.Retrydelay
		}
	}
	return retries, delay
}

// isFinal reports whether an error must not be retried.
func isFinal(ctx *apply.Context, k *socket.Socket, rec *call.Record, f *messages.Failure) bool {
	return f.Matches(slices.Concat(rec.Overrides().GetNoRetry(), k.Config.NoRetry, ctx.Processor(k.Config.Processor).Config.GetNoRetry()))
}

// Backoff returns the delay in microseconds after the given number of tries. The delay doubles each
// time up to a limit, and jitter is added in thousandths.
func Backoff(first int64, tries, jitter uint32) int64 {
	delay := min(apply.Micros(first), messages.MaxRetryDelay.Microseconds())
	for i := uint32(1); i < tries && delay < messages.MaxRetryDelay.Microseconds(); i++ {
		delay = min(2*delay, messages.MaxRetryDelay.Microseconds())
		if delay == 0 {
			break
		}
	}
	return delay + delay*int64(min(jitter, 999))/1000
}

// crash handles the death of a slot's worker. The named call was running, so it is charged with the
// crash unless it was being aborted. The slot's other calls never started and are requeued
// unchanged. They can precede the named call if their start messages were lost. The slot accepts no
// calls until its next grant.
func crash(ctx *apply.Context, l *slot.Slot, running int, c *messages.Complete) {
	leases := l.Leases
	l.Leases, l.Window = nil, 0
	if !plant.On(plant.SlotLeaked) {
		ctx.UpdateCredit(l)
	}
	for i, lease := range leases {
		if i != running {
			ReturnLease(ctx, lease, false, storedtext.OtherCallCrashed.At(ctx.Partition.Level))
			continue
		}
		endCrashed(ctx, lease, c)
	}
}

// endCrashed ends the lease of the call that has crashed its worker.
func endCrashed(ctx *apply.Context, lease slot.Lease, c *messages.Complete) {
	keepAborted(ctx, lease, c)
	EndLease(ctx, lease, func(k *socket.Socket, rec *call.Record) {
		noteRestarts(ctx, rec, c)
		keepLog(ctx, rec, c.Log)
		keepProgress(ctx, rec, nil)
		keepArtifacts(ctx, rec, c.Artifacts)
		chargeCrash(ctx, k, rec, c.GetFailure().GetMessage())
	})
}
