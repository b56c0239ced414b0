package calls

import (
	"cmp"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/actorindex"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/batches"
	"github.com/elasticcode/flow/internal/state/partition/canaries"
	"github.com/elasticcode/flow/internal/state/partition/ratelimits"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/item"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/messages"
)

// lease gives a call, which is not in the mailbox any more, to the processor's
// least loaded slot: its next attempt begins. The caller writes its record.
func lease(ctx *apply.Context, p *processor.Processor, k *socket.Socket, rec *call.Record, args *messages.Arguments) *messages.Start {
	if rec.TurnOffered && !plant.On(plant.ReservedNumberReused) {
		rec.Attempt++ // a worker may have run a turn with the reserved number
	}
	rec.TurnOffered = false
	if rec.MethodMissing { // SweepMethod has not reached it yet
		methodReturned(ctx, k, rec)
	}
	return leaseTo(ctx, p, k, rec, args, nil)
}

// leaseTo leases a call to the slot that has claimed it. If claimant is nil, it chooses a slot.
func leaseTo(ctx *apply.Context, p *processor.Processor, k *socket.Socket, rec *call.Record, args *messages.Arguments, claimant *slot.Slot) *messages.Start {
	unexpire(ctx, rec)
	resumes, former := rec.Resumes(), codeOf(ctx.Tx, p, k, rec)
	version, pinned := VersionOf(ctx.Tx, p, k, rec), cmp.Or(rec.Step.GetCommit(), former.GetCommit())
	if served := cmp.Or(version, p.Config.GetCommit()); !messages.CanPrepare(served, pinned) {
		pinned, former = served, nil
	} else if !messages.CanPrepare(served, former.GetCommit()) {
		former = nil
	}
	if !resumes {
		matchKind(ctx, p, k, rec, pinned)
	}
	if rec.Kind.IsBatchMember() { // this attempt runs alone; see isBatchable
		rec.Kind = messages.FunctionKind_FUNCTION_PLAIN
	}
	rec.Batch = nil
	function := batches.FunctionSocket(ctx, k) // k, unless the call is a batch
	tags.HideIfCached(ctx.Partition.Level, k, rec.Call)
	state, alone := stateOf(ctx.Tx, rec), k.Config.Alone
	p.Credits.Restrict(p.Route(k.Config))
	affinity := cmp.Or(rec.Affinity, state.Affinity)
	// Durable functions do not read blobs. Later attempts take turns, so that one faulty node cannot
	// use up a call's retries.
	if rec.Large && affinity == 0 && rec.Attempt == 0 && !rec.Kind.Durable() {
		affinity = localSlot(ctx.Tx, p, args, alone)
	}
	cached := rec // the call whose coroutine a worker may have
	stays := resumes || rec.After != ""
	if rec.Kind.IsStep() {
		if parent, h, ok := PeekParent(ctx, rec); ok && rec.Attempt == 0 {
			cached, affinity = parent, parent.Affinity
			if stays = staysWithParent(ctx, h); !stays {
				affinity = stepSlot(ctx.Tx, p, parent, alone)
			}
		}
	}
	var l *slot.Slot
	wait := homeWait(ctx.Tx, rec)
	if claimant != nil {
		l, former = claimant, nil
	} else if version != "" {
		l = slotOfVersion(ctx, p, version, affinity, alone)
	} else if len(rec.UnpreparedOn) > 0 {
		l = untriedSlot(ctx, p, rec, alone)
	} else if wait > 0 && former == nil {
		l = homeOf(ctx, p, rec, state, alone)
	}
	if l == nil {
		l = chooseSlot(ctx, p, affinity, stays, alone)
	}
	p.Credits.Restrict(nil)
	warm := cached.Affinity == uint32(l.Index)+1 && cached.Node == l.Node
	if rec.Kind.Durable() || rec.Kind.Method() {
		rec.Affinity = uint32(l.Index) + 1
	}
	rec.State = messages.CallState_RUNNING
	if rec.Attempt == 0 {
		ctx.RecordStart(k, rec.Call)
	}
	if rec.Attempt == 0 || !plant.On(plant.ReusedAttempt) {
		rec.Attempt++
	}
	rec.Session, rec.Slot, rec.Node, rec.Commit, rec.Started = l.Session, l.Name.Slot, l.Node, l.Commit, ctx.Now
	if former != nil {
		rec.Commit = former.Commit
	}
	p.Pinned = max(p.Pinned, rec.GetStep().GetPinned())
	if !resumes {
		rec.Note(ctx.Now, call.Prerun, "")
	}
	ctx.Enter(k, rec.State, rec.Size)

	ctx.Partition.Order++
	lease := slot.Lease{Call: rec.ID(), Seq: rec.Seq, Attempt: rec.Attempt, Order: ctx.Partition.Order}
	l.Leases = append(l.Leases, lease)
	ctx.UpdateCredit(l)
	k.Leased++
	if k.Config.Ordered && k.Holder.Seq == 0 && !rec.Keyed() && !rec.Kind.Durable() && !plant.On(plant.OrderedTwo) {
		k.Holder = socket.Holder{Seq: rec.Seq}
	}
	if !resumes {
		function.Holder.Ready = false
		ratelimits.UseRateLimits(ctx, p, function)
	}
	ctx.Settle(k)
	ctx.Leased++
	start := startEffect(ctx.Group, k, p, l, lease, rec, former, args)
	addStored(ctx.Tx, start, rec, state)
	actordata.LeaseMaps(ctx, start, rec)
	ratelimits.AddSpacings(ctx.Tx, start, p, function, rec)
	start.HomeWait, start.Claimed = wait, claimant != nil
	if claimant == nil { // SettleOffer has prepared a claimed turn
		if rec.Journaled() {
			ctx.Journals.Leased(ctx, p, rec, start, warm)
		}
		AddChanges(ctx.Tx, start, p, rec)
	}
	if p.Config.GetCanary() != nil {
		canaries.CountStart(ctx, k, rec)
	}
	ctx.Effects = append(ctx.Effects, start)
	return start
}

// stateOf returns the state of the actor that a call is a method of.
func stateOf(view kv.View, rec *call.Record) actor.State {
	if !rec.Kind.Method() || rec.After != "" {
		return actor.State{}
	}
	if rec.IsReader() {
		if snapshot, ok := actor.LoadSnapshot(view, rec.Seq); ok {
			return snapshot
		}
	}
	return actor.Load(view, keyed.Of(rec.Call))
}

// ActorState returns the state that an attempt of a call receives, or nil if it is not a method's.
func ActorState(view kv.View, rec *call.Record) []byte { return stateOf(view, rec).JSON }

// addStored adds what earlier attempts have committed to a start.
func addStored(view kv.View, start *messages.Start, rec *call.Record, state actor.State) {
	addState(start, rec, state)
	if rec.Kind.Method() && !rec.Kind.Durable() {
		if class, ok := actor.LoadClass(view, rec.Scope); ok {
			start.Visits = class.ShownVisits(view, rec.MailboxKey)
		}
	}
	if start.Function == messages.IndexFunction {
		actorindex.AddLoadRequest(view, start)
	}
	if rec.Appended {
		start.Checkpoint = item.Checkpoint(view, rec.Seq)
	}
}

// AddActor adds the actor of a call to a start, if the call is a method.
func AddActor(view kv.View, start *messages.Start, rec *call.Record) {
	addState(start, rec, stateOf(view, rec))
}

func addState(start *messages.Start, rec *call.Record, state actor.State) {
	if rec.Kind.Method() {
		start.ActorId, start.State, start.StateTag = rec.MailboxKey, state.JSON, state.Tag
		start.Subject = messages.SubjectOf(rec.Tags)
		if messages.HasBlobs(state.JSON) {
			start.StateId = actor.StateID(rec.ID().Partition(), keyed.Of(rec.Call)).Bytes()
		}
	}
}

// chooseSlot takes a credit. A call that resumes stays on its slot even if another is idle, because
// the other would have to replay it.
func chooseSlot(ctx *apply.Context, p *processor.Processor, affinity uint32, resumes, alone bool) *slot.Slot {
	var index uint16
	var ok bool
	if resumes {
		index, ok = p.Credits.TakeOwn(affinity, alone)
	} else {
		index, ok = p.Credits.TakeNear(affinity, alone)
	}
	if l, there := ctx.Slots.Among(func(l *slot.Slot) bool { return l.Processor == p.ID && l.Index == index }); there {
		return l
	}
	name, known := slot.Named(ctx.Tx, p.ID, index)
	if ok && known {
		if l, there := ctx.Slot(name); there {
			return l
		}
	}
	apply.Fail("processor %s has a free credit without a slot", p.ID)
	return nil
}

// codeOf gives the code that a call runs, if it is not today's: a workflow goes on with what served when
// it was sent, and a canary takes its share of the runs.
func codeOf(view kv.View, p *processor.Processor, k *socket.Socket, rec *call.Record) *messages.Code {
	if plant.On(plant.TodaysCode) {
		return nil
	}
	if rec.Kind.IsBatch() {
		return rec.LeasedBatch.GetCode()
	}
	if rec.SameCommit != "" {
		return p.CodeOf(view, rec.SameCommit)
	}
	if version, _ := processor.VersionAt(view, p.ID, rec.GetStep().GetPinned()); version != nil {
		return cmp.Or(canaries.CanaryCode(version.Canary, k, rec), version.Code)
	}
	return canaries.CanaryCode(p.Config.GetCanary(), k, rec)
}

// StartAgain is what the slot was asked to do that holds a call.
func StartAgain(view kv.View, k *socket.Socket, p *processor.Processor, l *slot.Slot, lease slot.Lease, rec *call.Record) *messages.Start {
	former := codeOf(view, p, k, rec)
	if former.GetCommit() != rec.Commit {
		former = nil // its processor's code has been replaced since
	}
	start := startEffect(rec.ID().Partition(), k, p, l, lease, rec, former, call.Arguments(view, rec))
	addStored(view, start, rec, stateOf(view, rec))
	if rec.Kind.Method() {
		actordata.AddMaps(view, apply.LoadPartition(view).Level, start, rec)
	}
	if rec.Kind.IsBatch() {
		k, _ = socket.Load(view, messages.BatchedSocket(k.ID), nil)
	}
	ratelimits.AddSpacings(view, start, p, k, rec)
	addStoredLimitSpacings(view, start, rec)
	start.HomeWait = homeWait(view, rec)
	return start
}

// timeLimit returns the time limit of a call's attempts, in milliseconds.
func timeLimit(p *processor.Processor, k *socket.Socket, rec *call.Record) int64 {
	limit := p.Config.GetTimelimit()
	if k.Config.Timelimit != nil {
		limit = *k.Config.Timelimit
	}
	if of := rec.Overrides(); of != nil && of.Timelimit != nil {
		limit = *of.Timelimit
	}
	return limit
}

// startEffect is what the slot is asked to do.
func startEffect(group messages.GroupID, k *socket.Socket, p *processor.Processor, l *slot.Slot, lease slot.Lease, rec *call.Record, former *messages.Code, args *messages.Arguments) *messages.Start {
	limit := timeLimit(p, k, rec)
	retries, _ := Policy(p.Config, k, rec)
	ordinary, inherited := tags.Visible(k, rec.Call)
	return &messages.Start{
		Session: l.Session, Slot: l.Name.Slot, Call: rec.Id, Attempt: lease.Attempt,
		Socket: k.ID, SocketName: k.Config.Name, Processor: p.ID, Function: k.Config.Function, Commit: rec.Commit,
		Arguments: args, Timelimit: limit, Tracking: rec.Tracking, Trace: messages.Follows(rec.Trace), BuiltinEcho: p.Config.GetBuiltinEcho(),
		Group: uint32(group), Order: lease.Order, Again: again(rec), Code: former, Kind: rec.Kind, Tags: ordinary, RunTags: inherited,
		Tries: rec.Tries, Crashes: rec.Crashes, Lost: rec.Lost, Snoozes: rec.Snoozes, MaxRetries: uint32(retries), RunAhead: rec.RunAhead, After: rec.After,
		Canary: former != nil && former.Commit == p.Config.GetCanary().GetCode().GetCommit(),
	}
}

// again says what came of the attempt before the one that was leased last.
func again(rec *call.Record) messages.Again {
	switch {
	case rec.Attempt == 1 || rec.Kind.Durable() || rec.SnoozedIn(rec.Attempt-1): // a further turn is not a repetition
		return messages.Again_AGAIN_NOT
	case rec.Events[len(rec.Events)-2].Name == call.Released:
		return messages.Again_AGAIN_RELEASED
	}
	return messages.Again_AGAIN_REPEATED
}

// unlease says that a slot has let go of a call.
func unlease(ctx *apply.Context, k *socket.Socket) {
	if k.Leased == 0 {
		apply.Fail("socket %s has no lease to release", k.ID)
	}
	k.Leased--
}

// unexpire takes away the timer of a call that waits to begin. Those that are still in
// their block share one, which stays.
func unexpire(ctx *apply.Context, rec *call.Record) {
	if ExpiresAlone(rec) {
		timer.Drop(ctx.Tx, expireTimer(rec))
	}
}

// ExpiresAlone says whether a call that waits has a timer of its own for its expiry: one of
// a block does when it was taken out of it, and came back.
func ExpiresAlone(rec *call.Record) bool {
	return rec.Expires != 0 && (rec.Block == 0 || rec.Attempt > 0 || rec.Scope != 0 || rec.SharedLimit != "" || rec.Late())
}

func expireTimer(rec *call.Record) timer.Timer {
	return timer.Timer{At: rec.Expires, Kind: timer.Expire, Target: timer.Seq(rec.Seq)}
}
