package doctor

import (
	"fmt"
	"time"

	"github.com/elasticcode/flow/messages"
)

// examineClockJump explains how to undo a jump that has left the network's time ahead of the clock.
func examineClockJump(info *messages.NetworkInfo) []Finding {
	var first int64
	var ahead time.Duration
	for _, g := range info.Groups {
		if g.JumpedAt > 0 && (first == 0 || g.JumpedAt < first) {
			first, ahead = g.JumpedAt, time.Duration(g.LogAhead)*time.Second
		}
	}
	if first == 0 {
		return nil
	}
	source := "BACKUP"
	if to := info.Backup.GetTo(); to != "" {
		source = fmt.Sprintf("'%s' --identity KEYFILE --promote", to)
	}
	at := time.UnixMicro(first).UTC().Format(time.RFC3339Nano)
	wait := fmt.Sprintf("%.0f days", 8*ahead.Hours()/24) // the log advances at 7/8 of the normal speed
	if ahead < 6*time.Hour {
		wait = (8 * ahead).String()
	}
	return []Finding{{"clock", Warn, "a clock jumped ahead after " + at,
		fmt.Sprintf("the difference wears off in %s; to remove it now, and lose all later changes, run: flow-node restore %s --data DIR --at %s", wait, source, at)}}
}
