package model

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/gap"
	"github.com/elasticcode/flow/messages"
)

const aheadKey = "m/clock"

// RecordsGaps reports whether all replicas of the meta group can apply ClockGap.
func RecordsGaps(view kv.View) bool { return FeatureLevel(view) >= messages.LevelWallClock }

// clockGap records time during which records must not age. It also stores the entry's lead over the wall
// clock, for the entry's other commands.
func (c *change) clockGap(m *messages.ClockGap) {
	gaps := gap.Load(c)
	if length := gaps.Unrecorded(m.Since, c.now, m.Length); length > 0 {
		gaps.Add(gap.Gap{End: c.now, Length: length}).Save(c)
	}
	if m.Ahead > 0 {
		c.Set([]byte(aheadKey), binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, c.index), uint64(m.Ahead)))
	}
}

// wall returns the entry's time according to the wall clock. It differs from c.now only after a clock
// that was far ahead has been corrected.
func (c *change) wall() int64 {
	if value, ok := c.Get([]byte(aheadKey)); ok && binary.BigEndian.Uint64(value) == c.index {
		return c.now - int64(binary.BigEndian.Uint64(value[8:]))
	}
	return c.now
}

// age returns the time that has certainly passed since an earlier entry.
func (c *change) age(since int64) int64 { return c.now - since - gap.Load(c).After(since) }
