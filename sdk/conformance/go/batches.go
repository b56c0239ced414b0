package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

// batchHandlers returns the functions that take batches.
func (r release) batchHandlers() []flow.Handler {
	per, wait := flow.Per("tenant"), flow.MaxWait(time.Hour)
	size, conflict := 2, flow.Option{}
	switch r {
	case "batch too large":
		size = 1001
	case "batch with debounce":
		conflict = flow.Debounce(time.Second)
	case "batch with cache":
		conflict = flow.Cache(time.Hour)
	}
	return []flow.Handler{
		flow.HandleBatch(flow.Socket[tallyEntry, string]("go.tally"), 4, tally, per, wait, flow.Retries(0)),
		flow.HandleBatch(flow.Socket[tallyEntry, string]("go.retried_tally"), 4, tally, per, wait, flow.Retries(2), flow.RetryDelay(time.Second)),
		flow.HandleBatch(flow.Socket[string, flow.None]("go.gather"), size, collectLogs, conflict),
		flow.HandleBatch(flow.Socket[int, int]("go.count_batch"), 3, countBatch, wait, flow.Retries(0)),
	}
}

type tallyEntry struct {
	Tenant string `json:"tenant"`
	N      int    `json:"n"`
	Does   string `json:"does,omitempty"`
}

func tally(_ context.Context, entries []tallyEntry) (results []flow.Result[string], err error) {
	var numbers []string
	for _, e := range entries {
		numbers = append(numbers, strconv.Itoa(e.N))
	}
	for _, e := range entries {
		switch e.Does {
		case "raise":
			return nil, errDeclined
		case "decline":
			results = append(results, flow.Result[string]{Err: errDeclined})
		case "":
			results = append(results, flow.Result[string]{Value: fmt.Sprintf("%d in %s", e.N, strings.Join(numbers, ","))})
		}
	}
	return results, nil
}

func countBatch(ctx context.Context, numbers []int) (results []flow.Result[int], err error) {
	for _, n := range numbers {
		result := flow.Result[int]{Value: 10*n + len(numbers)}
		if n == 0 && flow.ThisCall(ctx).Snoozes == 0 {
			result.Err = flow.Snooze(time.Minute)
		}
		results = append(results, result)
	}
	return results, nil
}

func collectLogs(_ context.Context, logs []string) ([]flow.Result[flow.None], error) {
	for _, log := range logs {
		if err := write(log, "collected"); err != nil {
			return nil, err
		}
	}
	return nil, nil
}
