package dev

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const (
	// stallPoll is how often dev lists the stalled calls. Listeners get no notice of a stall.
	stallPoll = time.Second
	// maxStallsShown limits the stalls that one poll prints.
	maxStallsShown = 10
)

// watchStalls prints the stalls of a processor's calls until ctx is cancelled.
func (d *development) watchStalls(ctx context.Context, processor string) {
	var known map[string]bool
	for reported := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(stallPoll):
		}
		stalled, err := d.stalledCalls(ctx, processor)
		switch {
		case err == nil:
			known = d.noteStalls(stalled, known)
		case !reported && ctx.Err() == nil && !errors.Is(err, messages.Unavailable): // the next save reports an outage
			d.c.Notef("warning: stalled calls are not shown: %v", err)
			reported = true
		}
	}
}

// stalledCalls returns the stalled calls and steps of a processor.
func (d *development) stalledCalls(ctx context.Context, processor string) (stalled []*messages.CallInfo, err error) {
	network, err := d.c.Connect()
	if err != nil {
		return nil, err
	}
	err = calls.ForEachPage(ctx, calls.ForDisplay(d.c, network), &messages.ListCallsRequest{Stalled: true, Rows: calls.ScanPageRows}, func(page []*messages.CallInfo) error {
		stalled = append(stalled, page...)
		return nil
	})
	if err != nil || len(stalled) == 0 {
		return nil, err
	}
	own := map[string]bool{}
	for socket, err := range network.All(ctx, messages.Kind_KIND_SOCKET, "processor="+processor) {
		if err != nil {
			return nil, err
		}
		own[socket.Name] = true
	}
	return slices.DeleteFunc(stalled, func(call *messages.CallInfo) bool { return !own[call.Socket] || call.Stalled == "" }), nil
}

// noteStalls prints the stalls that are not known, and returns all of them as the known ones.
func (d *development) noteStalls(stalled []*messages.CallInfo, known map[string]bool) map[string]bool {
	now, count := map[string]bool{}, 0
	for _, call := range stalled {
		stall := call.Id + call.Stalled // the reason stays during a retry, so another attempt is not a new stall
		if now[stall] = true; known[stall] {
			continue
		}
		if count++; count <= maxStallsShown {
			d.c.Notef("%s stalled: %s\n%s %s", call.Socket, d.localPaths(call.Stalled), d.c.Paint(d.c.Err, view.Bold, "Hint:"), d.stallHint(call))
		}
	}
	if count > maxStallsShown {
		d.c.Notef("%d more stalled; to list them, run: %s ls calls --stalled", count-maxStallsShown, d.flowcli())
	}
	return now
}

func (d *development) stallHint(call *messages.CallInfo) string {
	if call.Kind.Durable() {
		return fmt.Sprintf("to continue the call after you have saved a fix, run: %s workflow upgrade %s", d.flowcli(), call.Id)
	}
	return fmt.Sprintf("to see how to continue the call, run: %s explain %s", d.flowcli(), call.Id)
}
