package calls

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const (
	// runPollInterval is how often a run is polled while a message is in flight.
	runPollInterval = 50 * time.Millisecond
	// maxFailures limits how many failed calls of a run are listed.
	maxFailures = 10
)

// outcome is the result of a run, which is a call and all calls that it triggered.
type outcome struct {
	tracking string
	total    int64
	waiting  int64                // messages that are waiting at gates for other inputs
	missed   int                  // number of calls that did not finish
	failed   []*messages.CallInfo // the first maxFailures of those calls
	open     *messages.CallInfo   // a call that was still open at the timeout
}

func (o *outcome) state() string {
	switch {
	case o.open != nil:
		return "running"
	case o.missed > 0:
		return "failed"
	}
	return "finished"
}

func (o *outcome) document() document.Object {
	return document.Object{
		{Name: "tracking", Value: o.tracking}, {Name: "state", Value: o.state()}, {Name: "calls", Value: o.total},
		{Name: "not_finished", Value: o.missed}, {Name: "at_gates", Value: o.waiting},
	}
}

// RunFailed is the error of a run in which a call did not finish.
type RunFailed struct{ *outcome }

func (f RunFailed) Error() string {
	lines := []string{fmt.Sprintf("run %s: %d of %s did not finish", f.tracking, f.missed, view.Counted(f.total, "call"))}
	for _, call := range f.failed {
		lines = append(lines, "  "+view.FirstLine(cli.CallFailed{Call: call}.Error()))
	}
	if more := f.missed - len(f.failed); more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", more))
	}
	return strings.Join(lines, "\n")
}

// count records a call that did not finish. It ignores workflow steps, because a workflow can recover from
// a failed step.
func (o *outcome) count(call *messages.CallInfo) {
	if call.Flowparent != "" && call.Plug == "" {
		return
	}
	if o.missed++; len(o.failed) < maxFailures {
		o.failed = append(o.failed, call)
	}
}

// follow waits for all calls that a call triggers. A limit of 0 means no timeout.
//
// Partitions respond at different times. A run is therefore complete only if a poll finds no open call or
// message in flight, and the number of calls is the same before and after that poll.
func follow(ctx context.Context, c *cli.CLI, net *client.Client, of *messages.CallInfo, limit time.Duration) (*outcome, error) {
	began := time.Now()
	for before := int64(-1); ; {
		open, err := net.ListLatestCalls(ctx, &messages.ListCallsRequest{Tracking: of.Tracking, Unfinished: true, Rows: 1, NoTotal: true})
		if err != nil {
			return nil, err
		}
		if len(open.Calls) > 0 || open.UnderWay > 0 {
			left := limit - time.Since(began)
			if limit > 0 && left <= 0 {
				return &outcome{tracking: of.Tracking, open: append(open.Calls, of)[0]}, nil
			}
			if err := awaitOpen(ctx, c, net, open.Calls, max(left, 0)); err != nil {
				return nil, err
			}
			continue
		}
		whole, err := net.ListLatestCalls(ctx, &messages.ListCallsRequest{Tracking: of.Tracking, Rows: 1})
		if err != nil {
			return nil, err
		}
		if whole.Total == before {
			return outcomeOf(ctx, c, net, of, whole)
		}
		before = whole.Total
	}
}

// awaitOpen waits for an open call to complete, or briefly if only messages are in flight. A deleted call
// counts as completed.
func awaitOpen(ctx context.Context, c *cli.CLI, net *client.Client, open []*messages.CallInfo, limit time.Duration) error {
	if len(open) == 0 {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(runPollInterval):
			return nil
		}
	}
	id := open[0].Id
	_, err := WaitFor(ctx, c, &Waiter{CLI: c, Client: net, ID: id}, limit, func(ctx context.Context) (*messages.CallInfo, error) {
		return net.Result(ctx, id, limit)
	})
	if errors.Is(err, messages.NotFound) || errors.Is(err, messages.Gone) {
		return nil
	}
	return err
}

// outcomeOf collects the failed calls of a completed run, and its messages that could not become calls.
func outcomeOf(ctx context.Context, c *cli.CLI, net *client.Client, of *messages.CallInfo, whole *messages.ListCallsResponse) (*outcome, error) {
	o := &outcome{tracking: of.Tracking, total: whole.Total, waiting: whole.AtGates}
	request := &messages.ListCallsRequest{Tracking: of.Tracking, States: []string{"failed", "cancelled", "expired"}, Ascend: true, Rows: messages.MaxPageRows, NoTotal: true}
	for {
		page, err := net.ListLatestCalls(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, call := range page.Calls {
			o.count(call)
		}
		if request.PageToken = page.NextPageToken; request.PageToken == "" {
			break
		}
	}
	lost := &DeadFilter{Tracking: of.Tracking, since: flagvalue.Duration{Value: time.Since(time.UnixMicro(of.Received))}}
	return o, lost.ForEachBatch(ctx, net, "list", func(letters []*messages.DeadInfo) error {
		for _, letter := range letters {
			if letter.Message {
				o.count(letter.Call)
			}
		}
		return nil
	})
}

// endedRun prints a call's result, waits for the calls that it triggered, and reports the run's outcome.
func endedRun(ctx context.Context, c *cli.CLI, net *client.Client, call *messages.CallInfo, limit time.Duration) error {
	if !view.HasEnded(call) {
		return PrintOutcome(c, call)
	}
	if !c.Structured() && view.CallState(call) == "finished" && call.Result != nil {
		if err := PrintResult(c, call.GetResult()); err != nil {
			return err
		}
	}
	whole, err := follow(ctx, c, net, call, limit)
	if err != nil {
		return err
	}
	if c.Structured() {
		if err := c.WriteDocument(append(OutcomeDocument(call), document.Member{Name: "run", Value: whole.document()})); err != nil {
			return err
		}
	}
	switch {
	case whole.open != nil:
		return messages.Errorf(messages.Deadline, "wait for run", whole.tracking, "timed out: call %s of function %s has not completed", whole.open.Id, whole.open.Socket).
			WithHint("the run continues; to check on it, run: flowcli ls calls -t %s", whole.tracking)
	case whole.missed > 0:
		return RunFailed{whole}
	}
	if whole.waiting > 0 {
		c.Notef("waiting at gates for other inputs: %s from this run; see flowcli ls gates", view.Counted(whole.waiting, "message"))
	}
	c.Notef("run %s finished: %s", whole.tracking, view.Counted(whole.total, "call"))
	return nil
}
