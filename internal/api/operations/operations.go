// Package operations serves network-wide administration: backups, pausing, and finishing an upgrade.
package operations

import (
	"context"
	"io"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// Backup writes a full backup of the network, or an incremental one after the given positions.
type Backup func(ctx context.Context, request *messages.BackupRequest, to io.Writer) error

// Service implements the methods of messages.Operations.
type Service struct {
	messagesconnect.UnimplementedOperationsHandler
	cluster backend.Cluster
	model   backend.Model
	backup  Backup
}

// New creates the service. If backup is nil, backups are unavailable.
func New(cluster backend.Cluster, replica backend.Model, backup Backup) *Service {
	return &Service{cluster: cluster, model: replica, backup: backup}
}

// chunkBytes is the size of a backup chunk.
const chunkBytes = 256 << 10

// Backup streams a backup as it is written.
func (s *Service) Backup(ctx context.Context, request *connect.Request[messages.BackupRequest], stream *connect.ServerStream[messages.BackupPiece]) error {
	if s.backup == nil {
		return messages.Errorf(messages.Unavailable, "back up network", "", "this node does not support backups")
	}
	out := &chunkWriter{stream: stream}
	if err := s.backup(ctx, request.Msg, out); err != nil {
		return err
	}
	return out.send(true)
}

// chunkWriter buffers writes into messages.
type chunkWriter struct {
	stream *connect.ServerStream[messages.BackupPiece]
	held   []byte
}

func (p *chunkWriter) Write(b []byte) (int, error) {
	if p.held = append(p.held, b...); len(p.held) < chunkBytes {
		return len(b), nil
	}
	return len(b), p.send(false)
}

func (p *chunkWriter) send(last bool) error {
	err := p.stream.Send(&messages.BackupPiece{Data: p.held, Last: last})
	p.held = p.held[:0]
	return err
}

// BackupKept records the start time of a backup that was stored successfully.
func (s *Service) BackupKept(ctx context.Context, request *connect.Request[messages.BackupKeptRequest]) (*connect.Response[messages.ObjectResponse], error) {
	return s.set(ctx, "network.backup_at", &messages.Network{BackupAt: request.Msg.Began})
}

// Pause suspends slots and schedules across the network.
func (s *Service) Pause(ctx context.Context, _ *connect.Request[messages.PauseRequest]) (*connect.Response[messages.ObjectResponse], error) {
	return s.set(ctx, "network.paused", &messages.Network{Paused: true})
}

// Resume undoes Pause.
func (s *Service) Resume(ctx context.Context, _ *connect.Request[messages.ResumeRequest]) (*connect.Response[messages.ObjectResponse], error) {
	return s.set(ctx, "network.paused", &messages.Network{})
}

// FinishUpgrade raises the network's feature level to what all its nodes support.
func (s *Service) FinishUpgrade(ctx context.Context, _ *connect.Request[messages.FinishUpgradeRequest]) (*connect.Response[messages.ObjectResponse], error) {
	var level uint32
	if err := s.model.View(ctx, func(view kv.View, _ uint64) error {
		level, _ = model.NextFeatureLevel(view)
		return nil
	}); err != nil {
		return nil, err
	}
	return s.change(ctx, &messages.RaiseFeatureLevel{Level: level})
}

// set changes a field of the network.
func (s *Service) set(ctx context.Context, field string, n *messages.Network) (*connect.Response[messages.ObjectResponse], error) {
	var id string
	if err := s.model.View(ctx, func(view kv.View, _ uint64) error {
		id, _, _ = model.Network(view)
		return nil
	}); err != nil {
		return nil, err
	}
	return s.change(ctx, &messages.Update{Kind: messages.Kind_KIND_NETWORK, Name: id, Fields: []string{field}, Object: &messages.Object{Spec: &messages.Object_Network{Network: n}}})
}

func (s *Service) change(ctx context.Context, m proto.Message) (*connect.Response[messages.ObjectResponse], error) {
	guard.Sign(ctx, m)
	reply, position, err := s.cluster.Propose(ctx, messages.Meta, m)
	if err != nil {
		return nil, err
	}
	if refused := reply.GetError(); refused != nil {
		return nil, refused.Err()
	}
	return connect.NewResponse(&messages.ObjectResponse{Object: model.Redacted(reply.GetChanged().GetObject()), Position: position}), nil
}
