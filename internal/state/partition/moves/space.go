package moves

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// A stream cannot refuse a message without stopping the calls behind it. So a partition that is low on disk space
// tells the other shards, and they stop sending actors to it. Its markers repeat that for each new route.

// SetLowSpace records whether a partition is low on disk space. If that is this partition, it tells the shards of
// its classes.
func SetLowSpace(ctx *apply.Context, m *messages.SetLowSpace) *messages.Reply {
	partition := messages.GroupID(m.Partition)
	isTooEarly := partition == ctx.Group && ctx.Partition.Level < messages.Level080
	if isTooEarly || partition < 1 || partition > messages.MaxPartitions || !noteSpace(ctx, partition, m.On) {
		return ctx.Unchanged(&messages.Reply{})
	}
	if partition != ctx.Group {
		return &messages.Reply{}
	}
	told := move.Bit(ctx.Group)
	for _, c := range move.All(ctx.Tx) {
		for _, to := range c.Shards() {
			if told&move.Bit(to) == 0 && slices.Contains(c.Shards(), ctx.Group) {
				told |= move.Bit(to)
				values.Mail(ctx, to, m)
			}
		}
	}
	return &messages.Reply{}
}

// noteSpace stores whether a partition is low on space, and reports whether that has changed. It continues the
// moves that may have waited.
func noteSpace(ctx *apply.Context, partition messages.GroupID, isLow bool) bool {
	changed := move.SetLowOnSpace(ctx.Tx, partition, isLow)
	if changed && !isLow {
		for _, c := range move.All(ctx.Tx) {
			if !c.Settled() {
				wakeDepartures(ctx, c.Name)
			}
		}
	}
	return changed
}

// WaitsForSpace returns the partitions for whose disks some actors of a class wait.
func WaitsForSpace(view kv.View, c *move.Class) (partitions []uint32) {
	for _, to := range c.Shards() {
		isUnsent := func(l *messages.LargeActor) bool {
			return !l.Sent && c.OwnerAt(l.Actor.Version, l.Actor.Data.ActorId) == to
		}
		if move.IsLowOnSpace(view, to) && (len(c.Parked(view, to, 1)) > 0 || slices.ContainsFunc(c.Large, isUnsent)) {
			partitions = append(partitions, uint32(to))
		}
	}
	return partitions
}
