package doctor

import (
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const (
	maxBackupLag = 5 * time.Minute // as in the alert FlowBackupLagging
	recentGap    = 24 * time.Hour  // how long doctor mentions a gap that has closed
)

// examineBackup checks a continuous backup.
func examineBackup(s *messages.BackupStatus, now time.Time) []Finding {
	f := Finding{"backup", OK, view.BackupText(s), ""}
	if s.Problem != "" {
		f.State, f.Details, f.Fix = Warn, f.Details+": "+s.Problem, "check the bucket and its secret; the network retries automatically, and calls are not affected"
	}
	switch {
	case s.State == messages.BackupHeld:
	case s.State == messages.BackupSuperseded:
		f.State, f.Fix = Fail, "stop these nodes, and join them to the new network with empty data directories"
	case view.BackupLag(s) > maxBackupLag && s.Problem != "":
		f.State = Fail
	case view.BackupLag(s) > maxBackupLag:
		f.State, f.Fix = Fail, "a large base backup or blob can take this long; otherwise check the link to the bucket"
	case s.Position == 0 && s.Problem == "":
		f.State, f.Fix = Warn, "wait until it is stored"
	case s.LostBlobs > 0 && s.Problem == "":
		f.State, f.Fix = Warn, "everything else can be restored; if you repair the blobs, the next base backup includes them"
	}
	if s.GapFrom > 0 && (s.GapUntil == 0 || now.Sub(time.UnixMicro(s.GapUntil)) < recentGap) {
		return []Finding{f, {"backup", Warn, view.GapText(s.GapFrom, s.GapUntil), "the network closes a gap automatically; it follows a long outage of the bucket, deleted objects, or added partitions"}}
	}
	return []Finding{f}
}
