package query

import (
	"context"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/messages"
)

type bufferKey struct{}

// WithBuffer returns a context in which this node's replicas read lists of calls into a buffer. Other nodes
// do not receive it, and return whole calls. The context's queries must run one at a time.
func WithBuffer(ctx context.Context, buffer *call.Buffer) context.Context {
	return context.WithValue(ctx, bufferKey{}, buffer)
}

// DispatchContext is like Dispatch, but uses the context's buffer if it has one.
func DispatchContext(ctx context.Context, view kv.View, request *messages.QueryRequest, to *messages.QueryResponse, now int64) error {
	buffer, _ := ctx.Value(bufferKey{}).(*call.Buffer)
	return dispatch(view, request, to, now, buffer)
}
