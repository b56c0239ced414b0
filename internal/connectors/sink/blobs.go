package sink

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/elasticcode/flow/messages"
)

// slowestCopy is the rate, in bytes per second, from which the time limit for blobs is derived.
const slowestCopy = 1 << 20

// BlobFile is an open blob.
type BlobFile interface {
	io.ReaderAt
	io.Closer
}

// blobTarget is a Target that can store blobs.
type blobTarget interface {
	// WriteBlob returns once a blob is stored durably. It calls open only if the blob is missing.
	WriteBlob(ctx context.Context, r messages.Reference, open func() (BlobFile, error)) error
}

var errNoBlobs = errors.New("blobs (files and binary data) can be exported only to a directory or to S3")

// blobName returns the path of a blob, relative to the sink's address.
func blobName(r messages.Reference) string { return "blobs/" + hex.EncodeToString(r.Hash[:]) }

// copyLimit returns the additional time that a write gets for its blobs.
func copyLimit(blobs []messages.Reference) time.Duration {
	const longest = 30 * 24 * time.Hour
	var limit time.Duration
	for _, r := range blobs {
		limit = min(limit+time.Duration(1+r.Size/slowestCopy)*time.Second, longest)
	}
	return limit
}

// copyBlobs stores blobs in a target. It skips lost blobs, which would block the sink forever.
func (s *stream) copyBlobs(ctx context.Context, target Target, blobs []messages.Reference) error {
	for _, r := range blobs {
		to, ok := target.(blobTarget)
		if !ok {
			return errNoBlobs
		}
		var unreadable error
		err := to.WriteBlob(ctx, r, func() (data BlobFile, _ error) {
			data, unreadable = s.partition.OpenBlob(ctx, r)
			return data, unreadable
		})
		if errors.Is(unreadable, messages.Gone) {
			s.logger.Warn("cannot copy a lost blob to the sink", "blob", blobName(r))
		} else if err != nil {
			return fmt.Errorf("copy a blob: %w", err)
		}
	}
	return nil
}

func (t *redactingTarget) WriteBlob(ctx context.Context, r messages.Reference, open func() (BlobFile, error)) error {
	to, ok := t.Target.(blobTarget)
	if !ok {
		return errNoBlobs
	}
	return redact(to.WriteBlob(ctx, r, open), t.password)
}
