package calendar

import "time"

const (
	day = 24 * 3600 // seconds
	// changeLimit is how far clocks are moved for a season. A zone that changed sides of the
	// date line lost or repeated a whole day, which is no day whose times are made up for.
	changeLimit = 3 * 3600
	// horizon is how far ahead a line is looked for: 29 February on a Monday may be 40 years away.
	horizon = 41 * 366 * day
)

// next gives the first time of a line behind another, seconds since 1970.
//
// Between two changes of a zone its clock is the time plus an offset, so that the line is
// looked for by the clock alone. A time of the day that clocks skip comes when they do, and
// one that they show twice comes the first time; a line with * for hour or minute comes as
// often as they show it.
func (l line) next(after int64) (int64, bool) {
	for at := after + 1; at < after+horizon; {
		begin, end, offset, before := period(l.zone, at)
		end = min(end, after+horizon)
		from := at + offset // by the clock
		if shown := begin + before; l.fixed && (begin+offset-shown <= changeLimit && shown-begin-offset <= changeLimit) {
			switch {
			case shown > begin+offset:
				from = max(from, shown) // set back: what it showed before has come
			case at == begin:
				from = shown // set forward: what it left out comes now
			}
		}
		if clock, ok := l.shows(from, end+offset); ok {
			return max(clock-offset, at), true
		}
		at = end
	}
	return 0, false
}

// period gives the time around a moment in which a zone's clock is ahead of UTC by one offset, and
// by how much it was before that began.
func period(zone *time.Location, at int64) (begin, end, offset, before int64) {
	t := time.Unix(at, 0).In(zone)
	_, ahead := t.Zone()
	from, to := t.ZoneBounds()
	begin, end, offset, before = -1<<62, 1<<62, int64(ahead), int64(ahead)
	if !from.IsZero() {
		begin = from.Unix()
		_, ahead = from.Add(-time.Second).Zone()
		before = int64(ahead)
	}
	if !to.IsZero() {
		end = to.Unix()
	}
	if end <= at { // Go ends each year after 365 days, where a rule goes on for ever (time.tzset)
		end = at - at%day + day
	}
	return begin, end, offset, before
}

// shows gives the first time from one on and before another at which a clock shows what the line
// names. All three are by that clock, as seconds since it showed the beginning of 1970.
func (f fields) shows(from, to int64) (int64, bool) {
	for t := time.Unix(from, 0).UTC(); t.Unix() < to; {
		year, month, date := t.Date()
		hour, minute, second := t.Clock()
		if f.month>>month&1 == 0 {
			t = time.Date(year, month+1, 1, 0, 0, 0, 0, time.UTC)
			continue
		}
		if h, m, s, ok := f.timeOfDay(hour, minute, second); ok && f.on(date, t.Weekday()) {
			at := time.Date(year, month, date, h, m, s, 0, time.UTC).Unix()
			return at, at < to
		}
		t = time.Date(year, month, date+1, 0, 0, 0, 0, time.UTC)
	}
	return 0, false
}

// on says whether the line names a day.
func (f fields) on(date int, weekday time.Weekday) bool {
	a, b := f.day>>date&1 != 0, f.weekday>>weekday&1 != 0
	if f.narrow {
		return a && b
	}
	return a || b
}

// timeOfDay gives the first time of the line on a day, from one on.
func (f fields) timeOfDay(hour, minute, second int) (h, m, s int, ok bool) {
	for h, ok = first(f.hour, hour); ok; h, ok = first(f.hour, h+1) {
		if h > hour {
			minute, second = 0, 0
		}
		for m, ok = first(f.minute, minute); ok; m, ok = first(f.minute, m+1) {
			if m > minute {
				second = 0
			}
			if s, ok = first(f.second, second); ok {
				return h, m, s, true
			}
		}
	}
	return 0, 0, 0, false
}
