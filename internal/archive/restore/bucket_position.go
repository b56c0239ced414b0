package restore

import (
	"cmp"
	"context"
	"slices"

	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/messages"
)

// applied returns the position of the object that the copy applied last.
func (c *bucketCopy) applied() bucket.Position {
	return bucket.Position{Generation: c.Generation, Number: c.Next - 1, Time: cmp.Or(c.Written, c.Position)}
}

// validate checks that the bucket has the object that the copy applied last. Otherwise the copy's next
// number means nothing there, so it loads the bucket's base, unless that would lose data.
func (c *bucketCopy) validate(ctx context.Context) error {
	held, err := c.folder.Holds(ctx, c.applied())
	if held || err != nil {
		return err
	}
	bases, err := c.folder.Bases(ctx)
	if err != nil || slices.Contains(bases, bucket.Base{Number: c.Next, Time: c.Header.Began}) {
		return err
	}
	base := bucket.Latest(bases, c.options.At)
	reach, err := c.folder.Reach(ctx, base)
	if err != nil {
		return err
	}
	if reach < c.Position {
		behind := messages.Errorf(messages.NotFound, "read backup", "", "the backup at this address does not reach %s, which was already downloaded", bucket.Format(c.Position))
		if c.standby {
			return behind.WithHint("check the address; if objects were deleted, wait for the network's next base backup, or promote the standby with --offline")
		}
		return behind
	}
	if err := c.load(ctx, base); err != nil {
		return err
	}
	c.warnf("the backup was moved, or objects were deleted; continuing with the base backup of %s", bucket.Format(base.Time))
	return nil
}
