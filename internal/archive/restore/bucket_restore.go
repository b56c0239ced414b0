package restore

import (
	"context"
	"os"
	"path/filepath"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/blob"
)

// Restore creates a data directory from a continuous backup. It writes nothing to the bucket. On
// failure it leaves nothing behind.
func (r Remote) Restore(ctx context.Context, o Options) (restored Restored, err error) {
	if err := checkEmpty(o.Dir); err != nil {
		return restored, err
	}
	c := &bucketCopy{Remote: r, options: o, root: filepath.Join(o.Dir, workDir)}
	if c.folder, err = bucket.Choose(ctx, r.Store, o.At); err != nil {
		return restored, err
	}
	discard, err := clearWorkDir(o.Dir)
	if err != nil {
		return restored, err
	}
	defer func() {
		if err != nil {
			_ = c.close() // its files are deleted
			discard()
		}
	}()
	if err := c.openBlobs(); err != nil {
		return restored, err
	}
	if err := c.start(ctx); err != nil {
		return restored, err
	}
	if restored.LostBlobs, err = c.complete(ctx); err != nil {
		return restored, err
	}
	restored.Network = uuid.NewString()
	return c.finish(restored)
}

func (c *bucketCopy) openBlobs() (err error) {
	if err := os.MkdirAll(c.root, 0o700); err != nil {
		return err
	}
	c.blobs, err = blob.Open(blob.Config{Dir: filepath.Join(c.root, blob.Dir), Logger: c.options.Logger})
	return err
}

// complete applies the rest of the log, and downloads the blobs.
func (c *bucketCopy) complete(ctx context.Context) (LostBlobs, error) {
	if err := c.catchUp(ctx); err != nil {
		return LostBlobs{}, err
	}
	if err := c.checkEnd(ctx); err != nil {
		return LostBlobs{}, err
	}
	return c.completeBlobs(ctx)
}
