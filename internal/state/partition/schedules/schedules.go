package schedules

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/overload"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/schedule"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// Commands are those about schedules.
var Commands = []apply.Command{apply.On(Fire), apply.On(changeNamed), apply.Always(fireNamed), apply.On(backfill), apply.On(transferNamed)}

const (
	opTick      = "tick"
	overlapSkip = "skip"
	missedSkip  = "skip"

	reasonMissed = "missed during an outage or a pause"

	// maxTicksWaiting bounds the calls that a schedule lets pile up in a mailbox
	// that has no bound of its own.
	maxTicksWaiting = 1000
	// maxReason bounds what is kept of why a tick made no call.
	maxReason = 1024
)

// Change notes that a socket's schedule is another one now. One that was
// turned on, or ticks at other times, begins now: what lay before is not missed.
// The last tick is kept through all changes, so that none is taken twice.
func Change(ctx *apply.Context, k *socket.Socket, old *messages.Schedule) {
	fresh := k.Config.Schedule
	if old == nil && fresh == nil {
		return
	}
	state := schedule.Load(ctx.Tx, k.Number)
	dateData(ctx, k, state, old)
	if !schedule.SameTimes(old, fresh) {
		if old.GetCron() == "" || old.GetCron() != fresh.GetCron() || old.GetTimezone() != fresh.GetTimezone() { // a pause shifts only an interval
			state.Forgotten = withShiftedTicks(ctx, state.Forgotten, state.Since, state.Fired)
		}
		state.Since, state.Counted, state.CountedThrough = ctx.Now, 0, 0
		schedule.Save(ctx.Tx, k.Number, state)
	} else if old.GetSuspended() && !fresh.GetSuspended() {
		state.Resumed = ctx.Now
		schedule.Save(ctx.Tx, k.Number, state)
	}
	ctx.Effects = append(ctx.Effects, &messages.Scheduled{State: State(k, state)})
}

// withShiftedTicks adds the ticks that a schedule has fired at its former times to a forgotten period.
func withShiftedTicks(ctx *apply.Context, forgotten *messages.TickPeriod, since, fired int64) *messages.TickPeriod {
	if fired <= since || ctx.Partition.Level < messages.Level080 {
		return forgotten
	}
	return schedule.Spanning(forgotten, since, fired)
}

// State is a schedule with how it stands.
func State(k *socket.Socket, state *messages.ScheduleState) *messages.ScheduleState {
	full := proto.CloneOf(state)
	full.Socket, full.Name, full.Schedule = k.ID, k.Config.Name, k.Config.Schedule
	if k.Stage != socket.Open {
		full.Schedule = nil
	}
	return full
}

// Fire takes a tick: one call, whose id follows from the socket and the
// nominal time. The leader says when it is due; here it is only seen to that no
// tick is taken twice, before its time, or out of order: unless a clock had leapt over it.
func Fire(ctx *apply.Context, c *messages.FireSchedule) (*messages.Reply, *messages.Error) {
	k, ok := ctx.Socket(c.Socket)
	if !ok || k.Stage != socket.Open {
		return nil, messages.Errorf(messages.NotFound, opTick, "socket "+c.Socket, "cannot start the scheduled call: the socket does not exist or is being deleted")
	}
	subject := "schedule of socket " + k.Config.Name
	state, size := schedule.Load(ctx.Tx, k.Number), call.Size(c.Arguments)
	leap := schedule.LeapOver(state, c.Nominal)
	switch {
	case !schedule.Runs(k.Config.Schedule) || k.Config.Schedule.Suspended:
		return nil, messages.Errorf(messages.Conflict, opTick, subject, "no call was started, because the schedule is paused or disabled")
	case c.Since != state.Since:
		return nil, messages.Errorf(messages.Conflict, opTick, subject, "the schedule has changed")
	case c.Begins > 0 && ctx.Partition.Level >= messages.LevelRewound:
		return begin(ctx, k, state, c.Begins), nil
	case (c.Nominal <= state.Since || c.Nominal <= state.Last && leap == nil) && !(c.Nominal == state.Last && plant.On(plant.TickTwice)):
		return nil, messages.Errorf(messages.Conflict, opTick, subject, "the schedule has already advanced to %s, so no new call is started for %s", apply.TimeText(max(state.Last, state.Since)), apply.TimeText(c.Nominal))
	case c.Nominal > ctx.Now:
		return nil, messages.Errorf(messages.Invalid, opTick, subject, "the schedule fired too early: the call for %s is not due yet", apply.TimeText(c.Nominal))
	case c.Skip && ctx.Partition.Level < messages.Level080:
		return nil, messages.Errorf(messages.Conflict, opTick, subject, "the partition has not reached the network's feature level yet")
	case c.Skip:
		return countMissed(ctx, k, state, c), nil
	case size > messages.MaxInline:
		return nil, messages.Errorf(messages.Invalid, opTick, subject, "the arguments are too large: %d bytes (limit %d)", size, messages.MaxInline)
	}
	if refusal := values.CheckPresent(ctx, opTick, func() string { return subject }, c.Arguments.References()); refusal != nil {
		return nil, refusal
	}
	reply := &messages.Reply{}
	if ctx.Partition.Level >= messages.LevelNamedSchedules && idempotency.Known(ctx, TickID(k.ID, c.Nominal, ctx.Group)) && !plant.On(plant.TickTwice) {
		state.Reason, state.Fired = "", c.Nominal // a backfill has created its call
	} else if state.Reason = leftOut(ctx, k, state, c, size); state.Reason != "" {
		state.Skipped++
	} else {
		reply = callOfTick(ctx, k, c, size)
		state.Fired = c.Nominal
		state.Calls++
	}
	if leap != nil {
		schedule.Shown(state, leap, c.Nominal, c.Missed)
	} else {
		if ctx.Partition.Level >= messages.LevelRewound && (c.Missed > 0 || state.Since > state.Last) {
			schedule.Leapt(state, c.Nominal, c.Missed)
		}
		state.Skipped = state.Skipped - state.Counted + c.Missed
		state.Last, state.Counted, state.CountedThrough = c.Nominal, 0, 0
	}
	schedule.Save(ctx.Tx, k.Number, state)
	ctx.Effects = append(ctx.Effects, &messages.Scheduled{State: State(k, state)})
	return reply, nil
}

// countMissed counts the missed ticks after the last one as skipped, without waiting for the next tick. It does
// not take them, so a clock that is set back can still run them.
func countMissed(ctx *apply.Context, k *socket.Socket, state *messages.ScheduleState, c *messages.FireSchedule) *messages.Reply {
	if c.Nominal <= max(state.Last, state.CountedThrough) {
		return ctx.Unchanged(&messages.Reply{})
	}
	state.Skipped = state.Skipped - state.Counted + c.Missed + 1
	state.Counted, state.CountedThrough, state.Reason = c.Missed+1, c.Nominal, reasonMissed
	schedule.Save(ctx.Tx, k.Number, state)
	ctx.Effects = append(ctx.Effects, &messages.Scheduled{State: State(k, state)})
	return &messages.Reply{}
}

// begin has a schedule begin earlier: it was changed while the log's time was ahead of the clock.
func begin(ctx *apply.Context, k *socket.Socket, state *messages.ScheduleState, at int64) *messages.Reply {
	state.Since = min(state.Since, at)
	schedule.Save(ctx.Tx, k.Number, state)
	ctx.Effects = append(ctx.Effects, &messages.Scheduled{State: State(k, state)})
	return &messages.Reply{}
}

// leftOut says why a tick makes no call; "": it makes one. The leader knows the
// function's arguments, as the model has them: a call that cannot go well would be
// a dead letter with each tick.
func leftOut(ctx *apply.Context, k *socket.Socket, state *messages.ScheduleState, c *messages.FireSchedule, size uint64) string {
	if c.Misfit != "" {
		return call.Cut(c.Misfit, maxReason)
	}
	return tickHeldUp(ctx, k, state, size)
}

// tickHeldUp says why a tick has to be left out for now; "": it need not.
func tickHeldUp(ctx *apply.Context, k *socket.Socket, state *messages.ScheduleState, size uint64) string {
	if refusal := overload.NeverFits(ctx, k, 1, size); refusal != nil {
		return refusal.Reason
	}
	if reason := backlogReason(ctx, k, size); reason != "" && !mayExceedBacklog(ctx, k, state) {
		return reason
	}
	if k.Config.Schedule.Overlap != overlapSkip || state.Fired == 0 {
		return ""
	}
	return overlap(ctx, TickID(k.ID, state.Fired, ctx.Group))
}

// backlogReason returns why a socket has no capacity for a tick, or "".
func backlogReason(ctx *apply.Context, k *socket.Socket, size uint64) string {
	if refusal := overload.MailboxFull(ctx, k, 1, size); refusal != nil {
		return refusal.Reason
	}
	if queued, _ := k.Backlog(); k.Config.MaxLength <= 0 && queued+k.RelayedTicks >= maxTicksWaiting {
		return storedtext.TooManyTicks.At(ctx.Partition.Level, queued+k.RelayedTicks)
	}
	return ""
}

// mayExceedBacklog reports whether a tick creates its call although the socket is full. One call must wait for
// all ticks of a backlog, as one runs for those of an outage, unless the schedule skips missed ticks.
func mayExceedBacklog(ctx *apply.Context, k *socket.Socket, state *messages.ScheduleState) bool {
	if ctx.Partition.Level < messages.Level080 || k.Config.Schedule.Missed == missedSkip {
		return false
	}
	place, ok := call.Find(ctx.Tx, TickID(k.ID, state.Fired, ctx.Group))
	if !ok {
		return true
	}
	previous := call.At(ctx.Tx, place)
	return previous.State != messages.CallState_QUEUED || previous.Attempt > 0
}

// overlap returns the reason to skip a tick if the previous call has not completed, and "" otherwise.
func overlap(ctx *apply.Context, before messages.CallID) string {
	if place, ok := call.Find(ctx.Tx, before); ok && stateindex.Of(call.At(ctx.Tx, place).State) == stateindex.Open {
		return storedtext.TickOverlap.At(ctx.Partition.Level, before.String())
	}
	return ""
}

func callOfTick(ctx *apply.Context, k *socket.Socket, c *messages.FireSchedule, size uint64) *messages.Reply {
	id := TickID(k.ID, c.Nominal, ctx.Group)
	rec := calls.Accept(ctx, k, id, &messages.Enqueue{Id: id.Bytes(), Socket: k.ID, Arguments: c.Arguments, Owner: k.Config.Schedule.Owner,
		Written: written(ctx, k, "", nil)}, size)
	rec.Tick, rec.CatchUp = c.Nominal, c.CatchUp
	rec.Events[0].Note = storedtext.Tick.At(ctx.Partition.Level, apply.TimeText(c.Nominal))
	if c.CatchUp {
		rec.Events[0].Note += storedtext.TickMissed.At(ctx.Partition.Level)
	}
	calls.Wait(ctx, k, rec)
	return apply.Enqueued(id, rec.State, false)
}

// TickID is the id of the call that a tick makes.
func TickID(socketID string, nominal int64, group messages.GroupID) messages.CallID {
	return messages.DeriveCallID(socketID, "schedule", uint64(nominal), group)
}
