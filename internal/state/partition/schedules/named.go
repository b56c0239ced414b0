package schedules

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/schedule"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// changeNamed sets, pauses, resumes or deletes a named schedule.
func changeNamed(ctx *apply.Context, c *messages.ChangeSchedule) (*messages.Reply, *messages.Error) {
	const op = "change"
	k, refusal := openSocket(ctx, op, c.Socket)
	if refusal != nil {
		return nil, refusal
	}
	subject := messages.ScheduleSubject(k.Config.Name, c.Name)
	table, old := schedule.Open(ctx.Tx, k.Number), schedule.LoadNamed(ctx.Tx, k.Number, c.Name)
	switch {
	case old == nil && c.GetDelete(): // the command may be a repetition
		return ctx.Unchanged(ticked(&messages.Ticked{})), nil
	case old == nil && c.GetSet() == nil:
		return nil, messages.Errorf(messages.NotFound, op, subject, "the schedule does not exist")
	case old == nil && table.Count >= messages.MaxSchedules:
		return nil, messages.Errorf(messages.Conflict, op, subject, "the socket has too many schedules (limit %d)", messages.MaxSchedules).
			WithHint("delete schedules that are no longer needed")
	case old != nil && !c.AnyOwner && !old.OwnedBy(c.User, c.UserId):
		return nil, messages.ForeignSchedule(op, subject)
	}
	s := changed(ctx, old, c)
	if c.GetSet() != nil {
		dateArguments(ctx, k, old, s)
	}
	if proto.Equal(old, s) {
		return ctx.Unchanged(ticked(&messages.Ticked{Schedule: old})), nil
	}
	if old != nil {
		table.Remove(old)
	}
	if s != nil {
		if s.Revision == 0 {
			totals := schedule.LoadTotals(ctx.Tx)
			totals.Revision++
			s.Revision = totals.Revision
			totals.Save(ctx.Tx)
		}
		table.Put(s)
	}
	if table.Close() {
		ctx.Effects = append(ctx.Effects, &messages.ScheduleDue{})
	}
	return ticked(&messages.Ticked{Schedule: s}), nil
}

// changed returns a schedule after a command, or nil if it is deleted. The revision is 0 if the
// leader must plan its next tick again.
func changed(ctx *apply.Context, old *messages.NamedSchedule, c *messages.ChangeSchedule) *messages.NamedSchedule {
	if c.GetDelete() {
		return nil
	}
	s := &messages.NamedSchedule{Name: c.Name}
	if old != nil {
		s = proto.CloneOf(old)
	}
	restart := false
	if set := c.GetSet(); set != nil {
		if restart = s.Cron != set.Cron || s.Timezone != set.Timezone || s.Interval != set.Interval; restart {
			s.Forgotten = withShiftedTicks(ctx, s.Forgotten, s.Origin, s.Fired)
			s.Cron, s.Timezone, s.Interval, s.Origin = set.Cron, set.Timezone, set.Interval, ctx.Now
		}
		s.SkipsOverlap, s.Call, s.OwnerId = set.SkipsOverlap, set.Call, c.UserId
	} else {
		restart, s.Paused = s.Paused && !c.GetPaused(), c.GetPaused()
	}
	if restart {
		s.Since, s.Next, s.Revision = ctx.Now, 0, 0
	}
	return s
}

// transferNamed changes the owner of named schedules, and keeps their ticks.
func transferNamed(ctx *apply.Context, c *messages.TransferSchedules) (*messages.Reply, *messages.Error) {
	k, refusal := openSocket(ctx, "transfer", c.Socket)
	if refusal != nil {
		return nil, refusal
	}
	table := schedule.Open(ctx.Tx, k.Number)
	for _, name := range c.Names {
		if s := schedule.LoadNamed(ctx.Tx, k.Number, name); s.GetCall() != nil && s.OwnedBy(c.User, c.UserId) {
			table.Unlist(s)
			s.Call.Owner, s.OwnerId = c.Successor, c.SuccessorId
			table.Put(s)
		}
	}
	table.Close()
	return &messages.Reply{}, nil
}

func openSocket(ctx *apply.Context, op, id string) (*socket.Socket, *messages.Error) {
	if ctx.Partition.Level < messages.LevelNamedSchedules {
		return nil, messages.Errorf(messages.Unavailable, op, "socket "+id, "the partition has not reached feature level %d yet", messages.LevelNamedSchedules)
	}
	k, ok := ctx.Socket(id)
	if !ok {
		refusal := messages.Errorf(messages.Unavailable, op, "socket "+id, "the socket is still being set up")
		refusal.RetryAfter = apply.UnknownRetry
		return nil, refusal
	}
	if k.Stage != socket.Open {
		return nil, messages.Errorf(messages.NotFound, op, k.String(), "the socket is being deleted")
	}
	return k, nil
}

func ticked(t *messages.Ticked) *messages.Reply {
	return &messages.Reply{Result: &messages.Reply_Ticked{Ticked: t}}
}

// DropNamed deletes up to budget named schedules of a socket that is being deleted, and sets a timer
// for the rest. It returns the work that it did.
func DropNamed(ctx *apply.Context, number uint32, from string, budget int) int {
	table := schedule.Open(ctx.Tx, number)
	if table.Count == 0 {
		return 1
	}
	var dropped []*messages.NamedSchedule
	for s := range schedule.Named(ctx.Tx, number, from) {
		if from = s.Name; len(dropped) == budget {
			break
		}
		dropped = append(dropped, s)
	}
	for _, s := range dropped {
		table.Remove(s)
	}
	table.Close()
	if table.Count > 0 {
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.DropSchedules, Target: timer.Seq(uint64(number)), Value: []byte(from)})
	}
	return max(1, len(dropped))
}
