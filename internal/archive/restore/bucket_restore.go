package restore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// Restore creates a data directory from a continuous backup. It writes nothing to the bucket. If the
// bucket fails or ctx is cancelled after the base was loaded, the next Restore with the same options
// resumes. Any other failure leaves nothing behind.
func (r Remote) Restore(ctx context.Context, o Options) (restored Restored, err error) {
	if err := checkEmpty(o.Dir); err != nil {
		return restored, err
	}
	c := &bucketCopy{Remote: r, options: o, root: filepath.Join(o.Dir, workDir)}
	if c.folder, err = bucket.Choose(ctx, r.Store, o.At); err != nil {
		return restored, err
	}
	bases, err := c.folder.Bases(ctx)
	if err != nil {
		return restored, err
	}
	discard := func() { os.RemoveAll(c.root) }
	if c.canResume(bases) {
		// Without its progress, a restore that is killed starts again.
		err = errors.Join(c.reopen(), os.Remove(filepath.Join(c.root, progressFile)), syncDir(c.root))
	} else if discard, err = clearWorkDir(o.Dir); err == nil {
		if err = c.openBlobs(); err == nil {
			err = c.start(ctx)
		}
	}
	if err == nil {
		restored.LostBlobs, err = c.complete(ctx)
		if interrupted := errors.Is(err, messages.Unavailable) || errors.Is(err, context.Canceled); interrupted && c.suspend() == nil {
			return restored, fmt.Errorf("%w; run the same command again to resume", err)
		}
	}
	if err == nil {
		restored.Network = uuid.NewString()
		restored, err = c.finish(restored)
	}
	if err != nil {
		_ = c.close() // its files are deleted
		discard()
	}
	return restored, err
}

// suspend saves and closes an interrupted restore.
func (c *bucketCopy) suspend() error {
	c.standby, c.Until = true, c.until()
	return errors.Join(c.save(), c.close())
}

// canResume reports whether the directory has an interrupted restore of one of the bases to the same time.
func (c *bucketCopy) canResume(bases []bucket.Base) bool {
	var p progress
	saved, err := os.ReadFile(filepath.Join(c.root, progressFile))
	return err == nil && json.Unmarshal(saved, &p) == nil && p.Until == c.until() &&
		slices.ContainsFunc(bases, func(b bucket.Base) bool { return b.Time == p.Header.Began })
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
	bases, err := c.folder.Bases(ctx)
	if err == nil {
		err = c.catchUp(ctx)
	}
	if latest := bucket.Latest(bases, c.options.At); err == nil && latest.Number > c.Next && latest.Time > c.Position { // the log was deleted
		err = c.load(ctx, latest)
	}
	if err != nil {
		return LostBlobs{}, err
	}
	if err := c.checkEnd(ctx); err != nil {
		return LostBlobs{}, err
	}
	return c.completeBlobs(ctx)
}
