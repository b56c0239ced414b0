package partition

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// changePlaces applies another shard's report to a shared limit at home. A recovery voids a report by clearing its
// processor.
func changePlaces(ctx *apply.Context, m *messages.ChangePlaces) *messages.Reply {
	from := messages.GroupID(m.From)
	if apply.CheckID("change", "processor", m.Processor) != nil || from == messages.Meta || from == ctx.Group || m.From > messages.MaxPartitions {
		return ctx.Unchanged(&messages.Reply{})
	}
	l := limits.Expect(ctx, limit.ID{Processor: m.Processor, Name: m.Limit})
	if l.IsAway() {
		return ctx.Unchanged(&messages.Reply{})
	}
	for _, c := range m.Changes {
		changePlace(ctx, l, from, c)
	}
	limits.DeleteIfUnused(ctx, l)
	return &messages.Reply{}
}

// changePlace applies one change. It ignores those that no shard sends.
func changePlace(ctx *apply.Context, l *limit.Limit, from messages.GroupID, c *messages.PlaceChange) {
	switch c := c.Change.(type) {
	case *messages.PlaceChange_Wanted:
		admitStandIn(ctx, l, from, c.Wanted)
	case *messages.PlaceChange_Recounted:
		if s := l.StandIn(ctx.Tx, from, c.Recounted.GetSeq()); s != nil && c.Recounted.GetCalls() > 0 {
			limits.RecountStandIn(ctx, l, s, c.Recounted.Calls)
		}
	case *messages.PlaceChange_Started:
		if s := l.StandIn(ctx.Tx, from, c.Started); s.GetGrant() != nil && !s.Started {
			limits.Confirm(ctx, l, s)
		}
	case *messages.PlaceChange_Declined:
		if s := l.StandIn(ctx.Tx, from, c.Declined); s.GetGrant() != nil && !s.Started {
			limits.Park(ctx, l, s)
		}
	case *messages.PlaceChange_Ended:
		if s := l.StandIn(ctx.Tx, from, c.Ended); s != nil {
			limits.End(ctx, l, s)
		}
	case *messages.PlaceChange_Resumed:
		limits.Unpark(ctx, l, from, c.Resumed)
	case *messages.PlaceChange_Cost:
		if c.Cost.GetCharge() != nil {
			calls.CorrectCharge(ctx, l, c.Cost)
		}
	case *messages.PlaceChange_Pause:
		limits.PauseStarts(ctx, l, c.Pause)
	case *messages.PlaceChange_Blocked:
		if calls.HasPlace(ctx, l, messages.CallIDFrom(c.Blocked.GetCaller())) {
			limits.Refuse(ctx, l, from, c.Blocked.Seq)
		}
	case *messages.PlaceChange_Erased:
		limits.EraseKey(ctx, l, c.Erased)
	}
}

func admitStandIn(ctx *apply.Context, l *limit.Limit, from messages.GroupID, s *messages.StandIn) {
	isWellFormed := s.GetCalls() > 0 && limit.ShardOf(s) == from && s.Started == (s.Grant != nil)
	if isWellFormed && l.StandIn(ctx.Tx, from, s.Seq) == nil {
		s.SocketNumber = socketAtHome(ctx, s.Socket)
		limits.Admit(ctx, l, s)
	}
}

// socketAtHome returns the number of the socket that has the name and the costs of a stand-in's function, or 0.
func socketAtHome(ctx *apply.Context, id string) uint32 {
	k, ok := ctx.Socket(messages.OwnerSocket(id))
	switch {
	case !ok || k.Config.Processor == "":
		return 0
	case id == messages.StepSocket(k.ID) && k.Stage < socket.Removed:
		return durable.OpenStepSocket(ctx, k).Number
	}
	return k.Number
}
