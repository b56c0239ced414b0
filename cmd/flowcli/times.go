package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/messages/amount"
	"github.com/elasticcode/flow/messages/setting"
)

// zoneValue is a time zone name in any letter case.
type zoneValue struct{ textValue }

func (v *zoneValue) Set(s string) error { return v.textValue.Set(setting.Zone(s)) }

// cronValue is a cron expression that may spell out day and month names.
type cronValue struct{ textValue }

func (v *cronValue) Set(s string) error { return v.textValue.Set(setting.Cron(s)) }

// sinceValue is a time, given as a timestamp, a date, today, yesterday or a duration before now.
type sinceValue struct {
	text string
	at   time.Time
	ago  time.Duration // set if the time was given as a duration
	now  func() time.Time
}

// timeLayouts lists the accepted formats: the table format, shorter forms of it, and RFC 3339. The default
// zone is UTC, as in tables.
var timeLayouts = []string{display.TimeLayout, "2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05", "2006-01-02 15:04", time.DateOnly, time.RFC3339}

// days maps day names to the number of days before today. Days start at midnight UTC.
var days = map[string]int{"today": 0, "yesterday": 1}

func (v *sinceValue) String() string { return v.text }
func (v *sinceValue) Type() string   { return "time" }
func (v *sinceValue) Set(s string) error {
	s, v.ago = strings.TrimSpace(s), 0
	for _, form := range timeLayouts {
		if at, err := time.Parse(form, s); err == nil {
			v.text, v.at = s, at
			return nil
		}
	}
	if back, ok := days[strings.ToLower(s)]; ok {
		v.text, v.at = s, v.now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -back)
		return nil
	}
	ago, err := amount.Duration(strings.TrimSuffix(s, " ago"), time.Second)
	if err != nil {
		return fmt.Errorf("value must be \"today\", \"yesterday\", a duration such as 90min or 7d (default unit: seconds), or a UTC time such as 2026-01-31 or \"2026-01-31 14:00\"")
	}
	v.text, v.at, v.ago = s, v.now().Add(-ago), ago
	return nil
}

// micros returns the time in Unix microseconds, or 0 if it is not set.
func (v *sinceValue) micros() int64 {
	if v.at.IsZero() {
		return 0
	}
	return max(v.at.UnixMicro(), 1)
}

// timeValue is a timestamp or a date.
type timeValue struct {
	text   string
	micros int64
}

func (v *timeValue) String() string { return v.text }
func (v *timeValue) Type() string   { return "time" }
func (v *timeValue) Set(s string) error {
	text := strings.Replace(strings.TrimSuffix(strings.ToUpper(strings.TrimSpace(s)), " UTC"), "T", " ", 1)
	for _, layout := range append([]string{"2006-01-02 15:04Z07:00"}, timeLayouts...) {
		if at, err := time.Parse(layout, text); err == nil {
			v.text, v.micros = s, max(at.UnixMicro(), 1)
			return nil
		}
	}
	return fmt.Errorf(`value must be a date and time, such as "2026-01-31 14:00" (UTC) or 2026-01-31T14:00:00+01:00; for a duration, use --delay`)
}
