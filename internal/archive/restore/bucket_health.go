package restore

import (
	"context"
	"fmt"
	"time"

	"github.com/elasticcode/flow/internal/archive/bucket"
)

// lineageInterval is how often a standby searches the other folders for a descendant of its network.
const lineageInterval = 30 * time.Second

// lineage is the result of that search.
type lineage struct {
	descendant string
	checked    time.Time
}

// truncated reports whether the heartbeat names objects that the copy has not found.
func (c *bucketCopy) truncated() bool {
	return c.heartbeat.Time > c.Position && !c.applied().Reaches(c.heartbeat)
}

func (c *bucketCopy) truncation() string {
	return fmt.Sprintf("the network was running at %s, but the bucket lacks its changes after %s", timeText(c.heartbeat.Time), timeText(c.Position))
}

// staleness returns why a copy that has applied the whole log may lack recent changes. It returns "" if
// the copy has a recent proof that it is complete, or if its writer is too old to give one.
func (c *bucketCopy) staleness(ctx context.Context) string {
	now := c.options.now()
	if l := &c.lineage; now.Sub(l.checked).Abs() >= lineageInterval {
		// Credentials can be limited to one folder. An abandoned folder is then recognized by its age.
		if id, err := c.folder.Descendant(ctx, c.Header.Network); err == nil || id != "" {
			l.descendant = id
		}
		l.checked = now
	}
	heard := c.applied().Time
	if c.applied().Reaches(c.heartbeat) {
		heard = max(heard, c.heartbeat.Time)
	}
	switch {
	case c.lineage.descendant != "":
		return fmt.Sprintf("the network was recovered or restored as network %s, which has its own folder", c.lineage.descendant)
	case c.truncated():
		return c.truncation()
	case bucket.Recent(heard, now) || !c.Heartbeats && c.heartbeat.Time < heard:
		return ""
	case heard > now.UnixMicro():
		return fmt.Sprintf("the network's last write is dated %s, so its clock or this machine's is wrong", timeText(heard))
	}
	return "the network last wrote to this address at " + timeText(heard)
}

func timeText(micros int64) string { return time.UnixMicro(micros).UTC().Format(time.RFC3339) }
