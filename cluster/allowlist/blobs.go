package allowlist

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// allowBlobs checks the handles that a function returned. The node must be running the call, and
// may use only the accounts of its pool's processors.
func (l *List) allowBlobs(ctx context.Context, from peer.Worker, q *messages.AllowBlobsRequest) ([]byte, error) {
	const op = "check blobs"
	call := messages.CallIDFrom(q.Call)
	if group := call.Partition(); group == messages.Meta || group > messages.MaxPartitions || len(q.Urls) > messages.MaxBlobBatch {
		return nil, deny(op, "the request has an invalid call ID, or too many handles (limit %d)", messages.MaxBlobBatch)
	}
	err := l.latest(ctx, messages.Meta, func() error {
		return l.withPool(from, func(view kv.View, pool Pool) error {
			if !pool.hasID(view, q.Processor) {
				return deny(op, "processor %.100q is not in this node's scheduler", q.Processor)
			}
			return nil
		})
	})
	if err != nil {
		return nil, err
	}
	session, err := l.config.Server.SessionOf(ctx, call)
	if err != nil && !errors.Is(err, messages.NotFound) && !errors.Is(err, messages.Gone) {
		return nil, err
	}
	if checkSession(from, session) != nil {
		return nil, deny(op, "this node is not running the call")
	}
	refs, err := l.config.Server.AllowBlobs(ctx, from.Node, call, q.Processor, q.Urls)
	if !q.Receipts {
		return messages.PackBlobs(refs), err
	}
	return encoded(&messages.AllowBlobsResponse{Blobs: messages.PackBlobs(refs), Receipts: l.issueReceipts(from.Node, call, refs)}, err)
}

// isArtifacts reports whether text is a JSON object of stored handles that is within the limits.
func isArtifacts(text []byte) bool {
	if len(text) == 0 || len(text) > messages.MaxInline {
		return false
	}
	var byName map[string]json.RawMessage
	if json.Unmarshal(text, &byName) != nil || !cluster.HasValidHandles(text) {
		return false
	}
	for _, value := range byName {
		if _, ok := messages.ReadBlob(value); !ok {
			return false
		}
	}
	return len(byName) > 0 && len(byName) <= messages.MaxArtifacts && len(messages.BlobsIn(text)) == len(byName)
}
