// Package backup writes a backup of a running network, from snapshots of its groups on this node
// and on others. Package archive defines the file format.
package backup

import (
	"context"
	"errors"
	"io"

	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// Source is the network to back up.
type Source struct {
	Header    archive.Header
	Keys      func() string // the encryption keys for secrets, read after the snapshots are taken
	ReadIndex ReadIndex
	// Groups returns how many groups the network has now, according to the meta group's leader.
	Groups func(ctx context.Context) (int, error)
	// Snapshot takes a snapshot of a group, with Local or Request.
	Snapshot func(ctx context.Context, id messages.GroupID, after []uint64) (Snapshot, error)

	Blobs      Blobs  // optional
	KnownBlobs []byte // the hashes of the blobs whose data is omitted
	Sink       Sink   // optional
}

// Sink stores the data of a backup's blobs outside the backup.
type Sink interface {
	// Begin is called once, before the first byte of the backup is written.
	Begin(header archive.Header, blobs []messages.Reference) error
	// Has reports whether a blob is already stored.
	Has(blob.Hash) bool
	// Put stores a blob, or returns blob.ErrMismatch. It is called concurrently.
	Put(ctx context.Context, r messages.Reference, data io.Reader) error
}

// ErrGrown means that partitions were added, so that a backup would lack them. Write returns it
// before it has written anything.
var ErrGrown = messages.Errorf(messages.Gone, "back up network", "", "partitions were added since the previous backup, so a new full backup is needed")

// Write writes a backup. It first takes a snapshot of each group in turn. The log entries up to a
// point after the last snapshot let archive.Fit make the snapshots consistent. If after has a
// position for each group, the backup contains only the entries committed after those positions.
func Write(ctx context.Context, source Source, after []*messages.Position, to io.Writer) error {
	if len(source.KnownBlobs)%len(blob.Hash{}) != 0 {
		return messages.Errorf(messages.Invalid, opBackup, source.Header.Name, "the request field `known_blobs` must consist of 32-byte hashes")
	}
	err := write(ctx, source, after, to)
	if errors.Is(err, errFirstBlob) {
		err = write(ctx, source, after, to)
	}
	return err
}

func write(ctx context.Context, source Source, after []*messages.Position, to io.Writer) (err error) {
	header := source.Header
	held := make([]Snapshot, header.Groups)
	release := func() {
		for _, h := range held {
			if h != nil {
				h.Close()
			}
		}
		clear(held)
	}
	defer release()
	if err := setStart(&header, after); err != nil {
		return err
	}
	blobs := &blobSet{Source: source, full: len(after) == 0, in: map[blob.Hash][]messages.GroupID{}}
	defer blobs.close(ctx)
	if err := blobs.prepare(ctx); err != nil {
		return err
	}
	for _, i := range readOrder(header.Groups) {
		if held[i], err = source.Snapshot(ctx, messages.GroupID(i), header.After); err != nil {
			return err
		}
	}
	if len(after) > 0 { // must be read before the log ends below
		if header.Whole, err = source.LogEnds(ctx); err != nil {
			return err
		}
	}
	last, err := source.LogEnds(ctx)
	if err != nil {
		return err
	}
	groups, err := source.Groups(ctx) // read last, so that no entry can refer to a later partition
	if err != nil {
		return err
	}
	if groups != header.Groups {
		return ErrGrown
	}
	if err := blobs.find(ctx, held, last); err != nil {
		return err
	}
	header.Blobs, header.LostBlobs = len(blobs.refs), blobs.countOmitted()
	if source.Sink != nil {
		if err := source.Sink.Begin(header, blobs.refs); err != nil {
			return err
		}
	}
	w, err := archive.NewWriter(to, header)
	if err == nil {
		err = w.ListBlobs(blobs.refs)
	}
	if err != nil {
		return err
	}
	if err := w.Keys(source.Keys()); err != nil {
		return err
	}
	if err := writeSnapshots(ctx, w, held, last, len(after) == 0); err != nil {
		return err
	}
	release() // copying the blobs can take hours
	if err := blobs.write(ctx, w); err != nil {
		return err
	}
	return w.Close()
}

// readOrder returns the groups, with that of uploads last. No message links an upload to its deployment, so
// archive.Fit would not notice if only the deployment were in the backup.
func readOrder(groups int) (order []int) {
	for i := range groups {
		if i != int(messages.UploadsGroup) {
			order = append(order, i)
		}
	}
	if len(order) < groups {
		order = append(order, int(messages.UploadsGroup))
	}
	return order
}

// LogEnds returns the current end of each group's log.
func (s Source) LogEnds(ctx context.Context) ([]uint64, error) {
	all := make([]uint64, s.Header.Groups)
	for _, i := range readOrder(len(all)) {
		var err error
		if all[i], err = s.ReadIndex(ctx, messages.GroupID(i)); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// writeSnapshots writes each group's entries up to last, and then its state. Entries committed during
// the write are left out. With a slow disk, a busy network would otherwise add more than a restore
// can hold.
func writeSnapshots(ctx context.Context, w *archive.Writer, held []Snapshot, last []uint64, states bool) error {
	for i, h := range held {
		err := h.Entries(ctx, func(e raftstore.Entry) error {
			if e.Index > last[i] {
				return nil
			}
			return w.Entry(messages.GroupID(i), archive.Entry(e))
		})
		if err != nil {
			return err
		}
	}
	for i, h := range held {
		if !states {
			break
		}
		if err := w.State(messages.GroupID(i), func(to io.Writer) error { return h.State(ctx, to) }); err != nil {
			return err
		}
	}
	return nil
}

// setStart records in the header the entries after which an incremental backup starts.
func setStart(h *archive.Header, after []*messages.Position) error {
	if len(after) == 0 {
		return nil
	}
	h.After = make([]uint64, h.Groups)
	seen := map[uint32]bool{}
	for _, p := range after {
		if int(p.Group) < h.Groups {
			h.After[p.Group], seen[p.Group] = p.Index, true
		}
	}
	first := 0 // how many groups have a position, from the meta group on without a gap
	for seen[uint32(first)] {
		first++
	}
	if first == len(after) && first > 1 && first < h.Groups {
		return ErrGrown
	}
	if len(seen) != h.Groups || len(after) != h.Groups {
		return messages.Errorf(messages.Invalid, "back up network", h.Name, "the request field `after` has %d entries, but needs %d distinct ones; pass all the positions from the previous backup, or omit the field for a full backup", len(after), h.Groups)
	}
	return nil
}

// Snapshot is a group's state at one point in its log.
type Snapshot interface {
	// Entries calls take for each entry committed between the snapshot and now.
	Entries(ctx context.Context, take func(raftstore.Entry) error) error
	State(ctx context.Context, to io.Writer) error
	Close()
}
