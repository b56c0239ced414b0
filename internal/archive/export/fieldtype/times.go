package fieldtype

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var (
	errDate  = errors.New("is not a date, such as 2027-01-31")
	errClock = errors.New("does not have a valid time, such as 14:30:00+01:00")

	datePattern  = regexp.MustCompile(`^(\d{1,4}|[A-Z]{3,9})[-/. ] ?(\d{1,2}|[A-Z]{3,9})[-/., ] ?(\d{1,4})(?:(?:T|,? +)(.+))?$`)
	clockPattern = regexp.MustCompile(`^(\d\d?):([0-5]\d)(?::([0-5]\d)(?:[.,](\d{1,9}))?)?\pZ?([AP]M)? ?(Z|UTC|GMT|([+-])([01]\d|2[0-3])(?::?([0-5]\d)(?::([0-5]\d))?)?)?$`)
)

// atoi returns 0 for anything but digits.
func atoi(digits string) int {
	if digits == "" {
		return 0
	}
	n, _ := strconv.Atoi(digits)
	return n
}

// ReadDate returns the date at the start of some text in ISO 8601.
func ReadDate(text string, l Locale) (string, error) {
	day, _, err := parseDate(text, l)
	return day.Format(time.DateOnly), err
}

func parseDate(text string, l Locale) (date time.Time, clock string, err error) {
	parts := datePattern.FindStringSubmatch(strings.ToUpper(text))
	if parts == nil {
		return date, "", errDate
	}
	month, day, year := parts[1], parts[2], parts[3]
	switch {
	case len(month) == 4 && isDigits(month):
		year, month, day = month, day, year
	case len(year) != 4:
		return date, "", errors.New("needs a year with four digits")
	case !isDigits(day) || l.DayFirst && isDigits(month):
		month, day = day, month
	}
	m := parseMonth(month)
	date = time.Date(atoi(year), m, atoi(day), 0, 0, 0, 0, time.UTC)
	if date.Month() != m || date.Day() != atoi(day) || date.Year() == 0 {
		return date, "", errDate
	}
	return date, parts[4], nil
}

// parseMonth accepts a number, or the start of an English name.
func parseMonth(text string) time.Month {
	for m := time.January; m <= time.December && !isDigits(text); m++ {
		if strings.HasPrefix(strings.ToUpper(m.String()), text) {
			return m
		}
	}
	return time.Month(atoi(text))
}

func parseTime(text string, l Locale) (t time.Time, hasOffset bool, err error) {
	date, clock, err := parseDate(text, l)
	if err != nil || clock == "" {
		return date, false, err
	}
	parts := clockPattern.FindStringSubmatch(clock)
	if parts == nil {
		return t, false, errClock
	}
	hour, half := atoi(parts[1]), parts[5]
	switch {
	case hour > 23 || half != "" && hour > 12:
		return t, false, errClock
	case half == "AM":
		hour %= 12
	case half == "PM":
		hour = hour%12 + 12
	}
	offset := atoi(parts[8])*3600 + atoi(parts[9])*60 + atoi(parts[10])
	if parts[7] == "-" {
		offset = -offset
	}
	nanoseconds := atoi((parts[4] + "000000000")[:9])
	return time.Date(date.Year(), date.Month(), date.Day(), hour, atoi(parts[2]), atoi(parts[3]), nanoseconds, time.FixedZone("", offset)), parts[6] != "", nil
}

// time spells a value with a format of JSON Schema as Go's time.Time or Python's isoformat does.
func (c *Class) time(format, text string, l Locale) (string, error) {
	layout := "2006-01-02T15:04:05"
	if format == "time" {
		layout, text = time.TimeOnly, "2000-01-01 "+text
	}
	t, hasOffset, err := parseTime(text, l)
	_, offset := t.Zone()
	switch {
	case err != nil:
		return "", err
	case format == "date" && t.Hour()+t.Minute()+t.Second()+t.Nanosecond() > 0:
		return "", errors.New("has a time, but the field stores only a date")
	case format == "date":
		return t.Format(time.DateOnly), nil
	case c.IsGo && offset%60 != 0: // PostgreSQL writes such offsets for times before the standard zones
		return t.UTC().Format(time.RFC3339Nano), nil
	case c.IsGo:
		return t.Format(time.RFC3339Nano), nil
	case t.Nanosecond()%1000 != 0:
		return "", errors.New("is more precise than the microseconds that the field stores")
	case t.Nanosecond() != 0:
		layout += ".000000"
	}
	if offset%60 != 0 {
		layout += "-07:00:00"
	} else if hasOffset {
		layout += "-07:00"
	}
	return t.Format(layout), nil
}
