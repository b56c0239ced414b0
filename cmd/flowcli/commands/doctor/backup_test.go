package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

func TestDoctorJudgesTheContinuousBackup(t *testing.T) {
	now := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	at := now.UnixMicro()
	for _, test := range []struct {
		status *messages.BackupStatus
		state  Health
		text   string
	}{
		{&messages.BackupStatus{State: messages.BackupCurrent, Position: at, Lag: 1800}, OK, "2s behind"},
		{&messages.BackupStatus{State: messages.BackupStarting}, Warn, "first base backup"},
		{&messages.BackupStatus{State: messages.BackupFailing, Position: at, Lag: 9000, Problem: "SlowDown"}, Warn, "failing, 9s behind: SlowDown"},
		{&messages.BackupStatus{State: messages.BackupFailing, Position: at, Lag: 301_000, Problem: "SlowDown"}, Fail, "5m1s behind"},
		{&messages.BackupStatus{State: messages.BackupHeld, Lag: 900_000}, OK, "resumed"},
		{&messages.BackupStatus{State: messages.BackupSuperseded, SupersededBy: "other"}, Fail, "as network other"},
		{&messages.BackupStatus{State: messages.BackupCurrent, Position: at, GapFrom: at - 60e6, GapUntil: at}, Warn, "03:03:05Z and 2030-01-02T03:04:05Z"},
		{&messages.BackupStatus{State: messages.BackupCurrent, Position: at, GapFrom: 1, GapUntil: 2}, OK, "0s behind"},
	} {
		findings := examineBackup(test.status, now)
		if f := findings[len(findings)-1]; f.State != test.state || !strings.Contains(f.Details, test.text) {
			t.Errorf("%v: got %+v, want %v with %q", test.status, f, test.state, test.text)
		}
	}
}
