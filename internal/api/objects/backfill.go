package objects

import (
	"context"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/calendar"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/schedules"
	"github.com/elasticcode/flow/messages"
)

// maxBackfillBytes limits the arguments that one command of a backfill stores.
const maxBackfillBytes = 8 << 20

// BackfillSchedule creates the calls of a schedule's past ticks.
func (o *Service) BackfillSchedule(ctx context.Context, request *connect.Request[messages.BackfillScheduleRequest]) (*connect.Response[messages.BackfillScheduleResponse], error) {
	m := request.Msg
	return onSchedule(ctx, o, "backfill", m.Socket, m.Name, request.Header(), func(bounded context.Context, r scheduleRequest) (*messages.BackfillScheduleResponse, error) {
		until, err := periodEnd(r, m.Since, m.Until)
		if err != nil {
			return nil, err
		}
		s, err := o.scheduleToBackfill(bounded, r)
		if err != nil {
			return nil, err
		}
		ticks := calendar.Between(s.Times(), s.Origin, m.Since, until, messages.MaxBackfill+1)
		if len(ticks) > messages.MaxBackfill {
			return nil, messages.Errorf(messages.Invalid, r.op, r.subject, "the period has too many ticks (limit %d)", messages.MaxBackfill).
				WithHint("backfill until %s first", time.UnixMicro(ticks[messages.MaxBackfill]).UTC().Format(time.RFC3339))
		}
		response := &messages.BackfillScheduleResponse{Ticks: int32(len(ticks))}
		for some := range slices.Chunk(ticks, min(messages.MaxTicks, maxBackfillBytes/(1+schedules.TickArguments(s.Call, 0).Inline()))) {
			result, err := o.backfill(ctx, r.socket.Partition, &messages.Backfill{Socket: r.socket.ID, Name: m.Name, Call: s.Call, Ticks: some, Failed: m.Failed, Force: m.Force})
			if err == nil && response.Calls == 0 && result.Calls > 0 { // the calls name the schedule's owner
				err = o.auditSchedule(ctx, r, s, "backfilled")
			}
			if err != nil {
				return nil, err
			}
			if response.Calls += int32(result.Calls); result.Stopped != nil {
				return nil, messages.Errorf(messages.Conflict, r.op, r.subject, "stopped at the tick of %s, after creating %s: %s",
					time.UnixMicro(some[result.Done]).UTC().Format(time.RFC3339), rpc.Count(int(response.Calls), "call"), result.Stopped.Reason).
					WithHint("repeat the backfill when the socket has capacity; it continues where it stopped")
			}
		}
		return response, nil
	})
}

func (o *Service) backfill(ctx context.Context, group messages.GroupID, command *messages.Backfill) (*messages.Ticked, error) {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	reply, _, err := o.cluster.Propose(ctx, group, command)
	return reply.GetTicked(), rpc.Refusal(reply, err)
}

// periodEnd checks the period of a backfill, and returns its end.
func periodEnd(r scheduleRequest, since, until int64) (int64, error) {
	now := time.Now().UnixMicro()
	switch {
	case since <= 0:
		return 0, messages.Errorf(messages.Invalid, r.op, r.subject, "the start of the period is required, and must be after 1970").WithHint("set it with --since")
	case until != 0 && until <= since:
		return 0, messages.Errorf(messages.Invalid, r.op, r.subject, "the period must end after it starts")
	case since > now:
		return 0, messages.Errorf(messages.Invalid, r.op, r.subject, "the period is in the future, and only past ticks can be backfilled")
	case until == 0 || until > now:
		return now, nil
	}
	return until, nil
}

// scheduleToBackfill returns the schedule of a request, if its ticks can create calls.
func (o *Service) scheduleToBackfill(ctx context.Context, r scheduleRequest) (s *messages.NamedSchedule, err error) {
	if r.change.Name == "" {
		s, err = o.ownSchedule(ctx, r)
	} else {
		s, err = o.namedSchedule(ctx, r)
	}
	if err != nil {
		return nil, err
	}
	return s, o.reads.View(ctx, func(view kv.View, _ uint64) error {
		if misfit := target.CheckNamed(view, r.socket.ID)(s); misfit != "" {
			return messages.Errorf(messages.Conflict, r.op, r.subject, "%s", misfit)
		}
		return nil
	})
}

// ownSchedule returns the socket's own schedule in the form of a named one.
func (o *Service) ownSchedule(ctx context.Context, r scheduleRequest) (*messages.NamedSchedule, error) {
	if !r.change.AnyOwner {
		return nil, messages.ForeignSchedule(r.op, r.subject)
	}
	response, err := o.queryLatest(ctx, &messages.QueryRequest{Group: uint32(r.socket.Partition), Query: &messages.QueryRequest_Schedules{Schedules: &messages.SchedulesQuery{}}})
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(response.Schedules, func(s *messages.ScheduleState) bool { return s.Socket == r.socket.ID })
	if at < 0 {
		return nil, messages.Errorf(messages.NotFound, r.op, r.subject, "the socket has no schedule of its own").
			WithHint("add the name of a schedule; flowcli ls schedules %s lists them", r.socket.Name)
	}
	own := response.Schedules[at].Schedule
	call := &messages.TickCall{Owner: own.Owner, TellsTime: own.TellsTime && len(own.Data) == 0}
	if !call.TellsTime {
		call.Arguments, err = target.TickArguments(own, 0)
	}
	return &messages.NamedSchedule{Cron: own.Cron, Timezone: own.Timezone, Interval: own.Interval, Origin: response.Schedules[at].Since, Call: call}, err
}
