package node

import (
	"context"
	"io"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// apiBlobs gives the API access to the data of blobs.
type apiBlobs struct{ node *Node }

func (b apiBlobs) Put(ctx context.Context, group messages.GroupID, from io.Reader, size uint64) (messages.Reference, func(), error) {
	if err := b.node.formation.Await(ctx); err != nil {
		return messages.Reference{}, nil, err
	}
	return b.node.blobs.Put(ctx, group, from, size)
}

func (b apiBlobs) Open(ctx context.Context, group messages.GroupID, r messages.Reference) (io.ReadSeekCloser, error) {
	return b.node.blobs.Download(ctx, group, r)
}

func (b apiBlobs) OpenRange(ctx context.Context, group messages.GroupID, r messages.Reference) (io.ReadSeekCloser, error) {
	return b.node.blobs.DownloadRange(ctx, group, r)
}

func (b apiBlobs) ProbeStore(ctx context.Context, record *messages.BlobRecord) error {
	return b.node.blobs.ProbeStore(ctx, record)
}

func (b apiBlobs) Audit(ctx context.Context, group messages.GroupID, records []*messages.BlobRecord) blob.Audit {
	return b.node.blobs.Audit(ctx, group, records)
}
