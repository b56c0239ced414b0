package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// Blobs reads the network's blobs for a backup.
type Blobs interface {
	// Query reads a partition's records linearizably.
	Query(context.Context, messages.GroupID, *messages.BlobsQuery) (*messages.BlobRecords, error)
	Lease(context.Context, messages.GroupID, *messages.LeaseBlobs) error
	// Open returns an error of kind Gone if no copy of the blob exists.
	Open(context.Context, messages.GroupID, messages.Reference) (io.ReadSeekCloser, error)
}

const (
	opBackup     = "back up network"
	recordsLimit = 4096 // per query
	// logLeaseStep is the precision of an incremental backup's lease. Backups within one step share a
	// lease. One more step allows for differences between the partitions' clocks.
	logLeaseStep = int64(30 * time.Second / time.Microsecond)
)

// errFirstBlob means that the network stored its first blob during a backup that has no lease.
var errFirstBlob = errors.New("the backup needs a lease")

// blobSet finds, leases and copies the blobs of one backup.
type blobSet struct {
	Source
	full  bool
	lease *lease // nil if there are no blobs
	refs  []messages.Reference
	in    map[blob.Hash][]messages.GroupID
}

// inUse reports whether any partition has ever had a blob. Backups of other networks write no lease.
func (s *blobSet) inUse(ctx context.Context) (bool, error) {
	for group := messages.GroupID(1); s.Blobs != nil && int(group) < s.Header.Groups; group++ {
		if head, err := s.Blobs.Query(ctx, group, &messages.BlobsQuery{}); err != nil || head.GetVersion() > 0 {
			return err == nil, err
		}
	}
	return false, nil
}

// prepare leases all blobs for a full backup. It must precede the snapshots.
func (s *blobSet) prepare(ctx context.Context) error {
	if !s.full {
		return nil
	}
	used, err := s.inUse(ctx)
	if used {
		s.lease, err = startLease(ctx, s.Blobs, s.Header.Groups, uuid.NewString(), 0)
	}
	return err
}

// close ends a full backup's lease. That of an incremental backup is left to expire, because it also
// protects the blobs of the next one.
func (s *blobSet) close(ctx context.Context) {
	switch {
	case s.lease == nil:
	case s.full:
		s.lease.end(ctx)
	default:
		s.lease.stop()
	}
}

// find lists the blobs that the snapshots and their entries up to last can name.
func (s *blobSet) find(ctx context.Context, held []Snapshot, last []uint64) error {
	if s.lease != nil {
		return s.findAll(ctx)
	}
	if used, err := s.inUse(ctx); !used {
		return err
	}
	if s.full {
		return errFirstBlob
	}
	return s.findSealed(ctx, held, last)
}

func (s *blobSet) add(group messages.GroupID, r messages.Reference) {
	if s.in[r.Hash] == nil {
		s.refs = append(s.refs, r)
	}
	s.in[r.Hash] = append(s.in[r.Hash], group)
}

// findAll lists the current records. They include all earlier ones, unless the lease has expired.
func (s *blobSet) findAll(ctx context.Context) error {
	for group := messages.GroupID(1); int(group) < s.Header.Groups; group++ {
		for q, more := (&messages.BlobsQuery{Limit: recordsLimit}), true; more; {
			page, err := s.Blobs.Query(ctx, group, q)
			if err != nil {
				return err
			}
			for _, b := range page.GetRecords() {
				if q.After = b.Hash; s.needs(ctx, group, b) {
					s.add(group, b.Reference())
				}
			}
			more = len(page.GetRecords()) == recordsLimit
		}
	}
	return s.lease.renew(ctx)
}

// needs reports whether a full backup must have a blob. One without references is included unless it
// is lost, because the backup's log can name it without sealing it again.
func (s *blobSet) needs(ctx context.Context, group messages.GroupID, b *messages.BlobRecord) bool {
	if b.Names > 0 || b.Released >= s.Header.Began {
		return true
	}
	if b.Sealed == nil {
		return false
	}
	data, err := s.Blobs.Open(ctx, group, b.Reference())
	if err == nil {
		data.Close()
	}
	return !errors.Is(err, messages.Gone)
}

// findSealed lists and leases the blobs that an incremental backup's entries seal. Any other blob
// that the entries name is in an earlier backup.
func (s *blobSet) findSealed(ctx context.Context, held []Snapshot, last []uint64) (err error) {
	sealed, since := make([][]messages.Reference, len(held)), int64(math.MaxInt64)
	for i := 1; i < len(held) && err == nil; i++ {
		err = held[i].Entries(ctx, func(e raftstore.Entry) error {
			refs, at, err := sealedBy(e)
			if len(refs) > 0 && e.Index <= last[i] {
				sealed[i], since = append(sealed[i], refs...), min(since, at)
			}
			return err
		})
	}
	if err != nil || since == math.MaxInt64 {
		return err
	}
	since = max(0, since/logLeaseStep-1) * logLeaseStep
	if s.lease, err = startLease(ctx, s.Blobs, len(held), fmt.Sprint("log-", since), since); err != nil {
		return err
	}
	for i, refs := range sealed {
		for batch := range slices.Chunk(messages.Distinct(refs), recordsLimit) {
			q := new(messages.BlobsQuery)
			for _, r := range batch {
				q.Hashes = append(q.Hashes, r.Hash[:])
			}
			page, err := s.Blobs.Query(ctx, messages.GroupID(i), q)
			if err != nil {
				return err
			}
			if len(page.GetRecords()) < len(batch) {
				return errDropped
			}
			for _, b := range page.Records {
				if b.Sealed != nil {
					s.add(messages.GroupID(i), b.Reference())
				}
			}
		}
	}
	return nil
}

var errDropped = messages.Errorf(messages.Gone, opBackup, "", "a blob (a file or large binary value) was deleted before the incremental backup could copy it").WithHint("start with a full backup")

// sealedBy returns the blobs that an entry seals, without their sizes, and the entry's time.
func sealedBy(e raftstore.Entry) (refs []messages.Reference, at int64, err error) {
	entry, err := messages.DecodeEntry(e.Data)
	for _, c := range entry.Commands {
		if c.Type == messages.CommandSealBlobs {
			seal := new(messages.SealBlobs)
			err = errors.Join(err, proto.Unmarshal(c.Body, seal))
			for _, b := range seal.Blobs {
				refs = append(refs, b.Reference())
			}
		}
	}
	return refs, entry.Time, err
}

// write writes the data of the blobs that the client lacks.
func (s *blobSet) write(ctx context.Context, w *archive.Writer) error {
	for hash := range slices.Chunk(s.KnownBlobs, len(blob.Hash{})) {
		delete(s.in, blob.Hash(hash))
	}
	for _, r := range s.refs {
		if s.in[r.Hash] == nil {
			continue
		}
		switch err := s.copy(ctx, w, r); {
		case errors.Is(err, messages.Gone) && !s.full:
			return errDropped
		case errors.Is(err, messages.Gone):
			if err := s.lease.renew(ctx); err != nil {
				return err
			}
			return messages.Errorf(messages.NotFound, opBackup, "", "blob %x (%d bytes) is lost, so the backup would be incomplete", r.Hash, r.Size).
				WithHint("upload the same data again with `flowcli blob put FILE`, or wait until the calls that use the blob have been deleted")
		case errors.Is(err, blob.ErrMismatch):
			return messages.Errorf(messages.Unavailable, opBackup, "", "a copy of blob %x is damaged", r.Hash).
				WithHint("restart the servers one at a time, so that they verify their copies again. If the blob is in S3, delete its object and upload the same data again")
		case err != nil:
			return err
		}
	}
	return nil
}

// copy writes a blob from the first partition that can read it.
func (s *blobSet) copy(ctx context.Context, w *archive.Writer, r messages.Reference) (failure error) {
	for _, group := range s.in[r.Hash] {
		data, err := s.Blobs.Open(ctx, group, r)
		if err == nil {
			defer data.Close()
			return w.Blob(r, data)
		}
		if failure == nil || !errors.Is(err, messages.Gone) {
			failure = err
		}
	}
	return failure
}
