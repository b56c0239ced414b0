// Package snapshots provides a running network as the source of a backup. It takes snapshots of
// local replicas, and exchanges them with other servers.
package snapshots

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/blobs"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/archive/backup"
	"github.com/elasticcode/flow/internal/archive/export"
	"github.com/elasticcode/flow/internal/node/membership"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// Service takes snapshots of groups for the backups of this node and of its peers.
type Service struct {
	Self     *membership.Self
	Keys     *trust.Keys
	Model    *replica.Model
	Replicas *replica.Set
	Members  *membership.View
	Streams  raft.StreamLayer
	Tasks    *sync.WaitGroup
	Now      func() time.Time
	Log      *slog.Logger

	// The node sets these fields later, before it serves peers or clients.
	Router *cluster.Router
	Blobs  *blobs.Service
}

// Backup writes a backup of the running network. See backup.Write.
func (s *Service) Backup(ctx context.Context, request *messages.BackupRequest, to io.Writer) error {
	for {
		source, err := s.BackupSource(ctx)
		if err != nil {
			return err
		}
		source.KnownBlobs = request.GetKnownBlobs()
		err = backup.Write(ctx, source, request.GetAfter(), to)
		if !errors.Is(err, backup.ErrGrown) || len(request.GetAfter()) > 0 {
			return err
		}
	}
}

// Hold calls read with snapshots of some partitions. See backup.Hold.
func (s *Service) Hold(ctx context.Context, groups []messages.GroupID, read func(export.Source) error) error {
	source, err := s.BackupSource(ctx)
	if err != nil {
		return err
	}
	return backup.Hold(ctx, source, groups, func(held *backup.Held) error { return read(held) })
}

// BackupSource returns the network as the source of a backup that starts now.
func (s *Service) BackupSource(ctx context.Context) (backup.Source, error) {
	header, err := s.LatestHeader(ctx)
	header.Began = s.Now().UnixMicro()
	groups := func(ctx context.Context) (int, error) {
		h, err := s.LatestHeader(ctx)
		return h.Groups, err
	}
	return backup.Source{Header: header, Keys: s.Keys.All, ReadIndex: s.Router.ReadIndex, Groups: groups, Snapshot: s.Snapshot, Blobs: blobs.ForBackup{Service: s.Blobs}}, err
}

// LatestHeader returns ArchiveHeader once this node's model has all committed changes.
func (s *Service) LatestHeader(ctx context.Context) (archive.Header, error) {
	index, err := s.Router.ReadIndex(ctx, messages.Meta)
	if err == nil {
		err = s.Model.WaitApplied(ctx, index)
	}
	if err != nil {
		return archive.Header{}, err
	}
	return replica.Read(s.Model, s.ArchiveHeader)
}

// ArchiveHeader describes the network, according to its model.
func (s *Service) ArchiveHeader(view kv.View) archive.Header {
	h := archive.Header{Node: s.Self.Name(), Version: messages.Version, Level: model.FeatureLevel(view)}
	id, partitions, _ := model.Network(view)
	h.Network, h.Groups = id, int(partitions)+1
	if o, ok := model.Get(view, messages.Kind_KIND_NETWORK, id); ok {
		h.Name, h.Former = o.Name, o.GetNetwork().GetFormerIds()
	}
	return h
}

// Snapshot takes a snapshot of a group, on this node or another. If after is set, it holds only the log
// position.
func (s *Service) Snapshot(ctx context.Context, id messages.GroupID, after []uint64) (backup.Snapshot, error) {
	if s.Replicas.Get(id) == nil {
		return s.RemoteSnapshot(ctx, id, after)
	}
	return s.localSnapshot(ctx, id, after)
}

func (s *Service) localSnapshot(ctx context.Context, id messages.GroupID, after []uint64) (backup.Snapshot, error) {
	rep := s.Replicas.Get(id)
	if rep == nil {
		return nil, messages.Errorf(messages.Unavailable, "back up network", id.Name(), "the node does not currently store the data requested for the backup; try again")
	}
	return backup.Local(ctx, rep.Group, s.Router.ReadIndex, after)
}

// DialTimeout limits the time to connect to a node that has a replica.
const DialTimeout = 5 * time.Second

// RemoteSnapshot requests a snapshot from a node that has a replica of the group.
func (s *Service) RemoteSnapshot(ctx context.Context, id messages.GroupID, after []uint64) (backup.Snapshot, error) {
	var failed error
	alive := s.Members.Alive()
	for _, holder := range s.Members.Holders(id) {
		if holder == s.Self.Node || !alive[holder] {
			continue
		}
		conn, err := s.Streams.Dial(raft.ServerAddress(holder), DialTimeout)
		if err == nil {
			var c backup.Snapshot
			if c, err = backup.Request(ctx, conn, id, after); err == nil {
				return c, nil
			}
		}
		failed = errors.Join(failed, fmt.Errorf("node %s: %w", s.Members.NameOf(holder), err))
	}
	if failed == nil {
		failed = errors.New("cannot reach any node that stores the data to back up; check that the nodes are running")
	}
	return nil, messages.Errorf(messages.Unavailable, "back up network", id.Name(), "%v", failed)
}

// Serve serves snapshots to other nodes until the node stops.
func (s *Service) Serve(ctx context.Context) {
	defer context.AfterFunc(ctx, func() { s.Streams.Close() })()
	for {
		conn, err := s.Streams.Accept()
		if err != nil {
			return
		}
		s.Tasks.Go(func() {
			stop := context.AfterFunc(ctx, func() { conn.Close() })
			defer stop()
			err := backup.Serve(ctx, conn, s.localSnapshot)
			if err != nil && !errors.Is(err, io.EOF) {
				s.Log.Debug("another node's backup was interrupted", "error", err)
			}
		})
	}
}
