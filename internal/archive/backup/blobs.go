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
	"golang.org/x/sync/errgroup"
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
	// Audit finds the sealed records whose data is lost.
	Audit(context.Context, messages.GroupID, []*messages.BlobRecord) blob.Audit
	// OpenVerified returns an error of kind Gone if no intact copy of the blob exists, and so can a read.
	OpenVerified(context.Context, messages.GroupID, messages.Reference) (io.ReadSeekCloser, error)
}

const (
	opBackup     = "back up network"
	recordsLimit = 4096 // per query
	// concurrentPuts is how many blobs are sent to a Sink concurrently.
	concurrentPuts = 8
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

	lost    map[partitionBlob]bool
	omitted []messages.Reference // the lost blobs that have references
}

type partitionBlob struct {
	group messages.GroupID
	hash  blob.Hash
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
	if !used {
		return err
	}
	if s.lease, err = startLease(ctx, s.Blobs, s.Header.Groups, uuid.NewString(), 0); err != nil {
		return err
	}
	return s.findLost(ctx)
}

// findLost finds the blobs that neither the network nor the client has. They must be known before the
// backup starts, because its list of blobs comes first.
func (s *blobSet) findLost(ctx context.Context) error {
	known := s.known()
	s.lost = map[partitionBlob]bool{}
	for group := messages.GroupID(1); int(group) < s.Header.Groups; group++ {
		var records []*messages.BlobRecord
		err := s.eachRecord(ctx, group, func(b *messages.BlobRecord) {
			if b.Sealed != nil && !known(b.Reference().Hash) {
				records = append(records, b)
			}
		})
		if err != nil {
			return err
		}
		for _, r := range s.Blobs.Audit(ctx, group, records).Lost {
			s.lost[partitionBlob{group, r.Hash}] = true
		}
	}
	return nil
}

// known returns a function that reports whether the destination already has a blob.
func (s *blobSet) known() func(blob.Hash) bool {
	if s.Sink != nil {
		return s.Sink.Has
	}
	known := map[blob.Hash]bool{}
	for hash := range slices.Chunk(s.KnownBlobs, len(blob.Hash{})) {
		known[blob.Hash(hash)] = true
	}
	return func(h blob.Hash) bool { return known[h] }
}

// countOmitted returns the number of lost blobs that no other partition provides.
func (s *blobSet) countOmitted() int {
	return len(slices.DeleteFunc(messages.Distinct(slices.Clone(s.omitted)), func(r messages.Reference) bool { return s.in[r.Hash] != nil }))
}

func (s *blobSet) eachRecord(ctx context.Context, group messages.GroupID, visit func(*messages.BlobRecord)) error {
	for q := (&messages.BlobsQuery{Limit: recordsLimit}); ; {
		page, err := s.Blobs.Query(ctx, group, q)
		if err != nil {
			return err
		}
		for _, b := range page.GetRecords() {
			q.After = b.Hash
			visit(b)
		}
		if len(page.GetRecords()) < recordsLimit {
			return nil
		}
	}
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

// findAll lists the current records. They include all earlier ones, unless the lease has expired. A
// sealed blob without references is included, because the backup's log can name it without sealing it again.
func (s *blobSet) findAll(ctx context.Context) error {
	for group := messages.GroupID(1); int(group) < s.Header.Groups; group++ {
		err := s.eachRecord(ctx, group, func(b *messages.BlobRecord) {
			r, named := b.Reference(), b.Names > 0 || b.Released >= s.Header.Began
			switch lost := s.lost[partitionBlob{group, r.Hash}]; {
			case lost && named:
				s.omitted = append(s.omitted, r)
			case !lost && (named || b.Sealed != nil):
				s.add(group, r)
			}
		})
		if err != nil {
			return err
		}
	}
	return s.lease.renew(ctx)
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
	copies, ctx := errgroup.WithContext(ctx)
	copies.SetLimit(1)
	put := func(_ context.Context, r messages.Reference, data io.Reader) error { return w.Blob(r, data) }
	if s.Sink != nil {
		put = s.Sink.Put
		copies.SetLimit(concurrentPuts)
	}
	known := s.known()
	for _, r := range s.refs {
		if !known(r.Hash) {
			copies.Go(func() error { return s.explain(ctx, r, s.copy(ctx, put, r)) })
		}
	}
	return copies.Wait()
}

// explain converts the error of copying a blob.
func (s *blobSet) explain(ctx context.Context, r messages.Reference, err error) error {
	switch {
	case errors.Is(err, messages.Gone) && !s.full:
		return errDropped
	case errors.Is(err, messages.Gone):
		if err := s.lease.renew(ctx); err != nil {
			return err
		}
		return messages.Errorf(messages.NotFound, opBackup, "", "blob %x (%d bytes) was found to be lost or damaged during the backup", r.Hash, r.Size).
			WithHint("run the backup again, which then leaves the blob out")
	case errors.Is(err, blob.ErrMismatch):
		return messages.Errorf(messages.Unavailable, opBackup, "", "a copy of blob %x is damaged", r.Hash).
			WithHint("if the blob is in S3, delete its object. Then run the backup again")
	}
	return err
}

// copy writes a blob from the first partition that can read it.
func (s *blobSet) copy(ctx context.Context, put func(context.Context, messages.Reference, io.Reader) error, r messages.Reference) (failure error) {
	if err := ctx.Err(); err != nil {
		return err
	}
	for _, group := range s.in[r.Hash] {
		data, err := s.Blobs.OpenVerified(ctx, group, r)
		if err == nil {
			defer data.Close()
			return put(ctx, r, data)
		}
		if failure == nil || !errors.Is(err, messages.Gone) {
			failure = err
		}
	}
	return failure
}
