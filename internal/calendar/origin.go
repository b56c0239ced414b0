package calendar

import "github.com/elasticcode/flow/messages"

// Extend returns a start time that is not after at, and gives a schedule the same ticks as origin
// does. It extends the schedule into the time before it was set.
func Extend(s *messages.Schedule, origin, at int64) int64 {
	if s.GetCron() != "" || s.GetInterval() <= 0 {
		return at
	}
	if origin -= origin % second; origin <= at {
		return origin
	}
	return origin - (origin-at+s.Interval-1)/s.Interval*s.Interval
}

// Between returns the ticks in [from, to), oldest first. It returns at most limit ticks.
func Between(s *messages.Schedule, origin, from, to int64, limit int) (ticks []int64) {
	since := Extend(s, origin, from-1)
	for next, ok := Next(s, since, from-1); ok && next < to && len(ticks) < limit; next, ok = Next(s, since, next) {
		ticks = append(ticks, next)
	}
	return ticks
}
