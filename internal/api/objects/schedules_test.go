package objects

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestSuspendedScheduleIsPausedWithAReason(t *testing.T) {
	info := scheduleInfo(&messages.ScheduleState{Schedule: &messages.Schedule{On: true, Cron: "@daily", Suspended: true}}, 1)
	if info.State != "paused" || len(info.Next) > 0 || !strings.Contains(info.Reason, "--beat") {
		t.Errorf("got %v", info)
	}
}
