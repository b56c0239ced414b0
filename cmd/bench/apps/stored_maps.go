package apps

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	storedMapsName = "stored maps"

	dictEntries, smallMap, largeMap = 10_000, 100_000, 1_000_000
	entriesPerFill                  = 1000
	mapRounds, mapCallsPerRound     = 4, 250
)

// StoredMaps compares the CPU time of methods on large maps with that on a smaller map and on a dict.
func StoredMaps(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(storedMapsName) {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "maps"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	repository, err := chaos.MakeRepository(ctx, "cmd/bench/testdata/maps", filepath.Join(dir, "boards"))
	if err != nil {
		return err
	}
	if out, err := w.CLI(ctx, w.Addresses()[0], nil, "spawn", "-g", repository, "-m", "boards", "-w", "1"); err != nil || out.Code != 0 {
		return errors.Join(fmt.Errorf("deploy boards: %s", out.Stderr), err)
	}
	for _, entries := range []int{smallMap, largeMap} {
		if _, err := cpuPerMethod(ctx, w, "Board.fill", entries, entries/entriesPerFill); err != nil {
			return err
		}
	}
	loads := [...]struct {
		method         string
		entries, calls int
	}{
		{"Plain.update", dictEntries, mapCallsPerRound / 10},
		{"Board.update", smallMap, mapCallsPerRound}, {"Board.update", largeMap, mapCallsPerRound},
		{"Board.top", smallMap, mapCallsPerRound}, {"Board.top", largeMap, mapCallsPerRound},
	}
	var cpu [len(loads)]float64
	for round := range 1 + mapRounds { // the first is a warm-up
		for i, l := range loads {
			micros, err := cpuPerMethod(ctx, w, l.method, l.entries, l.calls)
			if err != nil {
				return err
			}
			if round > 0 {
				cpu[i] += micros / mapRounds
			}
		}
	}
	for i, l := range loads {
		r.AddResource(1, fmt.Sprintf("CPU of %s with %d entries", l.method, l.entries), cpu[i], "µs")
	}
	r.AddRatio("update in the smaller map / the dict", cpu[1], cpu[0])
	r.AddRatio("update in the larger map / the smaller", cpu[2], cpu[1])
	r.AddRatio("top ten of the larger map / the smaller", cpu[4], cpu[3])
	return nil
}

// cpuPerMethod runs calls one at a time, and returns the microseconds that each takes in the node and the worker.
func cpuPerMethod(ctx context.Context, w *harness.Network, method string, actorID, calls int) (float64, error) {
	before := w.CPUTime() + w.WorkersCPU()
	for range calls {
		if err := finishes(ctx, w, &messages.RunRequest{Socket: "boards." + method}, actorID); err != nil {
			return 0, err
		}
	}
	return float64((w.CPUTime() + w.WorkersCPU() - before).Microseconds()) / float64(calls), nil
}
