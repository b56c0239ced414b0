package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"filippo.io/age"

	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	backupName     = "continuous backup"
	backupInFlight = 256
)

// continuousBackup alternates a load between two networks, of which one backs up to an S3 server in
// this process. It reports the median ratios, and the longest time that the backup took to catch up.
func continuousBackup(ctx context.Context, o options, dir string, r *Report) error {
	if !o.wants(backupName) {
		return nil
	}
	store := s3test.Start()
	defer store.Close()
	nodes := o.nodes[len(o.nodes)-1]
	var both [2]*network
	for i := range both {
		w, err := startNetwork(ctx, o, filepath.Join(dir, fmt.Sprint("backup-", i)), nodes)
		if err != nil {
			return err
		}
		defer w.Close()
		both[i] = w
	}
	if err := both[1].backUpTo(ctx, store); err != nil {
		return err
	}
	for _, s := range sockets[:2] {
		var rate, cpu [watchedRounds]float64
		var longest time.Duration
		for round := range watchedRounds {
			var figures [2]Figure
			for _, i := range []int{round & 1, 1 - round&1} {
				f, lag, err := both[i].runAndBackUp(ctx, s.socket, o.each)
				if err != nil {
					return fmt.Errorf("%s, %s: %w", backupName, s.name, err)
				}
				figures[i], longest = f, max(longest, lag)
			}
			rate[round], cpu[round] = 100*figures[1].PerSec/figures[0].PerSec, 100*figures[1].CPU/figures[0].CPU
			progress("%s: %.0f calls per second without a backup, %.0f with one", s.name, figures[0].PerSec, figures[1].PerSec)
		}
		what := fmt.Sprintf("%s, %s, ", backupName, s.name)
		r.addResource(nodes, what+"call rate", medianRound(rate), "% of no backup")
		r.addResource(nodes, what+"node CPU per call", medianRound(cpu), "% of no backup")
		r.addResource(nodes, what+"time to catch up", longest.Seconds(), "s")
	}
	return nil
}

func (w *network) backUpTo(ctx context.Context, store *s3test.Server) error {
	key, err := age.GenerateX25519Identity() //nolint:staticcheck // age-keygen creates such keys
	if err != nil {
		return err
	}
	_, err = w.clients[0].Create(ctx, &messages.Object{Kind: messages.Kind_KIND_SECRET, Name: "S3", Spec: &messages.Object_Secret{Secret: &messages.Secret{Value: s3test.SecretKey}}})
	if err != nil {
		return err
	}
	if err := w.flowcli(ctx, "", "update", "network", "--backup-to", store.Address("flow"), "--backup-secret", "S3", "--backup-recipient", key.Recipient().String()); err != nil {
		return err
	}
	return w.awaitBackup(ctx)
}

// runAndBackUp runs a load, and waits for the backup so that it does not slow the other network. The CPU
// time includes that wait.
func (w *network) runAndBackUp(ctx context.Context, socket string, d time.Duration) (f Figure, lag time.Duration, err error) {
	before := w.cpuTime()
	if f, err = oneStream(ctx, w, socket, backupInFlight, d); err != nil {
		return f, 0, err
	}
	if f.Failed > 0 || f.Done == 0 {
		return f, 0, fmt.Errorf("%d calls finished and %d failed: %s", f.Done, f.Failed, f.Error)
	}
	ended := time.Now()
	err = w.awaitBackup(ctx)
	f.CPU = float64((w.cpuTime() - before).Microseconds()) / float64(f.Done)
	return f, time.Since(ended), err
}

// awaitBackup waits until the network's backup, if it has one, includes everything up to now.
func (w *network) awaitBackup(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	now := time.Now().UnixMicro()
	var status *messages.BackupStatus
	err := chaos.Until(ctx, "the backup to catch up", func() bool {
		info, err := w.clients[0].Network(ctx)
		status = info.GetBackup()
		return err == nil && (status == nil || status.Position >= now)
	})
	if err == nil && status.GetGapFrom() > 0 {
		return fmt.Errorf("the backup did not keep up, and has a gap: %v", status)
	}
	return err
}
