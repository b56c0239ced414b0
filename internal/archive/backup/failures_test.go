package backup

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"testing"

	"github.com/elasticcode/flow/internal/fault/failtest"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

type failingSnapshot struct {
	Snapshot
	run  *failtest.Run
	open *int
}

func (s failingSnapshot) Entries(ctx context.Context, take func(raftstore.Entry) error) error {
	return s.run.Write("entries", func() error { return s.Snapshot.Entries(ctx, take) })
}

func (s failingSnapshot) State(ctx context.Context, to io.Writer) error {
	return s.run.Write("state", func() error { return s.Snapshot.State(ctx, to) })
}

func (s failingSnapshot) Close() { *s.open-- }

type failingBlobs struct {
	Blobs
	run *failtest.Run
}

func (b failingBlobs) Query(ctx context.Context, group messages.GroupID, q *messages.BlobsQuery) (*messages.BlobRecords, error) {
	return failtest.Get(b.run, "query", func() (*messages.BlobRecords, error) { return b.Blobs.Query(ctx, group, q) })
}

func (b failingBlobs) Lease(ctx context.Context, group messages.GroupID, l *messages.LeaseBlobs) error {
	name := "lease"
	if l.Duration == 0 {
		name = "release"
	}
	return b.run.Write(name, func() error { return b.Blobs.Lease(ctx, group, l) })
}

func (b failingBlobs) OpenVerified(ctx context.Context, group messages.GroupID, r messages.Reference) (io.ReadSeekCloser, error) {
	return failtest.Get(b.run, "open", func() (io.ReadSeekCloser, error) { return b.Blobs.OpenVerified(ctx, group, r) })
}

type failingFile struct {
	to  io.Writer
	run *failtest.Run
}

func (f failingFile) Write(b []byte) (int, error) {
	return failtest.Get(f.run, "write", func() (int, error) { return f.to.Write(b) })
}

func TestBackupIsCompleteOrFails(t *testing.T) {
	for _, after := range [][]*messages.Position{nil, fromStart} {
		var want []byte
		failtest.Each(t, func(r *failtest.Run) error {
			w, open := newBlobWorld(t), 0
			w.upload("one")
			w.group.bytes, w.source.Header.Began = []byte("state"), w.Now
			source := w.source
			source.Blobs = failingBlobs{w, r}
			source.Groups = func(context.Context) (int, error) { return 2, r.Check("groups") }
			source.ReadIndex = func(ctx context.Context, id messages.GroupID) (uint64, error) {
				return failtest.Get(r, "read index", func() (uint64, error) { return w.source.ReadIndex(ctx, id) })
			}
			source.Snapshot = func(ctx context.Context, id messages.GroupID, after []uint64) (Snapshot, error) {
				return failtest.Get(r, "snapshot", func() (Snapshot, error) {
					open++
					s, err := w.source.Snapshot(ctx, id, after)
					return failingSnapshot{s, r, &open}, err
				})
			}
			var file bytes.Buffer
			err := Write(t.Context(), source, after, failingFile{&file, r})
			// A lease that is not released expires.
			if wrong := r.Reported(err); wrong != nil && !r.FailedAt("release") {
				return wrong
			}
			if r.Stop(); r.Clean() {
				want = file.Bytes()
			} else if err != nil {
				file.Reset()
				err = Write(t.Context(), source, after, &file)
			}
			if err != nil || open != 0 || !bytes.Equal(file.Bytes(), want) {
				return fmt.Errorf("the backup has %d bytes, want %d; %d snapshots are open: %v", file.Len(), len(want), open, err)
			}
			return nil
		})
	}
}
