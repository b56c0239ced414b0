package retention

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/match"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/schedule"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/sink"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/state/wait"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// Default retention of ended calls.
const (
	KeepAge       = 7 * 24 * time.Hour
	keepCalls     = 1_000_000
	KeepDeadAge   = 30 * 24 * time.Hour
	keepDeadCalls = 100_000
)

// maxExcess is how far a socket can exceed its count limit, so that calls are dropped in batches.
const maxExcess = 256

// Ticks drop calls in batches of about a millisecond, which leaves time for other commands.
// Commands that end calls also drop calls in proportion, so a busy partition that rarely ticks
// still keeps up.
const (
	MaxSweep  = 64 // per Tick
	sweepEach = 2  // per ended call
)

// sinkRecheck is when retention checks again whether sinks have received the calls that it would
// drop.
const sinkRecheck = time.Minute

// stoppedWithin is when retention checks again whether a workflow has stopped all its steps.
const stoppedWithin = time.Second

// Bound is a socket's retention limit for calls in one terminal state.
type Bound struct {
	State messages.CallState
	Age   int64 // microseconds
	calls uint64
}

func (b Bound) excess() uint64 { return b.calls + min(maxExcess, b.calls/8) }

// Bounds returns a socket's retention limits by state.
func Bounds(k *socket.Socket) [4]Bound {
	r := k.Config.GetRetention()
	age, calls := orElse(r.GetAge(), KeepAge), uint64(or(r.GetCalls(), keepCalls))
	deadAge, deadCalls := orElse(r.GetDeadAge(), KeepDeadAge), uint64(or(r.GetDeadCalls(), keepDeadCalls))
	if k.Stage == socket.Answers { // no number limits the answers that no call has received
		deadCalls = math.MaxInt64
	}
	return [4]Bound{
		{messages.CallState_FINISHED, age, calls}, {messages.CallState_CANCELLED, age, calls},
		{messages.CallState_FAILED, deadAge, deadCalls}, {messages.CallState_EXPIRED, deadAge, deadCalls},
	}
}

func or(n, otherwise int64) int64 {
	if n > 0 {
		return n
	}
	return otherwise
}

func orElse(milliseconds int64, otherwise time.Duration) int64 {
	return apply.Micros(or(milliseconds, otherwise.Milliseconds()))
}

// CallEnded records that a call ended and schedules the sweep that its age or the socket's count
// limit requires.
func CallEnded(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	ctx.CountEnd(k)
	switch front, late := k.Front(rec.State), k.LateIn(rec.State).Count; {
	case rec.Late():
		addLate(ctx, k, rec)
	case late > 0 && *k.Counts.Of(rec.State) == late+1: // all others are late
		*front = rec.Seq
	default:
		*front = min(*front, rec.Seq)
	}
	for _, bound := range Bounds(k) {
		switch {
		case bound.State != rec.State:
		case *k.Counts.Of(rec.State) > bound.excess():
			SweepAt(ctx, k, ctx.Now)
		default:
			SweepAt(ctx, k, ctx.Now+bound.Age)
		}
	}
}

// SweepAt schedules a socket's next sweep, unless one is due sooner.
func SweepAt(ctx *apply.Context, k *socket.Socket, at int64) {
	if k.Sweep != 0 {
		if k.Sweep <= at {
			return
		}
		timer.Drop(ctx.Tx, SweepTimer(k))
	}
	k.Sweep = at
	ctx.SetTimer(SweepTimer(k))
}

// SweepTimer returns the timer for a socket's next sweep.
func SweepTimer(k *socket.Socket) timer.Timer {
	return timer.Timer{At: k.Sweep, Kind: timer.Sweep, Target: timer.Seq(uint64(k.Number))}
}

// SweepDue sweeps the sockets that are due, up to a budget. It runs after the other timers of a
// Tick, so that the calls they ended are counted.
func SweepDue(ctx *apply.Context, budget int) {
	for i := 0; i < len(ctx.Sockets.Touched); i++ {
		if k := ctx.Sockets.Touched[i].Value; k.Sweep != 0 && k.Sweep <= ctx.Now {
			done, next := sweep(ctx, k, budget, false)
			budget -= done
			sweepNext(ctx, k, next)
		}
	}
}

// SweepAfterEnds sweeps the sockets whose calls the command ended. A socket with more to drop keeps
// its timer.
func SweepAfterEnds(ctx *apply.Context) {
	if len(ctx.Ends) > 0 {
		ctx.Slots.Keep() // make the leases that the command ended visible to the scan
	}
	for _, e := range ctx.Ends {
		if k := e.Socket; k.Sweep != 0 && k.Sweep <= ctx.Now {
			if _, next := sweep(ctx, k, sweepEach*e.Calls, true); next == 0 || next > ctx.Now {
				sweepNext(ctx, k, next)
			}
		}
	}
}

// sweepNext schedules the sweep that follows one. A time of 0 waits for the socket's next call to
// end.
func sweepNext(ctx *apply.Context, k *socket.Socket, next int64) {
	timer.Drop(ctx.Tx, SweepTimer(k))
	if k.Sweep = 0; next != 0 {
		SweepAt(ctx, k, next)
	}
}

// sweep drops up to budget calls that exceed a socket's retention. It returns the number dropped
// and the time of the next sweep, or 0 to wait for another call to end.
func sweep(ctx *apply.Context, k *socket.Socket, budget int, keepNew bool) (done int, next int64) {
	for _, bound := range Bounds(k) {
		n, at := sweepClass(ctx, k, bound, budget-done, keepNew)
		done += n
		if at != 0 && (next == 0 || at < next) {
			next = at
		}
	}
	return done, next
}

// sweepClass drops calls of one terminal state in order of arrival. A call that cannot be dropped
// yet blocks later ones for at most the retention period. This avoids scanning a call twice and
// needs no index by end time.
func sweepClass(ctx *apply.Context, k *socket.Socket, bound Bound, budget int, keepNew bool) (done int, next int64) {
	if *k.Counts.Of(bound.State) == 0 {
		return 0, 0
	}
	due, next := due(ctx, k, bound, budget, keepNew)
	var block call.Dropping
	for _, rec := range due {
		if k.Stage == socket.Workflow && ctx.Partition.Level >= messages.LevelWorkflowRetention &&
			(stopping(ctx, k, rec) || workflow.TreeInUse(ctx.Tx, rec.Seq)) {
			next = ctx.Now + stoppedWithin.Microseconds()
			break
		}
		if (k.Stage == socket.Workflow || rec.Stopped()) && wait.HasSteps(ctx.Tx, rec.Seq) { // it has not reported its end yet
			next = ctx.Now + stoppedWithin.Microseconds()
			break
		}
		if stopping(ctx, k, rec) || aborting(ctx, k, rec) && !plant.On(plant.AbortedDropped) {
			next = 0 // the end of its lease resumes the sweep
			break
		}
		if rec.Group != 0 || rec.BatchSeq != 0 || rec.Kind.Durable() && !ctx.Journals.Drop(ctx, rec.Seq) { // its followers, batch or children still need it
			next = ctx.Now + stoppedWithin.Microseconds()
			break
		}
		if k.Stage == socket.Answers {
			held, kept := sweepAnswer(ctx, k, rec)
			if held {
				next = ctx.Now + stoppedWithin.Microseconds()
				break
			}
			if kept {
				done++
				continue
			}
		}
		dropCall(ctx, k, rec, &block)
		if rec.Late() {
			dropLate(ctx, k, rec)
		} else {
			*k.Front(bound.State) = rec.Seq + 1
		}
		done++
	}
	block.Close(ctx.Tx)
	return done, next
}

// due returns up to limit of the oldest calls that exceed a socket's retention, and when to check
// the next one. keepNew spares calls that have just ended, so that a notified client can still read
// them.
func due(ctx *apply.Context, k *socket.Socket, bound Bound, limit int, keepNew bool) (due []*call.Record, next int64) {
	count, retained := *k.Counts.Of(bound.State), k.RetainedBytes
	for rec := range candidates(ctx, k, bound.State, limit) {
		if at := ctx.Gaps().Due(rec.Finished, bound.maxAge(k, retained)); at > ctx.Now && count-uint64(len(due)) <= bound.calls {
			return due, at
		}
		if k.Stage == socket.Answers {
			if at := ctx.Gaps().Due(rec.Finished, MinAnswerAge.Microseconds()); at > ctx.Now {
				return due, at
			}
		}
		if keepNew && rec.Finished == ctx.Now {
			return due, ctx.Now
		}
		if len(k.Config.Sinks) > 0 && ctx.Gaps().Due(rec.Finished, sink.HeldFor.Microseconds()) >= ctx.Now && sink.Holds(ctx.Tx, k.Number, rec.Finished) {
			return due, ctx.Now + sinkRecheck.Microseconds()
		}
		due, retained = append(due, rec), retained-rec.RetainedBytes
	}
	if uint64(len(due)) < count {
		next = ctx.Now
	}
	return due, next
}

// front returns the positions of the count oldest calls in one terminal state.
func front(ctx *apply.Context, k *socket.Socket, state messages.CallState, count int) (seqs []uint64) {
	k.Ended.Flush(ctx.Tx)
	front := k.Front(state)
	for at := range stateindex.Ascend(ctx.Tx, k.Number, stateindex.Of(state), *front) {
		for seq := at.First; seq <= at.Last && len(seqs) < count; seq++ {
			seqs = append(seqs, seq)
		}
		if len(seqs) == count {
			break
		}
	}
	if len(seqs) < count {
		apply.Fail("the index of socket %s has %d calls in state %s from position %d, want %d", k.ID, len(seqs), state, *front, count)
	}
	if count > 0 {
		*front = seqs[0]
	}
	return seqs
}

// stopping reports whether an ended workflow still has steps to stop.
func stopping(ctx *apply.Context, k *socket.Socket, rec *call.Record) bool {
	return k.Stage == socket.Workflow && workflow.Waits(ctx.Tx, rec.Seq)
}

// aborting reports whether a slot still holds a cancelled call.
func aborting(ctx *apply.Context, k *socket.Socket, rec *call.Record) bool {
	if k.Leased == 0 || !rec.Stopped() || rec.Attempt == 0 {
		return false
	}
	ctx.FlushSlots()
	return slices.ContainsFunc(slot.All(ctx.Tx, ""), func(l *slot.Slot) bool { return l.Find(rec.ID(), rec.Attempt) >= 0 })
}

// dropCall deletes an ended call and everything that belongs to it.
func dropCall(ctx *apply.Context, k *socket.Socket, rec *call.Record, block *call.Dropping) {
	ctx.Leave(k, rec.State, rec.Size)
	if k.Relayed.Ended() > 0 && move.IsRelayed(ctx.Tx, rec.Seq) { // rec lacks its leader
		ctx.LeaveRelayed(k, rec)
	}
	k.RetainedBytes -= rec.RetainedBytes
	k.Ended.Drop(ctx.Tx, stateindex.Of(rec.State), rec.Seq)
	if run := messages.CallIDFrom(rec.Tracking); rec.IsBareStep() && ctx.Partition.Level >= messages.LevelDirectSteps {
		seqrange.Drop(ctx.Tx, stateindex.Run(run), rec.Seq)
		rec.NoArguments = true
	} else if run != rec.ID() {
		leaveRun(ctx, run, rec.Seq)
	}
	if !plant.On(plant.TagOutlivesCall) {
		stateindex.DropTags(ctx.Tx, rec.AllTags(), rec.Seq)
	}
	if rec.State == messages.CallState_FAILED || rec.State == messages.CallState_EXPIRED {
		DropLetter(ctx, dead.Letter{At: rec.Finished, Kind: dead.Call, Seq: rec.Seq})
	}
	for _, id := range rec.Arrivals {
		if a, ok := gate.Find(ctx.Tx, messages.CallIDFrom(id)); ok {
			dropArrival(ctx, a, rec.State, rec.Finished)
		}
	}
	values.DropNames(ctx, values.ReferencesOf(ctx, rec))
	if rec.Appended {
		DropItems(ctx, rec.Seq, 1)
	}
	if k.Stage == socket.Answers {
		match.Load(ctx.Tx, k.Number, rec.Seq).Delete(ctx.Tx, k.Number)
	}
	owner := ""
	if k.Stage == socket.Workflow {
		whole := call.At(ctx.Tx, call.Place{Seq: rec.Seq}) // rec has only the fields that dropping needs
		if owner = whole.Owner; !whole.Passed() {          // the last round of a loop owns the inbox
			refs, _ := inbox.Of(whole.Call).Clear(ctx.Tx, math.MaxInt)
			values.DropNames(ctx, refs)
		}
		workflow.Forget(ctx.Tx, values.OfWorkflows{Ctx: ctx}, rec.Seq)
	}
	if rec.Tick != 0 && ctx.Partition.Level >= messages.Level080 {
		schedule.ForgetTick(ctx.Tx, k.Number, scheduleName(rec), rec.Tick)
	}
	if forgotten, whole := call.Drop(ctx.Tx, rec, block); whole {
		if ctx.Partition.Level >= messages.Level080 && !call.IsErased(forgotten.Content) {
			forgotten.RunTags = call.HashRunTags(rec.RunTags)
		}
		remember(ctx, forgotten, messages.ScopeOf(k.ID, owner), tieOf(ctx, k, rec))
	}
}

// scheduleName returns the name of the schedule that created a tick's call, or "" for the socket's own.
func scheduleName(rec *call.Record) string {
	for _, tag := range rec.Tags {
		if name, ok := strings.CutPrefix(tag, messages.ScheduleTag+"="); ok {
			return name
		}
	}
	return ""
}

// leaveRun removes a call from its run's index.
func leaveRun(ctx *apply.Context, run messages.CallID, seq uint64) {
	prefix := stateindex.Run(run)
	if at, ok := seqrange.Find(ctx.Tx, prefix, seq); ok {
		seqrange.Cut(ctx.Tx, prefix, at, seq)
	}
}
