package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/archive/blobdir"
	"github.com/elasticcode/flow/messages"
)

const (
	followInterval       = time.Second    // interval between appends to a backup's log
	fullBackupInterval   = 24 * time.Hour // interval between full backups, which limits restore time
	backupReportInterval = time.Hour      // interval between reports of the backup to the network
)

// followBackup creates a backup in dir, and appends committed changes until ctx is cancelled.
func followBackup(ctx context.Context, c *cli.CLI, dir string, keep int) error {
	network, err := c.Connect()
	if err != nil {
		return err
	}
	for {
		err := followOne(ctx, c, network, dir, keep)
		switch {
		case ctx.Err() != nil:
			return nil // cancellation is the normal exit
		case err == nil:
		case errors.Is(err, messages.Gone):
			c.Notef("%v; starting a new full backup", err)
		default:
			return err
		}
	}
}

// followOne creates one full backup and its log, and returns nil when the next one is due. The log starts
// first, because writing a large backup can take longer than nodes retain log entries.
func followOne(ctx context.Context, c *cli.CLI, network *client.Client, dir string, keep int) error {
	info, err := network.Network(ctx)
	if err != nil {
		return err
	}
	f := &follower{network: info.GetNetworkId(), next: map[uint32]uint64{}, blobs: blobdir.Writer{Dir: dir, MaxKnown: maxKnownFollowBlobs}}
	defer f.blobs.Release()
	for _, g := range info.GetGroups() {
		f.next[g.GetGroup()] = g.GetApplied() // the backup's snapshots are at least this recent
	}
	log, err := os.CreateTemp(dir, ".backup-*")
	if err != nil {
		return err
	}
	defer log.Close()
	ctx, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() {
		defer stop()
		ended <- keepFollowing(ctx, c, network, f, log)
	}()
	name, err := backupTo(ctx, c, network, dir, 0)
	if err == nil {
		err = errors.Join(os.Rename(log.Name(), archive.LogOf(name)), syncDir(dir))
	}
	if err != nil {
		broken := ctx.Err() != nil // the log failed first, so its error is the cause
		stop()
		if why := <-ended; broken && why != nil {
			err = why
		}
		return errors.Join(err, os.Remove(log.Name()))
	}
	f.file = name
	f.named.Store(true)
	c.Notef("appending committed changes to %s every second", archive.LogOf(name))
	if keep > 0 {
		err = keepDays(c, dir, name, keep)
	}
	if err != nil {
		stop()
	}
	return errors.Join(err, <-ended)
}

// keepFollowing appends committed entries to log until a full backup is due.
func keepFollowing(ctx context.Context, c *cli.CLI, network *client.Client, f *follower, log *os.File) error {
	tick, whole, noted, failing := time.NewTicker(followInterval), time.Now().Add(fullBackupInterval), time.Now(), false
	defer tick.Stop()
	for time.Now().Before(whole) {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		began, err := f.add(ctx, network, log)
		if f.named.Load() {
			f.blobs.Release()
			if err == nil {
				err = checkFiles(f.file, log)
			}
		}
		switch {
		case errors.Is(err, messages.Unavailable), errors.Is(err, messages.Deadline):
			if !failing && ctx.Err() == nil {
				c.Notef("%v; the backup will resume when the network is available", err)
			}
			failing = true
			// A restored network may never reach the previous network's log position.
			if now, unknown := network.Network(ctx); unknown == nil {
				if err := f.checkNetwork(archive.Header{Network: now.GetNetworkId(), Name: now.GetName()}); err != nil {
					return err
				}
			}
			continue
		case err != nil:
			return err
		case failing:
			c.Notef("the backup has resumed")
		}
		failing = false
		if began > 0 && time.Since(noted) > backupReportInterval {
			noted = time.Now()
			if err := network.BackupKept(ctx, began); err != nil {
				c.Notef("could not record the backup time in the network: %v", err)
			}
		}
	}
	return nil
}

// checkFiles returns an error of kind Gone if a backup was deleted, or its open log was deleted or
// replaced. Appending to such a log would still succeed.
func checkFiles(backup string, log *os.File) error {
	open, err := log.Stat()
	if err != nil {
		return err
	}
	named, err := os.Stat(archive.LogOf(backup))
	if err == nil {
		_, err = os.Stat(backup)
	}
	if errors.Is(err, os.ErrNotExist) || err == nil && named.Size() != open.Size() {
		return messages.Errorf(messages.Gone, "continue backup", backup, "the file or its log was deleted or replaced")
	}
	return err
}

// follower tracks the last committed index in a backup's log, for each group.
type follower struct {
	network string // network ID
	next    map[uint32]uint64
	open    bool // the log ends with entries that only the next chunk makes consistent
	blobs   blobdir.Writer
	named   atomic.Bool // the log has its final name, so pruning finds its blobs
	file    string      // the full backup; set before named
}

// checkNetwork returns an error if a chunk comes from another network. A restored network may reuse the
// log indexes of the original.
func (f *follower) checkNetwork(h archive.Header) error {
	if h.Network == f.network {
		return nil
	}
	return messages.Errorf(messages.Gone, "follow network", h.Name, "cannot continue the backup: the cluster has a different ID than when this backup started, probably after a restore")
}

// advance records the last indexes of a chunk, and reports whether the chunk must be appended.
func (f *follower) advance(h archive.Header, last map[uint32]uint64) bool {
	if len(last) == 0 && !f.open {
		return false
	}
	f.open = false
	for group, index := range last {
		f.next[group] = index
		f.open = f.open || int(group) < len(h.Whole) && index > h.Whole[group]
	}
	return true
}

// add appends newly committed entries. It returns the time of the request, or 0 if there were none.
func (f *follower) add(ctx context.Context, network *client.Client, log *os.File) (began int64, err error) {
	var after []*messages.Position
	for group, index := range f.next {
		after = append(after, &messages.Position{Group: group, Index: index})
	}
	var chunk bytes.Buffer
	if err := f.blobs.Receive(&chunk, func(known []byte, to io.Writer) error { return network.BackupWithout(ctx, after, known, to) }); err != nil {
		return 0, err
	}
	r, err := archive.NewReader(bytes.NewReader(chunk.Bytes()))
	if err != nil {
		return 0, err
	}
	defer r.Close()
	if err := f.checkNetwork(r.Header); err != nil {
		return 0, err
	}
	last := map[uint32]uint64{}
	for {
		record, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return 0, err
		}
		if record.Entry != nil {
			last[uint32(record.Group)] = record.Entry.Index
		}
	}
	if !f.advance(r.Header, last) {
		return 0, nil
	}
	return r.Header.Began, errors.Join(archive.AppendPiece(log, chunk.Bytes()), log.Sync()) // the caller stops on error
}
