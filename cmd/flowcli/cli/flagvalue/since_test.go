package flagvalue

import (
	"testing"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/view"
)

func TestSinceAcceptsDurationsAndTimestamps(t *testing.T) {
	now := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	for text, want := range map[string]string{
		"90min": "2026-03-04T03:36:07Z", "7d": "2026-02-25T05:06:07Z", "2 h ago": "2026-03-04T03:06:07Z", "60": "2026-03-04T05:05:07Z",
		"2026-01-31": "2026-01-31T00:00:00Z", "2026-01-31 14:00": "2026-01-31T14:00:00Z", "2026-01-31T14:00:00+02:00": "2026-01-31T12:00:00Z",
		"today": "2026-03-04T00:00:00Z", "Yesterday": "2026-03-03T00:00:00Z",
		view.Clock(now.UnixMicro()): "2026-03-04T05:06:07Z",
	} {
		v := Since{Now: func() time.Time { return now }}
		if err := v.Set(text); err != nil || v.at.UTC().Format(time.RFC3339) != want || v.Micros() != v.at.UnixMicro() {
			t.Errorf("%s: %v, %v", text, v.at, err)
		}
	}
	for _, text := range []string{"", "tomorrow", "31.1.2026", "2026-13-01"} {
		if err := new(Since).Set(text); err == nil {
			t.Errorf("%q is taken", text)
		}
	}
}
