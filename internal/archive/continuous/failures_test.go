package continuous

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/archive/backup"
	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/fault/failtest"
	"github.com/elasticcode/flow/messages"
)

func TestStatusNeverClaimsMoreThanTheBucketHas(t *testing.T) {
	f := newFixture(t)
	intact := f.Config
	to, _ := intact.Destination(t.Context())
	reach := func() (until int64) {
		periods, err := bucket.Periods(t.Context(), to.Folder.Store)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range periods {
			until = max(until, p.Until)
		}
		return until
	}
	failtest.Each(t, func(r *failtest.Run) error {
		f.server.Remove("")
		c, failing := intact, to
		failing.Folder.Store = failtest.Archive(r, to.Folder.Store)
		c.Destination = func(context.Context) (Destination, error) { return failing, r.Check("destination") }
		c.Record = func(context.Context, *messages.BackupStatus) error { return r.Check("record") }
		c.Source = func(ctx context.Context) (backup.Source, error) {
			return failtest.Get(r, "source", func() (backup.Source, error) { return intact.Source(ctx) })
		}
		f.Writer = New(c, &messages.BackupStatus{Since: 1})
		for range 2 { // a base and a segment
			began := f.micros.Load()
			f.steps(1, 1)
			if s := f.Status(); s.Position > 0 && s.Position > reach() || s.State == messages.BackupCurrent && s.Position < began {
				return fmt.Errorf("the step began at %d, the bucket reaches %d, and the status is %v", began, reach(), s)
			}
		}
		r.Stop()
		f.micros.Add(retryDelay.Microseconds())
		f.steps(2, 1)
		if s := f.Status(); s.State != messages.BackupCurrent || s.Position != reach() || s.GapFrom > s.GapUntil {
			return fmt.Errorf("after a retry, the bucket reaches %d, and the status is %v", reach(), s)
		}
		return nil
	})
}

func TestFailedPruningKeepsEveryBaseRestorable(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	to, _ := f.Destination(ctx)
	folder := to.Folder
	create := func(key string, h bucket.Header) string {
		if err := folder.Create(ctx, key, to.Recipients, func(w *bucket.Writer) error { return w.Begin(h) }); err != nil {
			t.Fatal(err)
		}
		return key
	}
	var log []string
	for number := range uint64(6) {
		log = append(log, create(folder.LogKey(number+1), bucket.Header{Kind: bucket.KindSegment}))
	}
	// Each base has its own blob, which is as old as the first base. Only that base has expired.
	needs, kept := map[string][]string{}, map[string]bool{}
	for i, number := range []uint64{2, 4, 6} {
		hash := blob.Hash{byte(number)}
		base := create(folder.BaseKey(bucket.Base{Number: number, Time: int64(number)}), bucket.Header{Kind: bucket.KindBase, Blobs: []blob.Hash{hash}})
		data := create(folder.BlobKey(bucket.Blob{Hash: hash, Number: 2, KeyID: to.Recipients.ID}), bucket.Header{Kind: bucket.KindBlob})
		needs[base] = append([]string{base, data}, log[number-2:]...)
		for _, key := range needs[base] {
			kept[key] = i > 0
		}
	}
	objects := map[string][]byte{}
	for _, key := range f.server.Keys("") {
		objects[key] = f.server.Object(key)
	}
	missing := func(key string) bool { return len(f.server.Keys(key)) == 0 }
	failtest.Each(t, func(r *failtest.Run) error {
		for key, data := range objects {
			f.server.SetObject(key, data)
		}
		err := prune(ctx, bucket.FolderOf(failtest.Archive(r, folder.Store), "n"), time.UnixMicro(5))
		for base, keys := range needs {
			if !missing(base) && slices.ContainsFunc(keys, missing) {
				return fmt.Errorf("%s cannot be restored from %v", base, f.server.Keys(""))
			}
		}
		if err != nil && r.Failed() {
			err = prune(ctx, folder, time.UnixMicro(5))
		}
		for key, want := range kept {
			if missing(key) == want {
				return fmt.Errorf("%s must be kept: %t; the bucket has %v", key, want, f.server.Keys(""))
			}
		}
		return err
	})
}
