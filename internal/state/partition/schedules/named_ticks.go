package schedules

import (
	"strconv"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/letters"
	"github.com/elasticcode/flow/internal/state/partition/overload"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/schedule"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// fireNamed advances named schedules. It ignores a tick that is outdated, early or delayed by
// backpressure. The leader finds those that are still due again.
func fireNamed(ctx *apply.Context, c *messages.FireSchedules) *messages.Reply {
	result := &messages.Ticked{}
	var table *schedule.Table
	var k *socket.Socket
	for i, tick := range c.Ticks {
		if i == 0 || tick.Socket != c.Ticks[i-1].Socket {
			closeTable(table)
			table = nil
			if k, _ = openSocket(ctx, opTick, tick.Socket); k != nil {
				table = schedule.Open(ctx.Tx, k.Number)
			}
		}
		if table == nil {
			continue
		}
		s := schedule.LoadNamed(ctx.Tx, k.Number, tick.Name)
		if s == nil || s.Paused || s.Revision != tick.Revision || s.Next != tick.Due || tick.Next <= tick.Nominal {
			continue
		}
		if tick.Nominal != 0 && (tick.Nominal > ctx.Now || Room(k) == 0) {
			continue
		}
		table.Unlist(s)
		if s.Next = tick.Next; tick.Nominal != 0 && takeTick(ctx, k, s, tick) {
			result.Calls++
		}
		table.Put(s)
		result.Done++
	}
	closeTable(table)
	if result.Done == 0 && !c.Rewound {
		return ctx.Unchanged(ticked(result))
	}
	totals := schedule.LoadTotals(ctx.Tx)
	if c.Rewound || c.Clock > totals.Clock {
		totals.Clock = c.Clock
		totals.Save(ctx.Tx)
	}
	return ticked(result)
}

func closeTable(table *schedule.Table) {
	if table != nil {
		table.Close()
	}
}

// Room returns the number of ticks that a socket can take now.
func Room(k *socket.Socket) int {
	queued, bytes := k.Backlog()
	most, mostBytes := overload.WaitingLimits(k)
	if k.Stage != socket.Open || bytes >= mostBytes {
		return 0
	}
	return int(most - min(most, queued+k.RelayedTicks))
}

// takeTick counts a tick, and reports whether it created a call.
func takeTick(ctx *apply.Context, k *socket.Socket, s *messages.NamedSchedule, tick *messages.NamedTick) bool {
	s.Last, s.Reason = tick.Nominal, call.Cut(tick.Misfit, maxReason)
	s.Skipped += tick.Missed
	if s.Reason == "" && s.SkipsOverlap && s.Fired != 0 {
		s.Reason = overlap(ctx, NamedTickID(k.ID, s.Name, s.Fired, ctx.Group))
	}
	if s.Reason != "" {
		s.Skipped++
		return false
	}
	s.Fired = tick.Nominal
	id := NamedTickID(k.ID, s.Name, tick.Nominal, ctx.Group)
	if idempotency.Known(ctx, id) { // it was backfilled, or taken early by a wrong clock
		return false
	}
	s.Calls++
	acceptTick(ctx, k, id, s.Name, s.Call, tick.Nominal, false)
	return true
}

// backfill creates the calls of past ticks, until the mailbox is full.
func backfill(ctx *apply.Context, c *messages.Backfill) (*messages.Reply, *messages.Error) {
	k, refusal := openSocket(ctx, "backfill", c.Socket)
	if refusal == nil && !c.Force {
		refusal = checkForgotten(ctx, k, c)
	}
	if refusal != nil {
		return nil, refusal
	}
	result := &messages.Ticked{}
	for _, nominal := range c.Ticks {
		if id := NamedTickID(k.ID, c.Name, nominal, ctx.Group); !idempotency.Known(ctx, id) {
			if refusal := overload.CheckCapacityNow(ctx, k, call.Size(TickArguments(c.Call, nominal))); refusal != nil {
				result.Stopped = refusal.Info()
				break
			}
			acceptTick(ctx, k, id, c.Name, c.Call, nominal, true)
			result.Calls++
		} else if c.Failed && ctx.Partition.Level >= messages.LevelScheduleRules {
			redriven, refusal := letters.RedriveLatest(ctx, id)
			if refusal != nil {
				result.Stopped = refusal.Info()
				break
			}
			if redriven {
				result.Calls++
			}
		}
		result.Done++
	}
	if result.Calls == 0 {
		return ctx.Unchanged(ticked(result)), nil
	}
	return ticked(result), nil
}

// checkForgotten refuses a backfill that could repeat a tick.
func checkForgotten(ctx *apply.Context, k *socket.Socket, c *messages.Backfill) *messages.Error {
	p := schedule.Forgotten(ctx.Tx, k.Number, c.Name)
	for _, nominal := range c.Ticks {
		if p != nil && p.First <= nominal && nominal <= p.Last && !idempotency.Known(ctx, NamedTickID(k.ID, c.Name, nominal, ctx.Group)) {
			return messages.Errorf(messages.Conflict, "backfill", messages.ScheduleSubject(k.Config.Name, c.Name),
				"the tick of %s may already have run: the calls from %s to %s were dropped by retention, or the schedule had other times then",
				apply.TimeText(nominal), apply.TimeText(p.First), apply.TimeText(p.Last)).
				WithHint("choose a period outside those times, or run these ticks anyway with `flowcli schedule backfill --force`")
		}
	}
	return nil
}

func acceptTick(ctx *apply.Context, k *socket.Socket, id messages.CallID, name string, c *messages.TickCall, nominal int64, backfilled bool) {
	e := &messages.Enqueue{Id: id.Bytes(), Socket: k.ID, Arguments: TickArguments(c, nominal), Owner: c.GetOwner(), Written: written(ctx, k, name, c)}
	if name != "" {
		e.Tags = []string{messages.ScheduleTag + "=" + name}
	}
	rec := calls.Accept(ctx, k, id, e, call.Size(e.Arguments))
	rec.Tick = nominal
	rec.Events[0].Note = storedtext.Tick.At(ctx.Partition.Level, apply.TimeText(nominal))
	if backfilled {
		rec.Events[0].Note += ", by a backfill"
	}
	calls.Wait(ctx, k, rec)
}

// TickArguments returns the arguments of a tick's call.
func TickArguments(c *messages.TickCall, nominal int64) *messages.Arguments {
	switch {
	case c.GetTellsTime():
		return &messages.Arguments{Positional: [][]byte{strconv.AppendQuote(nil, apply.TimeText(nominal))}}
	case c.GetArguments() == nil:
		return &messages.Arguments{}
	}
	return c.Arguments
}

// NamedTickID returns the ID of a tick's call. An empty name means the socket's own schedule.
func NamedTickID(socketID, name string, nominal int64, group messages.GroupID) messages.CallID {
	if name == "" {
		return TickID(socketID, nominal, group)
	}
	return messages.DeriveCallID(socketID, "schedule/"+name, uint64(nominal), group)
}
