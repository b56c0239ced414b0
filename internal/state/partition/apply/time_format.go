package apply

import (
	"fmt"
	"time"
)

// TimeText formats a log timestamp for display.
func TimeText(micros int64) string { return time.UnixMicro(micros).UTC().Format(time.RFC3339) }

// DurationText formats a duration for display, rounded to a readable precision.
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
