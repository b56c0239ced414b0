package objects

import (
	"fmt"
	"testing"
	"time"
)

func TestRatesAreMeansSinceAnEarlierReading(t *testing.T) {
	var r readings
	for _, step := range []struct {
		what            string
		millis          int64
		accepted, ended int64
		want            string
	}{
		{"the first reading", 0, 100, 50, "none"},
		{"too soon", 100, 101, 50, "none"},
		{"after two seconds", 2000, 120, 54, "10 2"},
		{"the first is too old", 12_000, 220, 54, "10 0"},
		{"a replica that lags", 14_000, 219, 50, "0 0"},
		{"nobody asked for long", 60_000, 900, 900, "none"},
	} {
		got := "none"
		if accepted, ended := r.compare(reading{time.UnixMilli(step.millis), step.accepted, step.ended}); accepted != nil {
			got = fmt.Sprint(*accepted, *ended)
		}
		if got != step.want {
			t.Errorf("%s: %s, want %s", step.what, got, step.want)
		}
	}
}
