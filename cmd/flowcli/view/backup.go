package view

import (
	"fmt"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// BackupLag returns how far a continuous backup is behind, rounded to seconds.
func BackupLag(s *messages.BackupStatus) time.Duration {
	return (time.Duration(s.Lag) * time.Millisecond).Round(time.Second)
}

// BackupText summarizes a continuous backup.
func BackupText(s *messages.BackupStatus) string {
	switch {
	case s.State == messages.BackupHeld:
		return "not written until the restored network is resumed"
	case s.State == messages.BackupSuperseded:
		return "stopped, because a standby has replaced this network, as network " + s.SupersededBy
	case s.State == messages.BackupFailing && s.Position == 0:
		return "failing, and nothing is stored yet"
	case s.State == messages.BackupFailing:
		return fmt.Sprintf("failing, %v behind", BackupLag(s))
	case s.Position == 0:
		return "writing the first base backup"
	case s.State == messages.BackupStarting && (s.GapFrom == 0 || s.GapUntil > 0):
		return fmt.Sprintf("checking the bucket, %v behind", BackupLag(s))
	case s.State == messages.BackupStarting:
		return fmt.Sprintf("writing a new base backup, %v behind", BackupLag(s))
	case s.LostBlobs > 0:
		return fmt.Sprintf("%v behind, without %s", BackupLag(s), Counted(s.LostBlobs, "lost blob"))
	}
	return fmt.Sprintf("%v behind", BackupLag(s))
}

// GapText describes a period that cannot be restored. If until is 0, the gap is still open.
func GapText(from, until int64) string {
	format := func(micros int64) string { return time.UnixMicro(micros).UTC().Format(time.RFC3339) }
	if until == 0 {
		return fmt.Sprintf("changes after %s cannot be restored until a new base backup is stored", format(from))
	}
	return fmt.Sprintf("times between %s and %s cannot be restored", format(from), format(until))
}

// BackupDocument returns nil if the network has no continuous backup.
func BackupDocument(s *messages.BackupStatus) any {
	if s == nil {
		return nil
	}
	return document.Object{{Name: "to", Value: s.To}, {Name: "state", Value: s.State}, {Name: "position", Value: document.OrNull(Clock(s.Position))}, {Name: "lag", Value: s.Lag},
		{Name: "problem", Value: document.OrNull(s.Problem)}, {Name: "base_at", Value: document.OrNull(Clock(s.BaseAt))}, {Name: "gap_from", Value: document.OrNull(Clock(s.GapFrom))},
		{Name: "gap_until", Value: document.OrNull(Clock(s.GapUntil))}, {Name: "superseded_by", Value: document.OrNull(s.SupersededBy)},
		{Name: "checked_at", Value: document.OrNull(Clock(s.CheckedAt))}, {Name: "lost_blobs", Value: s.LostBlobs}}
}
