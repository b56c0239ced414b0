package flagvalue

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages/amount"
	"github.com/elasticcode/flow/messages/setting"
)

// Zone is a time zone name in any letter case.
type Zone struct{ Text }

func (v *Zone) Set(s string) error { return v.Text.Set(setting.Zone(s)) }

// Cron is a cron expression that may spell out day and month names.
type Cron struct{ Text }

func (v *Cron) Set(s string) error { return v.Text.Set(setting.Cron(s)) }

// Since is a time, given as a timestamp, a date, today, yesterday or a duration before now.
type Since struct {
	Text string
	at   time.Time
	Ago  time.Duration // set if the time was given as a duration
	Now  func() time.Time
}

// timeLayouts lists the accepted formats: the table format, shorter forms of it, and RFC 3339. The default
// zone is UTC, as in tables.
var timeLayouts = []string{view.TimeLayout, "2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05", "2006-01-02 15:04", time.DateOnly, time.RFC3339}

// days maps day names to the number of days before today. Days start at midnight UTC.
var days = map[string]int{"today": 0, "yesterday": 1}

func (v *Since) String() string { return v.Text }
func (v *Since) Type() string   { return "time" }
func (v *Since) Set(s string) error {
	s, v.Ago = strings.TrimSpace(s), 0
	for _, form := range timeLayouts {
		if at, err := time.Parse(form, s); err == nil {
			v.Text, v.at = s, at
			return nil
		}
	}
	if back, ok := days[strings.ToLower(s)]; ok {
		v.Text, v.at = s, v.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -back)
		return nil
	}
	ago, err := amount.Duration(strings.TrimSuffix(s, " ago"), time.Second)
	if err != nil {
		return fmt.Errorf("value must be \"today\", \"yesterday\", a duration such as 90min or 7d (default unit: seconds), or a UTC time such as 2026-01-31 or \"2026-01-31 14:00\"")
	}
	v.Text, v.at, v.Ago = s, v.Now().Add(-ago), ago
	return nil
}

// Micros returns the time in Unix microseconds, or 0 if it is not set.
func (v *Since) Micros() int64 {
	if v.at.IsZero() {
		return 0
	}
	return max(v.at.UnixMicro(), 1)
}

// Time is a timestamp or a date.
type Time struct {
	text   string
	Micros int64
}

func (v *Time) String() string { return v.text }
func (v *Time) Type() string   { return "time" }
func (v *Time) Set(s string) error {
	text := strings.Replace(strings.TrimSuffix(strings.ToUpper(strings.TrimSpace(s)), " UTC"), "T", " ", 1)
	for _, layout := range append([]string{"2006-01-02 15:04Z07:00"}, timeLayouts...) {
		if at, err := time.Parse(layout, text); err == nil {
			v.text, v.Micros = s, max(at.UnixMicro(), 1)
			return nil
		}
	}
	return fmt.Errorf(`value must be a date and time, such as "2026-01-31 14:00" (UTC) or 2026-01-31T14:00:00+01:00; for a duration, use --delay`)
}

// TimeoutFlag adds --timeout, for which a bare number means seconds.
func TimeoutFlag(cmd *cobra.Command, usage string) *time.Duration {
	timeout := &Duration{DefaultUnit: time.Second}
	cmd.Flags().Var(timeout, "timeout", usage)
	return &timeout.Value
}
