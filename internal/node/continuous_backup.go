package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/archive/continuous"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// kindBackupStatus responds with the BackupStatus that the node knows.
const kindBackupStatus = cluster.FirstFreeKind + 16

// backUpContinuously runs while this node leads the meta group. It starts a new writer whenever the
// backup's destination or recipients change.
func (n *Node) backUpContinuously(ctx context.Context) {
	var since int64 // of the running writer's settings
	var leaving sync.WaitGroup
	defer leaving.Wait()
	stop := func() {}
	defer func() { stop() }()
	for ctx.Err() == nil {
		changed := n.changes.changed()
		recorded, err := see(n, model.Backup) // fails only during shutdown
		to := recorded.GetTo()
		if state := recorded.GetState(); state == messages.BackupHeld || state == messages.BackupSuperseded {
			recorded = nil
		}
		if recorded.GetSince() != since {
			w := n.archiver.Load()
			stop()
			if now := n.boundary.now(); err == nil && w != nil && w.Status().To != to {
				leaving.Go(func() { w.Leave(ctx, now, to != "") })
			}
			if stop, since = func() {}, recorded.GetSince(); recorded != nil {
				stop = n.startBackupWriter(ctx, recorded)
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

func (n *Node) startBackupWriter(ctx context.Context, recorded *messages.BackupStatus) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	w, done := continuous.New(n.backupConfig(recorded), recorded), make(chan struct{})
	n.archiver.Store(w)
	go func() {
		defer close(done)
		w.Run(ctx)
	}()
	return func() {
		n.archiver.Store(nil)
		cancel()
		<-done
	}
}

// backupConfig configures a writer for the settings to which a status belongs.
func (n *Node) backupConfig(recorded *messages.BackupStatus) continuous.Config {
	opener := &backupOpener{node: n}
	return continuous.Config{Source: n.backupSource, Now: n.boundary.now, Logger: n.log, Erasures: backupErasures{n},
		Destination: func(ctx context.Context) (continuous.Destination, error) {
			settings, err := see(n, func(view kv.View) *messages.Network {
				o, _ := model.Get(view, messages.Kind_KIND_NETWORK, n.network())
				if model.Backup(view).GetSince() != recorded.Since {
					return nil
				}
				return o.GetNetwork()
			})
			if settings == nil {
				return continuous.Destination{}, cmp.Or(err, errors.New("the backup's settings have changed"))
			}
			return opener.open(ctx, settings)
		},
		Record: func(ctx context.Context, s *messages.BackupStatus) error {
			if s.SupersededBy != "" {
				n.log.Error("pausing the network, because a standby has replaced it", "event", "backup_superseded", "successor", s.SupersededBy)
			}
			return n.record(ctx, &messages.RecordBackup{Status: s})
		}}
}

// backupErasures implements continuous.Erasures.
type backupErasures struct{ node *Node }

func (b backupErasures) Latest() (through uint64, awaited bool) {
	due, _ := see(b.node, func(view kv.View) (due model.Purge) { // fails only during shutdown
		due, awaited = model.BaseDue(view)
		return due
	})
	return due.Through, awaited
}

func (b backupErasures) Record(ctx context.Context, m *messages.RecordErasureBackup) error {
	return b.node.record(ctx, m)
}

// backupOpener opens one destination. It reuses the connection until the secret's value changes.
type backupOpener struct {
	node       *Node
	store      blob.Archive
	secret     string
	recipients bucket.Recipients
}

func (o *backupOpener) open(ctx context.Context, settings *messages.Network) (to continuous.Destination, err error) {
	if o.node.boundary.openArchive == nil {
		return to, errors.New("this node does not support S3")
	}
	var value string
	var secret *string
	if settings.BackupSecret != "" {
		if value, err = o.node.Secret(ctx, settings.BackupSecret); err != nil {
			return to, err
		}
		secret = &value
	}
	if o.store == nil || o.secret != value {
		if o.recipients, err = bucket.ParseRecipients(settings.BackupRecipients); err != nil {
			return to, err
		}
		if o.store, err = o.node.boundary.openArchive(ctx, settings.BackupTo, secret); err != nil {
			return to, err
		}
		o.secret = value
	}
	keep := model.BackupKeep(settings)
	keep += o.node.unmeasured(keep) // a clock that jumps must not delete the backups from before the jump
	return continuous.Destination{Folder: bucket.FolderOf(o.store, settings.NetworkId), Recipients: o.recipients, Keep: keep}, nil
}

// checkBackup tests new settings.
func (n *Node) checkBackup(ctx context.Context, settings *messages.Network) error {
	to, err := (&backupOpener{node: n}).open(ctx, settings)
	if err != nil {
		return err
	}
	if err := to.Folder.Probe(ctx); err != nil {
		return fmt.Errorf("%w; the bucket must exist, and allow putting, getting, listing and deleting objects", err)
	}
	return nil
}

// localBackupStatus returns the status of this node's writer, or else the recorded one. It is nil if the
// network has no continuous backup.
func (n *Node) localBackupStatus() *messages.BackupStatus {
	s, _ := see(n, model.Backup) // a node without a model knows of no backup
	if s == nil {
		return nil
	}
	if s.State == messages.BackupCurrent { // only a writer can prove that
		s.State = messages.BackupStarting
	}
	if w := n.archiver.Load(); w != nil && s.State != messages.BackupSuperseded {
		if live := w.Status(); live.Since == s.Since {
			s = live
		}
	}
	// A position in the future came from a wrong clock, and must not hide a failing backup.
	s.Lag = n.boundary.now().Sub(time.UnixMicro(cmp.Or(s.Position, s.Since))).Abs().Milliseconds()
	return s
}

func (n *Node) serveBackupStatus(context.Context, messages.NodeID, []byte) ([]byte, error) {
	return proto.Marshal(n.localBackupStatus())
}

// backupStatus returns the status according to the meta group's leader. If the leader does not respond,
// it returns the recorded status, which can be older.
func (n *Node) backupStatus(ctx context.Context) *messages.BackupStatus {
	s := n.localBackupStatus()
	leader, known := n.router.Leader(messages.Meta)
	if s == nil || known && leader == n.self.Node {
		return s
	}
	if known {
		ctx, cancel := context.WithTimeout(ctx, askLimit)
		defer cancel()
		live := new(messages.BackupStatus)
		if body, err := n.peers.Request(ctx, leader, kindBackupStatus, nil); err == nil && proto.Unmarshal(body, live) == nil {
			if live.Since == s.Since {
				return live
			}
			return s // the settings have just changed
		}
	}
	if s.State == messages.BackupCurrent || s.State == messages.BackupStarting {
		s.State, s.Problem = messages.BackupFailing, "cannot reach the meta group's leader, which writes the backup"
	}
	return s
}
