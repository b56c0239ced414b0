package calendar

import (
	"fmt"
	"math/bits"
	"strconv"
	"strings"
)

// fields holds a parsed cron expression, with one bit per value. See crontab(5).
type fields struct {
	second, minute, hour, day, month, weekday uint64
	// narrow is set if one of the day fields starts with *. Both must then match; otherwise either
	// is enough.
	narrow bool
	// fixed is set if neither the hour nor the minute starts with *. Such an expression fires once
	// per time of day, even when clocks change. Other expressions follow the wall clock.
	fixed bool
}

// field describes a cron field and its valid values.
type field struct {
	name     string
	from, to int
	names    []string // names of the values, starting at `from`
}

var (
	months   = []string{"jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"}
	weekdays = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

	six = []field{
		{"second", 0, 59, nil}, {"minute", 0, 59, nil}, {"hour", 0, 23, nil},
		{"day of month", 1, 31, nil}, {"month", 1, 12, months}, {"day of week", 0, 7, weekdays},
	}
	words = map[string]string{
		"@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0",
		"@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@hourly": "0 * * * *",
	}
)

// parse parses five fields, six fields starting with seconds, or a shorthand such as @daily.
func parse(text string) (f fields, err error) {
	if strings.HasPrefix(text, "@") {
		line, ok := words[text]
		if !ok {
			return f, fmt.Errorf("unknown shorthand %s", text)
		}
		text = line
	}
	parts := strings.Fields(text)
	if len(parts) == 5 {
		parts = append([]string{"0"}, parts...)
	}
	if len(parts) != len(six) {
		return f, fmt.Errorf("expected five or six fields, got %d; the cron format is [SECOND] MINUTE HOUR DAY MONTH WEEKDAY", len(parts))
	}
	for i, into := range []*uint64{&f.second, &f.minute, &f.hour, &f.day, &f.month, &f.weekday} {
		if *into, err = six[i].parse(parts[i]); err != nil {
			return f, err
		}
	}
	f.weekday |= f.weekday >> 7 // 7 is Sunday too
	f.narrow = open(parts[3]) || open(parts[5])
	f.fixed = !open(parts[1]) && !open(parts[2])
	return f, nil
}

// open reports whether a field starts with * or ?, with or without a step.
func open(text string) bool { return text[0] == '*' || text[0] == '?' }

// parse reads a list of values, ranges and steps.
func (f field) parse(text string) (set uint64, err error) {
	for part := range strings.SplitSeq(text, ",") {
		some, err := f.values(part)
		if err != nil {
			return 0, fmt.Errorf("%s %q: %w", f.name, text, err)
		}
		set |= some
	}
	return set, nil
}

func (f field) values(text string) (set uint64, err error) {
	span, step, stepped := strings.Cut(text, "/")
	every := 1
	if stepped {
		if every, err = strconv.Atoi(step); err != nil || every < 1 {
			return 0, fmt.Errorf("invalid step %q", step)
		}
	}
	from, to := f.from, f.to
	if span != "*" && span != "?" {
		first, last, ranged := strings.Cut(span, "-")
		if from, err = f.value(first); err != nil {
			return 0, err
		}
		switch {
		case ranged:
			if to, err = f.value(last); err != nil {
				return 0, err
			}
			if f.to == 7 && to == 0 && from > 0 {
				to = 7 // Friday to Sunday
			}
		case !stepped:
			to = from
		}
	} else if f.to == 7 {
		to = 6 // count Sunday once, or */2 would match extra days
	}
	if from > to {
		return 0, fmt.Errorf("range %s ends before it starts", span)
	}
	for v := from; v <= to; v += every {
		set |= 1 << v
	}
	return set, nil
}

func (f field) value(text string) (int, error) {
	for i, name := range f.names {
		if strings.EqualFold(text, name) {
			return f.from + i, nil
		}
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < f.from || n > f.to || text[0] == '+' {
		return 0, fmt.Errorf("%q is not between %d and %d", text, f.from, f.to)
	}
	return n, nil
}

// first returns the lowest value of a set that is at least from.
func first(set uint64, from int) (int, bool) {
	rest := set >> from
	return from + bits.TrailingZeros64(rest), rest != 0
}
