package backup

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/node/query"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// querier is a Snapshot whose state can be queried.
type querier interface {
	query(context.Context, *messages.QueryRequest) (*messages.QueryResponse, error)
}

// Held has snapshots of some partitions of a running network, and a lease on their blobs.
type Held struct {
	blobs     Blobs
	snapshots map[messages.GroupID]Snapshot
}

// Hold takes a snapshot of each of some partitions, and keeps them until read returns.
func Hold(ctx context.Context, source Source, groups []messages.GroupID, read func(*Held) error) error {
	l, err := startLease(ctx, someGroups{source.Blobs, groups}, source.Header.Groups, uuid.NewString(), 0)
	defer l.end(ctx)
	if err != nil {
		return err
	}
	h := &Held{source.Blobs, map[messages.GroupID]Snapshot{}}
	for _, group := range groups {
		s, err := source.Snapshot(ctx, group, nil)
		if err != nil {
			return err
		}
		defer s.Close()
		h.snapshots[group] = s
	}
	return read(h)
}

// someGroups leases the blobs of only some partitions, so that the others need not be available.
type someGroups struct {
	Blobs
	groups []messages.GroupID
}

func (s someGroups) Lease(ctx context.Context, group messages.GroupID, m *messages.LeaseBlobs) error {
	if !slices.Contains(s.groups, group) {
		return nil
	}
	return s.Blobs.Lease(ctx, group, m)
}

// Query reads a partition's snapshot.
func (h *Held) Query(ctx context.Context, group messages.GroupID, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	q.Group = uint32(group)
	return querySnapshot(ctx, h.snapshots[group], q)
}

// OpenBlob reads a blob that a snapshot names. It returns an error of kind Gone if no intact copy exists.
func (h *Held) OpenBlob(ctx context.Context, group messages.GroupID, r messages.Reference) (io.ReadCloser, error) {
	return h.blobs.OpenVerified(ctx, group, r)
}

func querySnapshot(ctx context.Context, s Snapshot, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	if s, ok := s.(querier); ok {
		return s.query(ctx, q)
	}
	return nil, fmt.Errorf("internal error: partition %d has no snapshot to query", q.Group)
}

func (c *replicaSnapshot) query(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if c.held == nil || c.replica.ID() == messages.Meta {
		return nil, fmt.Errorf("internal error: the snapshot of %s cannot be queried", c.replica.ID().Name())
	}
	response := new(messages.QueryResponse)
	return response, c.held.Read(func(view kv.View) error { return query.Dispatch(view, q, response, time.Now().UnixMicro()) })
}

// The response to a query is one of these bytes, followed by a message.
const (
	queryResult  = iota // a QueryResponse
	queryRefusal        // an ErrorInfo
)

func (c *peerSnapshot) query(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	request, err := proto.MarshalOptions{}.MarshalAppend(binary.BigEndian.AppendUint32([]byte{wantQuery}, uint32(proto.Size(q))), q)
	if err != nil {
		return nil, err
	}
	var reply bytes.Buffer
	err = c.request(ctx, request, func(part []byte) error {
		_, err := reply.Write(part)
		return err
	})
	if err != nil {
		return nil, messages.Errorf(messages.Unavailable, "read", messages.GroupID(q.Group).Name(), "the node with the snapshot did not respond: %v", err)
	}
	if kind, _ := reply.ReadByte(); kind == queryRefusal {
		refusal := new(messages.ErrorInfo)
		if err := proto.Unmarshal(reply.Bytes(), refusal); err != nil {
			return nil, err
		}
		return nil, refusal.Err()
	}
	response := new(messages.QueryResponse)
	return response, proto.Unmarshal(reply.Bytes(), response)
}

// serveQuery responds to the request of peerSnapshot.query.
func serveQuery(ctx context.Context, held Snapshot, in io.Reader, out io.Writer) error {
	var size uint32
	if err := binary.Read(in, binary.BigEndian, &size); err != nil {
		return err
	}
	request, err := io.ReadAll(io.LimitReader(in, int64(size)))
	if err != nil {
		return err
	}
	q := new(messages.QueryRequest)
	if err := proto.Unmarshal(request, q); err != nil {
		return err
	}
	kind, reply := byte(queryResult), proto.Message(nil)
	reply, err = querySnapshot(ctx, held, q)
	if refusal, ok := errors.AsType[*messages.Error](err); ok {
		kind, reply = queryRefusal, refusal.Info()
	} else if err != nil {
		return err
	}
	encoded, err := proto.MarshalOptions{}.MarshalAppend([]byte{kind}, reply)
	if err == nil {
		_, err = out.Write(encoded)
	}
	return err
}
