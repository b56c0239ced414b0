package apitest

import (
	"context"
	"io"

	"github.com/elasticcode/flow/internal/api/blobs"
	"github.com/elasticcode/flow/internal/archive/export"
	"github.com/elasticcode/flow/internal/node/query"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// snapshots is a copy of some partitions.
type snapshots struct {
	states map[messages.GroupID]kv.View
	now    int64
	blobs  blobs.Store
}

// holdWith returns the function with which the API takes snapshots.
func (w *world) holdWith(store blobs.Store) func(context.Context, []messages.GroupID, func(export.Source) error) error {
	return func(_ context.Context, groups []messages.GroupID, read func(export.Source) error) error {
		w.Mu.Lock()
		s := snapshots{map[messages.GroupID]kv.View{}, w.now, store}
		for _, group := range groups {
			s.states[group] = w.Groups[group].state.Clone()
		}
		w.Mu.Unlock()
		return read(s)
	}
}

func (s snapshots) Query(_ context.Context, group messages.GroupID, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	q.Group = uint32(group)
	response := new(messages.QueryResponse)
	return response, query.Dispatch(s.states[group], q, response, s.now)
}

func (s snapshots) OpenBlob(ctx context.Context, group messages.GroupID, r messages.Reference) (io.ReadCloser, error) {
	return s.blobs.Open(ctx, group, r)
}
