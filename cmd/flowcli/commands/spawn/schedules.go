package spawn

import (
	"context"

	"github.com/elasticcode/flow/cmd/flowcli/recording"
	"github.com/elasticcode/flow/messages"
)

// warnAboutSchedule reports a function that its socket's schedule cannot call. It ignores errors,
// because the deployment has succeeded.
func (s *spawning) warnAboutSchedule(ctx context.Context, o *messages.Object) {
	socket := o.GetSocket()
	if !socket.GetScheduled() || socket.SchedulePaused {
		return
	}
	f, err := recording.Deployed(ctx, s.net, o.Name)
	if reason := f.TickMisfit(socket.ScheduleData); err == nil && reason != "" {
		s.c.Notef("socket %s: warning: its schedule does not fit the function: %s; change the function, or run: flowcli update socket %[1]s --schedule-data JSON", o.Name, reason)
	}
}
