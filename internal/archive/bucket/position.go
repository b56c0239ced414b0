package bucket

import (
	"context"
	"time"
)

// Generation identifies an unbroken log and its bases. Each start begins a new generation. It is empty
// in the objects of release a032240c, and in those that continue them.
type Generation string

// Matches reports whether two objects can belong to the same generation.
func (g Generation) Matches(other Generation) bool { return g == other || g == "" || other == "" }

// Position identifies an object of a log. A number is not enough, because the numbers start again at a
// new address and in an emptied bucket. The time distinguishes objects that have no generation, and
// those in two copies of a folder that were continued separately.
type Position struct {
	Generation Generation
	Number     uint64
	Time       int64
}

// Holds reports whether the folder still has the object at a position.
func (f Folder) Holds(ctx context.Context, p Position) (bool, error) {
	h, err := f.Header(ctx, f.LogKey(p.Number))
	if Unusable(err) {
		return false, nil
	}
	return err == nil && h.Time == p.Time && h.Generation.Matches(p.Generation), err
}

// stopKey is outside the log, so that a network that returns to the address continues without a gap.
func (f Folder) stopKey() string { return f.Prefix + "stopped" }

// MarkStopped records that the network has turned off its backup, or moved it to another address.
// Otherwise a reader could not distinguish the folder from that of an idle network.
func (f Folder) MarkStopped(ctx context.Context, at time.Time, moved bool) error {
	return f.recreateHeader(ctx, f.stopKey(), Header{Kind: KindStop, Time: at.UnixMicro(), Moved: moved})
}

// Stopped returns the folder's stop, given the time of its last object. The header is empty if the
// network has not stopped, or has written to the folder since.
func (f Folder) Stopped(ctx context.Context, written int64) (Header, error) {
	h, err := f.Header(ctx, f.stopKey())
	if Unusable(err) || err == nil && h.Time < written {
		return Header{}, nil
	}
	return h, err
}

// Ending describes a claim or a stop. It is empty for other objects.
func (h Header) Ending() string {
	switch {
	case h.Kind == KindClaim:
		return "the network was replaced by " + h.Successor
	case h.Kind == KindStop && h.Moved:
		return "the network moved its backup to another address at " + Format(h.Time)
	case h.Kind == KindStop:
		return "the network turned off its backup at " + Format(h.Time)
	}
	return ""
}
