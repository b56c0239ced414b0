package calls

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	jammedCalls = 100 * harness.BatchSize // that wait in front of a full mailbox
	jamBound    = 4                       // calls that it holds
	jamRate     = "100/s"                 // at which calls leave it
)

// Neighbours measures one call at a time of a socket, first by itself, then while
// many calls of another one in its partition wait before a full mailbox, which
// becomes full and has room again all the time.
func Neighbours(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("neighbours") {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "neighbours"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	alone, err := harness.SequentialEcho(ctx, w, o.Each)
	if err != nil {
		return err
	}
	alone.What = "echo, neighbours idle"
	r.Add(1, alone)
	source, err := jam(ctx, w)
	if err != nil {
		return fmt.Errorf("fill a mailbox: %w", err)
	}
	beside, err := harness.SequentialEcho(ctx, w, o.Each)
	if err != nil {
		return err
	}
	beside.What = "echo, neighbours under backpressure"
	r.Add(1, beside)
	if left, err := queued(ctx, w, source); err != nil || left == 0 {
		return fmt.Errorf("%d calls of socket %s are queued at the end (%v): backpressure was not applied", left, source, err)
	}
	r.AddResource(1, "p50 next to a full mailbox, relative to idle neighbours", beside.P50/alone.P50, "x")
	return nil
}

// jam fills a socket whose plug leads to a narrow one, in the partition of the
// echo socket, and gives its name once it is held back.
func jam(ctx context.Context, w *harness.Network) (source string, err error) {
	create := func(o *messages.Object) error {
		o.Enabled = true
		_, err := w.Clients[0].Create(ctx, o)
		return err
	}
	if err := create(&messages.Object{Kind: messages.Kind_KIND_QUEUE, Name: "narrow",
		Spec: &messages.Object_Queue{Queue: &messages.Queue{Qtype: "direct", MaxLength: jamBound}}}); err != nil {
		return "", err
	}
	if source, err = w.NeighbourSocket(ctx); err != nil {
		return "", err
	}
	if err := create(&messages.Object{Kind: messages.Kind_KIND_SOCKET, Name: "bench.narrow",
		Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: source, Queue: "narrow", Function: "echo", Ratelimit: jamRate}}}); err != nil {
		return "", err
	}
	if err := create(&messages.Object{Kind: messages.Kind_KIND_PLUG, Name: "bench.plug",
		Spec: &messages.Object_Plug{Plug: &messages.Plug{Type: "RESULT", Source: source, Target: "bench.narrow", Queue: "narrow"}}}); err != nil {
		return "", err
	}
	m := &messages.SubmitBatchRequest{Socket: source}
	for range harness.BatchSize {
		m.Data = append(m.Data, harness.Payload)
	}
	for range jammedCalls / harness.BatchSize {
		m.Id = ""
		if _, err := w.Clients[0].SubmitBatch(ctx, m); err != nil {
			return "", err
		}
	}
	return source, nil
}

func queued(ctx context.Context, w *harness.Network, socket string) (int64, error) {
	list, err := w.Clients[0].ListCalls(ctx, &messages.ListCallsRequest{Socket: socket, States: []string{"queued"}, Rows: 1})
	return list.GetTotal(), err
}
