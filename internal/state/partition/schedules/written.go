package schedules

import (
	"bytes"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/schedule"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// A schedule's arguments have the types of the code that served when they were set. Its calls get that time,
// so that they stall if later code would misread them.

// longAgo is the time of arguments that were set below Level080. It precedes every recorded change of types.
const longAgo = 1

func hasData(c *messages.TickCall) bool { return !c.GetTellsTime() && call.Size(c.GetArguments()) > 0 }

// dateData records when the data of a socket's own schedule has changed.
func dateData(ctx *apply.Context, k *socket.Socket, state *messages.ScheduleState, old *messages.Schedule) {
	if ctx.Partition.Level >= messages.Level080 && !bytes.Equal(old.GetData(), k.Config.Schedule.GetData()) {
		state.Written = ctx.Now
		schedule.Save(ctx.Tx, k.Number, state)
	}
}

// dateArguments dates the arguments of a named schedule that is being set. Equal ones keep their time while
// the serving code reads them correctly, so that a repeated command changes nothing.
func dateArguments(ctx *apply.Context, k *socket.Socket, old, s *messages.NamedSchedule) {
	if ctx.Partition.Level < messages.Level080 || !hasData(s.Call) {
		return
	}
	s.Call = proto.CloneOf(s.Call)
	s.Call.Written = old.GetCall().GetWritten()
	changes := ctx.Processor(k.Config.Processor).PeriodAt(k.Config.Function, s.Call.Written).GetChanges()
	if len(changes) > 0 || !proto.Equal(s.Call.Arguments, old.GetCall().GetArguments()) {
		s.Call.Written = ctx.Now
	}
}

// written returns the time of a tick's arguments, or 0 if they are new. An empty name means the socket's own schedule.
func written(ctx *apply.Context, k *socket.Socket, name string, c *messages.TickCall) int64 {
	switch {
	case name != "" && hasData(c):
		return max(longAgo, c.Written)
	case name == "" && len(k.Config.Schedule.GetData()) > 0:
		return max(longAgo, schedule.Load(ctx.Tx, k.Number).Written)
	}
	return 0
}
