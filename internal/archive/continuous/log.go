package continuous

import (
	"context"
	"errors"
	"slices"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/archive/backup"
	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/messages"
)

// extendLog writes the next object of the log, if anything has changed.
func (w *Writer) extendLog(ctx context.Context, to Destination, source backup.Source) error {
	ends, err := source.LogEnds(ctx)
	switch {
	case err != nil:
	case slices.Equal(ends, w.last.Position):
		err = w.checkUnclaimed(ctx, to.Folder)
	case !continues(ends, w.last.Position):
		err = w.restart(ctx, to.Folder, source.Header, ends)
	default:
		if err = w.writeSegment(ctx, to, source); errors.Is(err, messages.Gone) {
			w.Logger.Warn("cannot continue the backup's log", "event", "backup_failed", "error", err)
			err = w.restart(ctx, to.Folder, source.Header, ends)
		}
	}
	return err
}

// continues reports whether logs with the given ends extend a position. They do not if partitions were
// added, or if the servers' disks were rolled back.
func continues(ends, position []uint64) bool {
	return slices.EqualFunc(ends, position, func(end, at uint64) bool { return end >= at })
}

// checkUnclaimed returns bucket.ErrTaken if the log has grown. An idle network writes nothing, so it
// would not notice a claim otherwise.
func (w *Writer) checkUnclaimed(ctx context.Context, f bucket.Folder) error {
	switch _, err := f.Header(ctx, f.LogKey(w.next)); {
	case errors.Is(err, messages.NotFound):
		return nil
	case err == nil || bucket.Unusable(err):
		return bucket.ErrTaken
	default:
		return err
	}
}

func (w *Writer) header(kind bucket.Kind, h archive.Header, position []uint64) bucket.Header {
	return bucket.Header{Kind: kind, Network: h.Network, Former: h.Former, Generation: w.last.Generation, Time: h.Began, Position: position, Start: w.last.Start, Base: w.base, Heartbeat: true}
}

// restart continues the log from the given ends. It is useless until a later base is stored.
func (w *Writer) restart(ctx context.Context, f bucket.Folder, h archive.Header, ends []uint64) error {
	start := w.header(bucket.KindStart, h, ends)
	start.Start, start.Generation = w.next, bucket.Generation(uuid.NewString())
	if err := f.Mark(ctx, w.next, start); err != nil {
		return err
	}
	w.next, w.last = w.next+1, start
	return nil
}

// writeSegment writes the entries after the last position. A segment ends with a few entries beyond its
// own position, which a restore needs to make the groups consistent. The next segment repeats them.
func (w *Writer) writeSegment(ctx context.Context, to Destination, source backup.Source) error {
	var after []*messages.Position
	for group, index := range w.last.Position {
		after = append(after, &messages.Position{Group: uint32(group), Index: index})
	}
	var written bucket.Header
	err := to.Folder.Create(ctx, to.Folder.LogKey(w.next), to.Recipients, func(object *bucket.Writer) error {
		source.Sink = &sink{Destination: to, number: w.next, has: w.recent.has, stored: w.recent.add,
			begin: func(h archive.Header, blobs []messages.Reference) error {
				written = w.header(bucket.KindSegment, h, h.Whole)
				written.Blobs = hashes(blobs)
				return object.Begin(written)
			}}
		return backup.Write(ctx, source, after, object)
	})
	if err != nil {
		return err
	}
	w.next, w.last = w.next+1, written
	// A record is itself a log entry. The segment with that entry follows too soon to cause another.
	w.unrecorded = w.unrecorded || w.restorable() && w.Now().Sub(w.recordedAt) >= recordInterval
	return nil
}
