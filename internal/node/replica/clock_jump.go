package replica

import (
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/gap"
)

// JumpedAt returns the time before the jump that left a replica's log ahead of the clock, or 0.
func (r *Replica) JumpedAt() (at int64) {
	if ahead := r.Ahead(); ahead >= time.Minute {
		_ = r.View(func(view kv.View, _ uint64) error { // fails only during shutdown
			at = gap.Load(view).JumpedAt(ahead.Microseconds())
			return nil
		})
	}
	return at
}

// ClockGaps returns the length of the clock gaps that ended in the period before now.
func (m *Model) ClockGaps(now time.Time, period time.Duration) time.Duration {
	gaps, _ := Read(m, gap.Load) // fails only during shutdown
	past := slices.DeleteFunc(gaps, func(g gap.Gap) bool { return g.End > now.UnixMicro() })
	return time.Duration(past.After(now.Add(-period).UnixMicro())) * time.Microsecond
}
