package schedules

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/schedule"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// List returns the schedules of a partition's sockets, including paused ones, in order of socket
// creation.
func List(view kv.View) (all []*messages.ScheduleState) {
	for _, number := range schedule.Sockets(view) {
		k, ok := socket.Load(view, socket.ID(view, number), nil)
		if !ok {
			apply.Fail("socket number %d has a schedule and no configuration", number)
		}
		if state := State(k, schedule.Load(view, number)); state.Schedule != nil {
			all = append(all, state)
		}
	}
	return all
}
