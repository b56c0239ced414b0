package node

import (
	"context"
	"io"

	"github.com/elasticcode/flow/messages"
)

// apiBlobs gives the API access to the data of blobs.
type apiBlobs struct{ node *Node }

func (b apiBlobs) MakeRoom(size int64) error { return b.node.blobs.Store.MakeRoom(size) }

func (b apiBlobs) Put(from io.Reader) (messages.Reference, func(), error) {
	return b.node.blobs.Store.Put(from)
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
