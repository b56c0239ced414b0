package schedules

import (
	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/partition/apply"
	"github.com/elasticcode/flow/internal/partition/state/schedule"
	"github.com/elasticcode/flow/internal/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// List gives the schedules of a partition's sockets, paused ones too, in
// the order in which the sockets came.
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
