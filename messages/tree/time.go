package tree

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages/amount"
)

// MaxTime is the maximum for sleeps, timeouts and time limits.
const MaxTime = 10 * 365 * 24 * time.Hour

// length is a duration in a document: a string such as 90s or 3d, or a number of seconds.
type length time.Duration

func (l *length) UnmarshalJSON(text []byte) error {
	written := string(text)
	if text[0] == '"' {
		if err := json.Unmarshal(text, &written); err != nil {
			return err
		}
	}
	d, err := amount.Duration(written, time.Second)
	if err != nil {
		return errors.New("invalid duration " + string(text) + ": must be " + amount.Forms + ", or a number of seconds")
	}
	*l = length(d)
	return nil
}

// TimeText formats a duration without zero units: 72h instead of 72h0m0s.
func TimeText(d time.Duration) string {
	text := d.String()
	for _, zero := range []string{"m0s", "h0m"} {
		if strings.HasSuffix(text, zero) {
			text = text[:len(text)-2]
		}
	}
	return text
}

// durationProblem returns the reason why a duration is invalid, or "".
func durationProblem(name string, d time.Duration) string {
	switch {
	case d < 0 || d > MaxTime:
		return fmt.Sprintf("%s is %s, but must be between 0 and ten years", name, TimeText(d))
	case d > 0 && d < time.Millisecond:
		return fmt.Sprintf("%s is %s, but must be at least one millisecond", name, TimeText(d))
	}
	return ""
}

// isTime reports whether a field of a document is a duration.
func isTime(name string) bool {
	switch name {
	case "sleep", "timeout", "retry_delay", "timelimit", "time_limit", "deadline":
		return true
	}
	return false
}
