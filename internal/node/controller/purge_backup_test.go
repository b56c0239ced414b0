package controller

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/messages"
)

func TestPurgeWaitsForTwoNewPositionsOfARunningBackup(t *testing.T) {
	for name, c := range map[string]struct {
		status *messages.BackupStatus
		step   int64
		want   time.Duration
	}{
		"none":        {nil, 0, 0},
		"held":        {&messages.BackupStatus{State: messages.BackupHeld}, 1, 0},
		"superseded":  {&messages.BackupStatus{State: messages.BackupSuperseded}, 1, 0},
		"advancing":   {&messages.BackupStatus{State: messages.BackupCurrent}, 1, 2 * purgePoll},
		"stuck":       {&messages.BackupStatus{State: messages.BackupCurrent, Position: 1}, 0, purgeBackupTimeout},
		"not current": {&messages.BackupStatus{}, 1, purgeBackupTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := &Purger{BackupStatus: func(context.Context) *messages.BackupStatus {
				if c.status != nil {
					c.status.Position += c.step
				}
				return c.status
			}}
			start := time.Now()
			if p.awaitBackupProgress(t.Context()); time.Since(start) != c.want {
				t.Errorf("%s: waited for %v, want %v", name, time.Since(start), c.want)
			}
		})
	}
}
