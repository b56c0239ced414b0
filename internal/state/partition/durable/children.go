package durable

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/requests"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// send carries out a request of the turn that is being committed, and returns what the journal
// stores of it. A rejected request gets its outcome immediately.
func send(ctx *apply.Context, k *socket.Socket, rec *call.Record, h *journal.Head, r *messages.Request) *messages.Request {
	stored := &messages.Request{Kind: r.Kind, Number: r.Number, Target: call.Cut(r.Target, maxText), Digest: r.Digest, Ordinal: r.Ordinal,
		Line: call.Cut(r.Line, maxText), Awaited: r.Awaited, Of: r.Of, Name: call.Cut(r.Name, maxText)}
	if r.Kind == messages.RequestKind_REQUEST_CANCEL {
		if child, open := h.Child(ctx.Tx, r.Of); open {
			ctx.Cancels = true
			ctx.Later(func() { calls.CancelID(ctx, child.ID, "the parent cancelled the call", false) })
		}
		return stored
	}
	if r.Kind.Answers() {
		sendAnswer(ctx, rec, h, r, stored)
		return stored
	}
	if calls.Publishes(ctx, r) {
		publish(ctx, rec, h, r, stored)
		return stored
	}
	r, closure := asCall(ctx, k, rec, h, r)
	if f := rejection(ctx, rec, r); f != nil {
		h.AddInput(ctx.Tx, &messages.TurnInput{Time: ctx.Now, Request: r.Number, State: messages.CallState_FAILED, Error: f})
		noteRefused(ctx, h, r.Number)
		if !r.Awaited { // the dead letter waits for the end of the round
			rec.Note(ctx.Now, call.Rejected, stored.Target+": "+f.Message)
		}
		return stored
	}
	id := idempotency.UnusedID(ctx, rec.ID(), messages.ChildID(rec.ID(), h.ChildSeed(), r.Digest, r.Ordinal, requests.Partition(ctx, r)))
	step := &messages.Step{Request: r.Number, Round: h.Number, Hops: rec.Hops, Commit: childCommit(ctx, k, h, r),
		Supervised: ctx.Partition.Level >= messages.LevelChildren, Closure: closure}
	if r.Kind == messages.RequestKind_REQUEST_WORKFLOW && h.Pin != "" && ctx.Partition.Level >= messages.LevelChildren {
		step.Inherited = &messages.InheritedCode{Processor: k.Config.Processor, Commit: h.Pin}
	}
	if r.Awaited {
		step.Holds = calls.HeldKeys(ctx, rec)
	}
	requests.Send(ctx, rec, r, id, step)
	h.AddChild(ctx.Tx, journal.Child{Request: r.Number, Turn: h.Turns + 1, ID: id})
	stored.Call = id.Bytes()
	return stored
}

// publish sends a turn's message to its topic. The request has no outcome, so a rejection is a dead letter.
func publish(ctx *apply.Context, rec *call.Record, h *journal.Head, r, stored *messages.Request) {
	if f := rejection(ctx, rec, r); f != nil {
		buryRefused(ctx, rec.Call, describeRefusal(stored, f))
		rec.Note(ctx.Now, call.Rejected, stored.Target+": "+f.Message)
		return
	}
	id := messages.ChildID(rec.ID(), h.ChildSeed(), r.Digest, r.Ordinal, messages.GroupID(r.Partition))
	requests.Send(ctx, rec, r, idempotency.UnusedID(ctx, rec.ID(), id), nil)
}

// rejection returns why a request for a call or workflow cannot be sent, or nil.
func rejection(ctx *apply.Context, parent *call.Record, r *messages.Request) *messages.Failure {
	if r.Rejected != nil {
		return call.Bound(r.Rejected)
	}
	if problem := requests.Check(ctx, r); problem != "" {
		return &messages.Failure{Type: messages.FailureBadResult, Message: problem}
	}
	return tags.CheckRequest(parent.Call, r)
}

// awaitChildren records which children a suspended call waits for, and ends the deadlocks that this
// causes. The caller writes the head.
func awaitChildren(ctx *apply.Context, rec *call.Record, h *journal.Head, requests []*messages.JournalRef) {
	if ctx.Partition.Level < messages.LevelChildren {
		return
	}
	h.AwaitedChildren = nil
	for _, r := range requests[:min(len(requests), messages.MaxWaits)] {
		h.AwaitedChildren = append(h.AwaitedChildren, r.Number)
	}
	if len(requests) > 0 && (rec.Permit || rec.Supervised()) { // otherwise no other call waits for this one
		calls.EndDeadlocks(ctx, rec.ID())
	}
}

// stopChildren cancels the open children of a call that was forced to end, from a request on. A
// timer continues with those that do not fit in the command, whose limit all parents share. It
// returns the number of children.
func stopChildren(ctx *apply.Context, seq uint64, from uint32) int {
	h, limit := journal.MustLoad(ctx.Tx, seq), ctx.MaxWork()-ctx.Stopped
	open := h.Children(ctx.Tx, from, limit+1)
	if h.Stopping = len(open) > limit; h.Stopping {
		next := timer.Seq(uint64(open[limit].Request))
		open = open[:limit]
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.StopChildren, Target: timer.Seq(seq), Value: []byte(next)})
	}
	h.Save(ctx.Tx)
	ctx.Stopped += len(open)
	for _, child := range open {
		calls.CancelID(ctx, child.ID, "the parent was cancelled with force", true)
	}
	return len(open)
}

// ChildEnded records the outcome of a child, and wakes its parent. The result is copied, so that
// retention can drop the child.
func (Journals) ChildEnded(ctx *apply.Context, m *messages.EndedStep) {
	h, ok := headOf(ctx, messages.CallIDFrom(m.Parent))
	if !ok || h.Number != m.Step.Round || isOfEarlierRun(ctx, h, m) {
		if isRefused(ctx, m) {
			buryRefused(ctx, senderOf(ctx, m.Parent), m.Error.Message)
		} else if failed(m.State) {
			orphan(ctx, messages.CallIDFrom(m.Call))
		}
		return
	}
	child, open := h.Child(ctx.Tx, m.Step.Request)
	if !open || h.Rewind.Count > 0 && child.ID != messages.CallIDFrom(m.Call) { // a rewind reuses request numbers
		return
	}
	var parent *call.Record          // a second load would have to decode it
	if m.Metrics != nil && !h.Over { // a child that outlives its parent adds nothing to the parent's time
		parent = calls.Load(ctx, h.Seq)
		apply.RecordChild(ctx, parent.Call, m.State, m.Metrics)
	}
	values.AddNames(ctx, messages.References(m.Result))
	h.AddInput(ctx.Tx, &messages.TurnInput{Time: ctx.Now, Request: child.Request, State: m.State, Value: m.Result, Error: m.Error, Commit: m.Commit})
	refused := isRefused(ctx, m)
	h.EndChild(ctx.Tx, child, failed(m.State) && !refused && !h.Over)
	if refused && !h.Over {
		h.PutRefused(ctx.Tx, child.Request)
	}
	h.Save(ctx.Tx)
	switch {
	case h.Over && refused:
		buryUnseen(ctx, senderOf(ctx, m.Parent), h, map[uint32]*messages.Failure{child.Request: m.Error})
	case h.Over && failed(m.State):
		orphan(ctx, child.ID)
	case h.RewindWaits():
		childStopped(ctx, h, child)
	case h.Over || h.Next.Time != 0: // the commit of a planned turn wakes the call
	case parent != nil:
		wakeRecord(ctx, parent)
	default:
		wake(ctx, h.Seq)
	}
}

// isOfEarlierRun reports whether a child is known to belong to an earlier call with its parent's ID.
func isOfEarlierRun(ctx *apply.Context, h *journal.Head, m *messages.EndedStep) bool {
	id := messages.CallIDFrom(m.Call)
	if !idempotency.Reusable(ctx, messages.CallIDFrom(m.Parent)) {
		return false
	}
	if child, open := h.Child(ctx.Tx, m.Step.Request); open && (child.ID == id || h.Rewind.Count == 0) {
		return child.ID != id
	}
	place, stored := call.Find(ctx.Tx, id)
	return stored && place.Seq < h.Seq
}

func headOf(ctx *apply.Context, id messages.CallID) (*journal.Head, bool) {
	place, ok := call.Find(ctx.Tx, id)
	if !ok {
		return nil, false
	}
	return journal.Load(ctx.Tx, place.Seq)
}

func failed(state messages.CallState) bool {
	return state == messages.CallState_FAILED || state == messages.CallState_EXPIRED
}

// orphanUnseen creates dead letters for the failures that a round never saw: those that the runner
// lists, and those that no turn has received.
func orphanUnseen(ctx *apply.Context, rec *call.Record, h *journal.Head, listed []*messages.JournalRef) {
	refusals := map[uint32]*messages.Failure{}
	unseen := func(request uint32) {
		if f, ok := h.Refusal(ctx.Tx, request); ok {
			refusals[request] = f
		}
		if id, ok := h.TakeFailed(ctx.Tx, request); ok {
			orphan(ctx, id)
		}
	}
	for _, ref := range listed {
		unseen(ref.Number)
	}
	for _, request := range h.PendingFailures(ctx.Tx) {
		unseen(request)
	}
	buryUnseen(ctx, rec.Call, h, refusals)
}

func orphan(ctx *apply.Context, id messages.CallID) {
	m := &messages.Orphan{Call: id.Bytes()}
	switch {
	case id.IsZero() || plant.On(plant.OrphanNotDead):
	case id.Partition() == ctx.Group:
		Orphan(ctx, m)
	default:
		values.Mail(ctx, id.Partition(), m)
	}
}

// Orphan creates a dead letter for a failed child. It does nothing if retention has dropped the child,
// for a draft, or for a step, which cannot run without its parent.
func Orphan(ctx *apply.Context, m *messages.Orphan) *messages.Reply {
	if place, ok := call.Find(ctx.Tx, messages.CallIDFrom(m.Call)); ok {
		rec := call.At(ctx.Tx, place)
		if rec.Relayed() {
			orphan(ctx, messages.CallIDFrom(rec.Leader))
			return &messages.Reply{}
		}
		letter := dead.Letter{At: rec.Finished, Kind: dead.Call, Seq: rec.Seq}
		if failed(rec.State) && rec.Step.GetRequest() != 0 && !rec.Kind.IsStep() && len(rec.Asked) == 0 && !ctx.IsDraft(rec.Call) && !dead.Has(ctx.Tx, letter) {
			retention.PutLetter(ctx, letter)
		}
	}
	return &messages.Reply{}
}
