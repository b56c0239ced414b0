package apply

import (
	"fmt"
	"time"
)

// TimeText words a time of the log for people.
func TimeText(micros int64) string { return time.UnixMicro(micros).UTC().Format(time.RFC3339) }

// DurationText words a duration for people: no finer than they can follow.
func DurationText(micros int64) string {
	d := time.Duration(max(micros, 0)) * time.Microsecond
	switch {
	case d >= 2*time.Minute:
		return d.Round(time.Second).String()
	case d >= time.Second:
		return fmt.Sprintf("%d s", d.Round(time.Second)/time.Second)
	default:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	}
}
