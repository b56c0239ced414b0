package calls

import (
	"context"
	"fmt"
	"strconv"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	plugName = "plug hop"

	hopModule = "bench_hop"
	hopTarget = hopModule + ".now"

	hops = 100 // what one page of calls with their results holds
)

// plugHops measures from the end of a call to the start of the one that a plug
// makes of it, in its partition and in another, by the clock of
// the machine: the source's end is its log's time, and the target, in Python, gives
// the time at which it started.
func plugHops(ctx context.Context, o harness.Options, w *harness.Network, r *report.Report) error {
	if !o.Wants(plugName) {
		return nil
	}
	if err := commit(ctx, w, hopModule+".py", "import time\n\n\ndef now(_):\n    return time.time_ns() // 1000\n"); err != nil {
		return err
	}
	if err := w.Flowcli(ctx, "", "spawn", "-g", "file://"+harness.RepositoryIn(w.Dir), "-m", hopModule, "-n", hopModule, "-w", "1"); err != nil {
		return err
	}
	home, err := w.Partition(ctx, hopTarget)
	if err != nil {
		return err
	}
	for _, from := range []struct {
		name, where string
		right       func(partition uint32) bool
	}{
		{"bench.same", "same partition", func(p uint32) bool { return p == home }},
		{"bench.other", "other partition", func(p uint32) bool { return p != home }},
	} {
		source, err := w.PlaceSocket(ctx, from.name, from.right)
		if err != nil {
			return err
		}
		f, err := hop(ctx, w, source)
		if err != nil {
			return fmt.Errorf("%s: %w", from.where, err)
		}
		f.What = plugName + ", " + from.where
		r.Add(len(w.Nodes), f)
	}
	return nil
}

// hop plugs a socket into the target, and sends calls through.
func hop(ctx context.Context, w *harness.Network, source string) (report.Figure, error) {
	if _, err := w.Clients[0].Create(ctx, &messages.Object{Kind: messages.Kind_KIND_PLUG, Name: source + ".plug", Enabled: true,
		Spec: &messages.Object_Plug{Plug: &messages.Plug{Type: "RESULT", Source: source, Target: hopTarget, Queue: "bench"}}}); err != nil {
		return report.Figure{}, err
	}
	ended := map[string]int64{}
	for len(ended) < hops {
		data := harness.Payload
		call, err := w.Clients[0].Call(ctx, &messages.RunRequest{Socket: source, Data: &data})
		if err == nil {
			err = harness.CheckResult(source, call)
		}
		if err != nil {
			return report.Figure{}, err
		}
		ended[call.Id] = call.Finished
	}
	h := hdrhistogram.New(harness.HistogramMin, harness.HistogramMax, harness.HistogramDigits)
	limited, cancel := context.WithTimeout(ctx, harness.StartLimit)
	defer cancel()
	err := chaos.Until(limited, "the target calls to complete", func() bool {
		came, _ := w.Clients[0].ListCalls(ctx, &messages.ListCallsRequest{Socket: hopTarget, States: []string{"finished"}, Results: true, Rows: 100})
		for _, call := range came.GetCalls() {
			at, first := ended[call.Parent]
			if started, err := strconv.ParseInt(call.GetResult(), 10, 64); first && err == nil {
				_ = h.RecordValue(max(started-at, harness.HistogramMin))
				delete(ended, call.Parent)
			}
		}
		return len(ended) == 0
	})
	if err != nil {
		return report.Figure{}, fmt.Errorf("%d calls did not pass through a plug: %w", len(ended), err)
	}
	ms := func(us int64) float64 { return float64(us) / 1000 }
	return report.Figure{InFlight: 1, P50: ms(h.ValueAtQuantile(50)), P99: ms(h.ValueAtQuantile(99)), Max: ms(h.Max()), Done: hops}, nil
}
