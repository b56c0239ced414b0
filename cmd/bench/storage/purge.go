package storage

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const (
	purgeName   = "purge"
	socketStore = "bench.store"

	purgeCallers = 64
	purgePayload = 2 << 10
	purgeKept    = 1000     // calls of the load, so that it does not grow the store
	fillPayload  = 16 << 10 // large, to fill the store quickly
	QuickPurged  = 20e6
	purgeLimit   = time.Hour
)

// PurgeLoad fills one node's store, erases its oldest and newest call, and measures calls and disk use
// until the erasure is purged. It compares the rate with the mean of the rates before and after.
func PurgeLoad(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(purgeName) {
		return nil
	}
	o.Flags = append(slices.Clone(o.Flags), "--partitions=1") // the load then writes beside the stored calls
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, purgeName), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	oldest, err := fillStore(ctx, w, o.Purged)
	if err := errors.Join(err, keep(ctx, w, harness.SocketEcho, purgeKept)); err != nil {
		return err
	}
	echoUnique(ctx, w, harness.SocketEcho, purgePayload, o.Each) // lets the compactions of the fill finish
	before := echoUnique(ctx, w, harness.SocketEcho, purgePayload, o.Each)
	size, began := stateBytes(w), time.Now()

	purging, stop := context.WithTimeout(ctx, purgeLimit)
	defer stop()
	loaded := make(chan report.Figure, 1)
	go func() { loaded <- echoUnique(purging, w, harness.SocketEcho, purgePayload, purgeLimit) }()
	peak, err := eraseAndWatch(purging, w, oldest)
	took := time.Since(began)
	stop()
	during := <-loaded
	if err != nil {
		return fmt.Errorf("%s: %w", purgeName, err)
	}
	after := echoUnique(ctx, w, harness.SocketEcho, purgePayload, o.Each)
	for _, f := range []report.Figure{before, during, after} {
		if f.Failed > 0 || f.Done == 0 {
			return fmt.Errorf("%s: %d calls finished and %d failed: %s", purgeName, f.Done, f.Failed, f.Error)
		}
	}
	rate := float64(during.Done) / took.Seconds()
	report.Progress("%.0f calls per second before the purge, %.0f during it and %.0f after it", before.PerSec, rate, after.PerSec)
	r.AddResource(1, "purge, size of the store", float64(size)/1e6, "MB")
	r.AddResource(1, "purge, duration", took.Seconds(), "s")
	r.AddResource(1, "purge, call rate", 200*rate/(before.PerSec+after.PerSec), "% of no purge")
	r.AddResource(1, "purge, 99th percentile", 200*during.P99/(before.P99+after.P99), "% of no purge")
	r.AddResource(1, "purge, extra disk", 100*float64(max(0, peak-size))/float64(size), "% of the store")
	return nil
}

// fillStore stores calls until the store has a size, and returns the ID of the first.
func fillStore(ctx context.Context, w *harness.Network, size int64) (string, error) {
	report.Progress("filling the store with %d MB", size/1e6)
	if err := w.MakeSocket(ctx, socketStore, "echo", &messages.Processor{BuiltinEcho: true, Concurrency: harness.Slots}); err != nil {
		return "", err
	}
	first, err := storeCall(ctx, w)
	if err != nil {
		return "", err
	}
	for stateBytes(w) < size && ctx.Err() == nil {
		if f := echoUnique(ctx, w, socketStore, fillPayload, time.Second/2); f.Failed > 0 {
			return "", fmt.Errorf("cannot fill the store: %s", f.Error)
		}
	}
	return first, ctx.Err()
}

func storeCall(ctx context.Context, w *harness.Network) (id string, err error) {
	call, err := w.Clients[0].Call(ctx, &messages.RunRequest{Socket: socketStore, Data: new(harness.UniquePayload(fillPayload))})
	return call.GetId(), err
}

func echoUnique(ctx context.Context, w *harness.Network, socket string, size int, d time.Duration) report.Figure {
	return harness.ClosedLoop(ctx, purgeCallers, d, 1, func(ctx context.Context, _ int) error {
		data := harness.UniquePayload(size)
		call, err := w.Clients[0].Call(ctx, &messages.RunRequest{Socket: socket, Data: &data})
		if err == nil && call.GetResult() != data {
			return fmt.Errorf("call %s is %s with a wrong result", call.Id, call.State)
		}
		return err
	})
}

// eraseAndWatch erases an old and a new call, and returns the store's largest size until they are purged.
func eraseAndWatch(ctx context.Context, w *harness.Network, old string) (peak int64, err error) {
	newest, err := storeCall(ctx, w)
	if err != nil {
		return 0, err
	}
	tasks := messagesconnect.NewTasksClient(http.DefaultClient, "http://"+w.Nodes[0].Address())
	if _, err := tasks.Erase(ctx, connect.NewRequest(&messages.EraseRequest{Ids: []string{old, newest}, Reason: "benchmark"})); err != nil {
		return 0, err
	}
	for harness.Pause(ctx, 100*time.Millisecond) == nil {
		peak = max(peak, stateBytes(w))
		page, err := tasks.ListErasures(ctx, connect.NewRequest(&messages.ListErasuresRequest{}))
		if err != nil || page.Msg.Erasures[0].State == messages.ErasureState_ERASURE_PURGED {
			return peak, err
		}
	}
	return peak, ctx.Err()
}

// stateBytes returns the size of the first node's state store. It leaves out the logs, which a purge
// only shrinks.
func stateBytes(w *harness.Network) (size int64) {
	files, _ := os.ReadDir(filepath.Join(w.Nodes[0].Data, "state"))
	for _, f := range files {
		if info, err := f.Info(); err == nil {
			size += info.Size()
		}
	}
	return size
}
