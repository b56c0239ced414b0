package main

import (
	"fmt"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

const (
	maxBackupLag = 5 * time.Minute // as in the alert FlowBackupLagging
	recentGap    = 24 * time.Hour  // how long doctor mentions a gap that has closed
)

func backupLag(s *messages.BackupStatus) time.Duration {
	return (time.Duration(s.Lag) * time.Millisecond).Round(time.Second)
}

// backupText summarizes a continuous backup.
func backupText(s *messages.BackupStatus) string {
	switch {
	case s.State == messages.BackupHeld:
		return "not written until the restored network is resumed"
	case s.State == messages.BackupSuperseded:
		return "stopped, because a standby has replaced this network, as network " + s.SupersededBy
	case s.State == messages.BackupFailing && s.Position == 0:
		return "failing, and nothing is stored yet"
	case s.State == messages.BackupFailing:
		return fmt.Sprintf("failing, %v behind", backupLag(s))
	case s.Position == 0:
		return "writing the first base backup"
	case s.State == messages.BackupStarting:
		return fmt.Sprintf("writing a new base backup, %v behind", backupLag(s))
	}
	return fmt.Sprintf("%v behind", backupLag(s))
}

func gapText(from, until int64) string {
	format := func(micros int64) string { return time.UnixMicro(micros).UTC().Format(time.RFC3339) }
	if until == 0 {
		return fmt.Sprintf("changes after %s cannot be restored until a new base backup is stored", format(from))
	}
	return fmt.Sprintf("times between %s and %s cannot be restored", format(from), format(until))
}

// examineBackup checks a continuous backup.
func examineBackup(s *messages.BackupStatus, now time.Time) []finding {
	f := finding{"backup", healthOK, backupText(s), ""}
	if s.Problem != "" {
		f.state, f.details, f.fix = healthWarn, f.details+": "+s.Problem, "check the bucket and its secret; the network retries automatically, and calls are not affected"
	}
	switch {
	case s.State == messages.BackupHeld:
	case s.State == messages.BackupSuperseded:
		f.state, f.fix = healthFail, "stop these nodes, and join them to the new network with empty data directories"
	case backupLag(s) > maxBackupLag && s.Problem != "":
		f.state = healthFail
	case backupLag(s) > maxBackupLag:
		f.state, f.fix = healthFail, "a large base backup or blob can take this long; otherwise check the link to the bucket"
	case s.Position == 0 && s.Problem == "":
		f.state, f.fix = healthWarn, "wait until it is stored"
	}
	if s.GapFrom > 0 && (s.GapUntil == 0 || now.Sub(time.UnixMicro(s.GapUntil)) < recentGap) {
		return []finding{f, {"backup", healthWarn, gapText(s.GapFrom, s.GapUntil), "the network closes a gap automatically; it follows a long outage of the bucket, or added partitions"}}
	}
	return []finding{f}
}

// backupDocument returns nil if the network has no continuous backup.
func backupDocument(s *messages.BackupStatus) any {
	if s == nil {
		return nil
	}
	return document.Object{{Name: "to", Value: s.To}, {Name: "state", Value: s.State}, {Name: "position", Value: orNull(clock(s.Position))}, {Name: "lag", Value: s.Lag},
		{Name: "problem", Value: orNull(s.Problem)}, {Name: "base_at", Value: orNull(clock(s.BaseAt))}, {Name: "gap_from", Value: orNull(clock(s.GapFrom))},
		{Name: "gap_until", Value: orNull(clock(s.GapUntil))}, {Name: "superseded_by", Value: orNull(s.SupersededBy)}}
}
