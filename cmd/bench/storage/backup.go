package storage

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"filippo.io/age"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	backupName     = "continuous backup"
	backupInFlight = 256
)

// ContinuousBackup alternates a load between two networks, of which one backs up to an S3 server in
// this process. It reports the median ratios, and the longest time that the backup took to catch up.
func ContinuousBackup(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(backupName) {
		return nil
	}
	store := s3test.Start()
	defer store.Close()
	nodes := o.Nodes[len(o.Nodes)-1]
	var both [2]*harness.Network
	for i := range both {
		w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, fmt.Sprint("backup-", i)), nodes)
		if err != nil {
			return err
		}
		defer w.Close()
		both[i] = w
	}
	if err := backUpTo(ctx, both[1], store); err != nil {
		return err
	}
	for _, s := range harness.Sockets[:2] {
		var rate, cpu [harness.MedianRounds]float64
		var longest time.Duration
		for round := range harness.MedianRounds {
			var figures [2]report.Figure
			for _, i := range []int{round & 1, 1 - round&1} {
				f, lag, err := runAndBackUp(ctx, both[i], s.Socket, o.Each)
				if err != nil {
					return fmt.Errorf("%s, %s: %w", backupName, s.Name, err)
				}
				figures[i], longest = f, max(longest, lag)
			}
			rate[round], cpu[round] = 100*figures[1].PerSec/figures[0].PerSec, 100*figures[1].CPU/figures[0].CPU
			report.Progress("%s: %.0f calls per second without a backup, %.0f with one", s.Name, figures[0].PerSec, figures[1].PerSec)
		}
		what := fmt.Sprintf("%s, %s, ", backupName, s.Name)
		r.AddResource(nodes, what+"call rate", harness.MedianRound(rate), "% of no backup")
		r.AddResource(nodes, what+"node CPU per call", harness.MedianRound(cpu), "% of no backup")
		r.AddResource(nodes, what+"time to catch up", longest.Seconds(), "s")
	}
	return nil
}

func backUpTo(ctx context.Context, w *harness.Network, store *s3test.Server) error {
	key, err := age.GenerateX25519Identity() //nolint:staticcheck // age-keygen creates such keys
	if err != nil {
		return err
	}
	_, err = w.Clients[0].Create(ctx, &messages.Object{Kind: messages.Kind_KIND_SECRET, Name: "S3", Spec: &messages.Object_Secret{Secret: &messages.Secret{Value: s3test.SecretKey}}})
	if err != nil {
		return err
	}
	if err := w.Flowcli(ctx, "", "update", "network", "--backup-to", store.Address("flow"), "--backup-secret", "S3", "--backup-recipient", key.Recipient().String()); err != nil {
		return err
	}
	return awaitBackup(ctx, w)
}

// runAndBackUp runs a load, and waits for the backup so that it does not slow the other network. The CPU
// time includes that wait.
func runAndBackUp(ctx context.Context, w *harness.Network, socket string, d time.Duration) (f report.Figure, lag time.Duration, err error) {
	before := w.CPUTime()
	if f, err = harness.OneStream(ctx, w, socket, backupInFlight, d); err != nil {
		return f, 0, err
	}
	if f.Failed > 0 || f.Done == 0 {
		return f, 0, fmt.Errorf("%d calls finished and %d failed: %s", f.Done, f.Failed, f.Error)
	}
	ended := time.Now()
	err = awaitBackup(ctx, w)
	f.CPU = float64((w.CPUTime() - before).Microseconds()) / float64(f.Done)
	return f, time.Since(ended), err
}

// awaitBackup waits until the network's backup, if it has one, includes everything up to now.
func awaitBackup(ctx context.Context, w *harness.Network) error {
	ctx, cancel := context.WithTimeout(ctx, harness.StartLimit)
	defer cancel()
	now := time.Now().UnixMicro()
	var status *messages.BackupStatus
	err := chaos.Until(ctx, "the backup to catch up", func() bool {
		info, err := w.Clients[0].Network(ctx)
		status = info.GetBackup()
		return err == nil && (status == nil || status.Position >= now)
	})
	if err == nil && status.GetGapFrom() > 0 {
		return fmt.Errorf("the backup did not keep up, and has a gap: %v", status)
	}
	return err
}
