package messages

// Limits of named schedules.
const (
	MaxSchedules         = 250_000  // per socket
	MaxScheduleName      = 100      // bytes
	MaxScheduleArguments = 16 << 10 // bytes
	MaxBackfill          = 10_000   // ticks per request
	MaxTicks             = 512      // per command
)

// ScheduleTag is the key of the tag that has the name of a call's schedule.
const ScheduleTag = "schedule"

// ScheduleSubject names a schedule in errors. An empty name means the socket's own schedule.
func ScheduleSubject(socket, name string) string {
	if name == "" {
		return "schedule of socket " + socket
	}
	return "schedule " + name + " of socket " + socket
}

// OwnedBy reports whether a user owns the schedule. A later user of the same name has another ID.
func (s *NamedSchedule) OwnedBy(name, id string) bool {
	return s.GetCall().GetOwner() == name && (s.OwnerId == "" || s.OwnerId == id)
}

// ForeignSchedule returns the error for a change to another user's schedule.
func ForeignSchedule(op, subject string) *Error {
	return Errorf(Denied, op, subject, "the schedule belongs to another user, so this needs the permission UPDATE_SOCKET")
}

// Times returns the times of the schedule's ticks.
func (s *NamedSchedule) Times() *Schedule {
	return &Schedule{Cron: s.Cron, Timezone: s.Timezone, Interval: s.Interval, On: !s.Paused}
}
