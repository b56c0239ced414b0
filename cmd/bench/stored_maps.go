package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	storedMapsName = "stored maps"

	dictEntries, smallMap, largeMap = 10_000, 100_000, 1_000_000
	entriesPerFill                  = 1000
	mapRounds, mapCallsPerRound     = 4, 250
)

// storedMaps compares the CPU time of methods on large maps with that on a smaller map and on a dict.
func storedMaps(ctx context.Context, o options, dir string, r *Report) error {
	if !o.wants(storedMapsName) {
		return nil
	}
	w, err := startNetwork(ctx, o, filepath.Join(dir, "maps"), 1)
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
		if _, err := w.cpuPerMethod(ctx, "Board.fill", entries, entries/entriesPerFill); err != nil {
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
			micros, err := w.cpuPerMethod(ctx, l.method, l.entries, l.calls)
			if err != nil {
				return err
			}
			if round > 0 {
				cpu[i] += micros / mapRounds
			}
		}
	}
	for i, l := range loads {
		r.addResource(1, fmt.Sprintf("CPU of %s with %d entries", l.method, l.entries), cpu[i], "µs")
	}
	addRatio(r, "update in the smaller map / the dict", cpu[1], cpu[0])
	addRatio(r, "update in the larger map / the smaller", cpu[2], cpu[1])
	addRatio(r, "top ten of the larger map / the smaller", cpu[4], cpu[3])
	return nil
}

// cpuPerMethod runs calls one at a time, and returns the microseconds that each takes in the node and the worker.
func (w *network) cpuPerMethod(ctx context.Context, method string, actorID, calls int) (float64, error) {
	before := w.cpuTime() + w.workersCPU()
	for range calls {
		if err := w.finishes(ctx, &messages.RunRequest{Socket: "boards." + method}, actorID); err != nil {
			return 0, err
		}
	}
	return float64((w.cpuTime() + w.workersCPU() - before).Microseconds()) / float64(calls), nil
}
