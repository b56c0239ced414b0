// Package codestore gives a server access to the commits and package lists that partitions store.
package codestore

import (
	"context"
	"io"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/blobs"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/servers"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// packChunk is the number of a pack's bytes in one response.
const packChunk = 1 << 20

// Store reads and writes the stored code of processors.
type Store struct {
	Model     *replica.Model
	Router    *cluster.Router
	Blobs     *blobs.Service
	TestClock bool
}

// StoredCode serves the request of a build on this node or on a worker node.
func (s *Store) StoredCode(ctx context.Context, r *messages.CodeRequest) (*messages.StoredCode, error) {
	o, err := replica.Read(s.Model, func(view kv.View) *messages.Object {
		o, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, r.Query.GetProcessor())
		return o
	})
	switch {
	case err != nil:
		return nil, err
	case o == nil:
		return nil, messages.Errorf(messages.NotFound, "read stored code", "", "the processor was deleted")
	}
	group, q := shard.Home(o.GetProcessor(), shard.StoredCode), proto.CloneOf(r.Query)
	q.Build = servers.SchedulerOf(o) + "/" + q.Build // one pool must not choose the packages of another
	if len(r.Packages) > 0 {
		if err := s.Propose(ctx, group, &messages.StoreCode{Processor: o.Id, Commit: q.Commit, Build: q.Build, Packages: r.Packages}); err != nil {
			return nil, err
		}
	}
	stored, err := s.Query(ctx, o.GetProcessor(), q)
	if err != nil || !q.Pack {
		return stored, err
	}
	if stored.PackSize == 0 {
		return s.readUpload(ctx, o.Id, r)
	}
	return stored, s.readPackChunk(ctx, group, stored, min(r.Offset, stored.PackSize))
}

// readPackChunk replaces the pack or the blob in a query's response with the chunk at an offset.
func (s *Store) readPackChunk(ctx context.Context, group messages.GroupID, stored *messages.StoredCode, offset uint64) error {
	refs := messages.UnpackBlobs(stored.Blob)
	if len(refs) == 0 {
		stored.Pack = stored.Pack[offset:]
		return nil
	}
	data, err := s.Blobs.OpenVerified(ctx, group, refs[0])
	if err != nil {
		return err
	}
	defer data.Close()
	if _, err := data.Seek(int64(offset), io.SeekStart); err != nil {
		return err
	}
	stored.Blob, stored.Pack = nil, make([]byte, min(stored.PackSize-offset, packChunk))
	_, err = io.ReadFull(data, stored.Pack)
	return err
}

// Query is a linearizable read of the code that a processor's home stores.
func (s *Store) Query(ctx context.Context, p *messages.Processor, q *messages.CodeQuery) (*messages.StoredCode, error) {
	index, err := s.Router.ReadIndex(ctx, shard.Home(p, shard.StoredCode))
	if err != nil {
		return nil, err
	}
	response, err := s.Router.Query(ctx, shardquery.Home(p, shard.StoredCode, &messages.QueryRequest{Index: index, Query: &messages.QueryRequest_Code{Code: q}}))
	return response.GetCode(), err
}

// Propose commits a command, and returns an error if the partition rejects it.
func (s *Store) Propose(ctx context.Context, group messages.GroupID, command proto.Message) error {
	reply, _, err := s.Router.Propose(ctx, group, command)
	if err != nil {
		return err
	}
	return reply.GetError().Err()
}

// StoresCode reports whether builds use stored code.
func (s *Store) StoresCode() bool {
	return !s.TestClock
}
