// Package exports serves the methods that export actors and calls, and that import actors.
package exports

import (
	"context"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/blobs"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/archive/export"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

const opExport = "export"

// Snapshots takes a snapshot of each of some partitions, and keeps them and their blobs until read returns.
type Snapshots func(ctx context.Context, groups []messages.GroupID, read func(export.Source) error) error

// Service serves Operations/Export and Operations/Import.
type Service struct {
	cluster   backend.Cluster
	reads     *backend.Reader
	blobs     *blobs.Service
	snapshots Snapshots
}

// New creates the service. If snapshots is nil, exports are unavailable.
func New(cluster backend.Cluster, reads *backend.Reader, stored *blobs.Service, snapshots Snapshots) *Service {
	return &Service{cluster, reads, stored, snapshots}
}

// Export streams an export, after adding it to the audit log.
func (s *Service) Export(ctx context.Context, request *connect.Request[messages.ExportDataRequest], stream *connect.ServerStream[messages.ExportPiece]) error {
	return rpc.Annotate(ctx, s.export(ctx, request.Msg, stream.Send), opExport, "")
}

func (s *Service) export(ctx context.Context, m *messages.ExportDataRequest, send func(*messages.ExportPiece) error) error {
	began := time.Now()
	var plan *export.Plan
	err := s.model(ctx, func(view kv.View) (err error) {
		plan, err = export.NewPlan(view, m)
		return err
	})
	if err != nil {
		return err
	}
	if s.snapshots == nil {
		return messages.Errorf(messages.Unavailable, opExport, "", "this node does not support exports")
	}
	if err := plan.CheckShards(ctx, s.reads); err != nil && !shard.IsMoving(err) { // before the audit record; Write checks the snapshots
		return err
	}
	owner := plan.Network
	if plan.Class != nil {
		owner = plan.Class.Processor
	}
	if err := s.record(ctx, &messages.RecordEdit{Verb: opExport, Kind: owner.GetKind(), Name: owner.GetId(), Field: describe(m)}); err != nil {
		return err
	}
	for attempt := 1; ; attempt++ {
		var isTorn bool // the snapshots disagree on where an actor is
		err := s.snapshots(ctx, plan.Groups, func(from export.Source) error {
			if err := send(new(messages.ExportPiece)); err != nil { // starts the heartbeats
				return err
			}
			if err := plan.CheckShards(ctx, from); err != nil {
				isTorn = shard.IsMoving(err)
				return err
			}
			return plan.Write(ctx, from, began.UnixMicro(), send)
		})
		if !isTorn || attempt == maxSnapshots {
			return err
		}
	}
}

// maxSnapshots limits how often an export takes its snapshots while actors move.
const maxSnapshots = 5

// describe returns the selectors of an export without their values, which can identify a person.
func describe(m *messages.ExportDataRequest) string {
	var parts []string
	add := func(selected bool, text string) {
		if selected {
			parts = append(parts, text)
		}
	}
	add(m.All, "everything")
	add(len(m.Ids) > 0, rpc.Count(len(m.Ids), "call"))
	add(m.Tag != "", "a tag")
	add(len(m.Actors) > 0, rpc.Count(len(m.Actors), "actor"))
	add(m.Class != "" && m.Where == nil, "class "+m.Class)
	add(m.Where != nil, "some of class "+m.Class)
	return strings.Join(parts, " and ")
}

// model reads the latest model.
func (s *Service) model(ctx context.Context, read func(kv.View) error) error {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	return s.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error { return read(view) })
}

// record adds to the audit log. A client cannot avoid the record by disconnecting.
func (s *Service) record(ctx context.Context, record *messages.RecordEdit) error {
	guard.Sign(ctx, record)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rpc.Patience)
	defer cancel()
	reply, _, err := s.cluster.Propose(ctx, messages.Meta, record)
	return rpc.Refusal(reply, err)
}
