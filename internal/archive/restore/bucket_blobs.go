package restore

import (
	"context"
	"errors"
	"io"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// anyPartition holds all blobs of a bucketCopy. The node finds each blob's partitions when it starts.
const anyPartition = 1

// fetchBlobs downloads the blobs that the copy lacks. It does not read those that it has, so that a
// promotion does not depend on their size. Unless required is set, it skips missing blobs that the
// backup does not list, because the network had lost those.
func (c *bucketCopy) fetchBlobs(ctx context.Context, refs []messages.Reference, required bool) error {
	files := &c.b.blobs
	var mu sync.Mutex // guards files
	fetches, ctx := errgroup.WithContext(ctx)
	fetches.SetLimit(concurrentReads)
	for _, r := range refs {
		fetches.Go(func() error {
			err := c.fetchBlob(ctx, r)
			mu.Lock()
			defer mu.Unlock()
			files.found[r.Hash] = err == nil
			switch {
			case !bucket.Unusable(err):
				return err
			case c.options.AllowLostBlobs || !required && !files.listed[r.Hash]:
				return nil
			}
			return withHint(err, "to restore without the affected data, use --allow-lost-blobs")
		})
	}
	return fetches.Wait()
}

func (c *bucketCopy) fetchBlob(ctx context.Context, r messages.Reference) error {
	switch {
	case c.blobs == nil:
		return c.verifyBlob(ctx, c.folder, r)
	case c.blobs.Holds(anyPartition, r):
		return nil
	case c.Store == nil:
		return messages.Errorf(messages.NotFound, "promote the standby", "", "the standby has not downloaded blob %x", r.Hash)
	}
	defer c.blobs.Pin(r)()
	if err := c.folder.ReadBlob(ctx, r.Hash, c.Keys, func(data io.Reader) error { return c.blobs.Receive(r, data) }); err != nil {
		return err
	}
	return errors.Join(c.blobs.Hold(anyPartition, []messages.Reference{r})...)
}

func (r Remote) verifyBlob(ctx context.Context, f bucket.Folder, ref messages.Reference) error {
	return f.ReadBlob(ctx, ref.Hash, r.Keys, func(data io.Reader) error { return blob.CopyVerified(io.Discard, data, ref) })
}

// completeBlobs downloads the blobs that the current states need, and returns those that are lost.
func (c *bucketCopy) completeBlobs(ctx context.Context) (LostBlobs, error) {
	if err := c.fetchRecorded(ctx, nil); err != nil {
		return LostBlobs{}, err
	}
	return c.b.holdBlobs()
}

// fetchRecorded fetches the blobs that have references, and those that can get one without being listed
// again.
func (c *bucketCopy) fetchRecorded(ctx context.Context, except map[messages.Reference]bool) error {
	var named, unnamed []messages.Reference
	err := c.b.eachBlob(func(b *messages.BlobRecord) {
		switch r := b.Reference(); {
		case except[r]:
		case b.Names > 0:
			named = append(named, r)
		case b.Sealed != nil:
			unnamed = append(unnamed, r)
		}
	})
	if err == nil {
		err = c.fetchBlobs(ctx, messages.Distinct(named), c.Header.LostBlobs == 0)
	}
	if err != nil {
		return err
	}
	return c.fetchBlobs(ctx, messages.Distinct(unnamed), false)
}

// sweepBlobs deletes the blobs that the network has deleted.
func (c *bucketCopy) sweepBlobs() error {
	clock, _ := c.blobs.Mark()
	keep := map[blob.Hash]bool{}
	if err := c.b.eachBlob(func(b *messages.BlobRecord) { keep[b.Reference().Hash] = true }); err != nil {
		return err
	}
	for group := messages.GroupID(1); group <= messages.MaxPartitions; group++ {
		c.blobs.Sweep(group, clock, keep)
	}
	clear(c.b.blobs.found)
	clear(c.b.blobs.listed)
	return c.blobs.Purge(c.blobs.Unheld())
}

func (b *workspace) eachBlob(visit func(*messages.BlobRecord)) (err error) {
	for _, g := range b.groups[1:] {
		err = errors.Join(err, g.View(func(view kv.View) error {
			for record := range value.Blobs(view, nil) {
				visit(record)
			}
			return nil
		}))
	}
	return err
}
