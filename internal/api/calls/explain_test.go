package calls

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/fault/failtest"
	"github.com/elasticcode/flow/messages"
)

func TestAnExplanationAddsWhatThePartitionCannotKnow(t *testing.T) {
	const (
		incomplete = "this explanation may be incomplete"
		ignores    = "its handler ignores the cancellation of its context on node go, since 1970-01-01T00:00:05Z; the attempt ends when the handler returns, or when that program restarts"
		deadlock   = "every running call of shop is waiting for another call, possibly this one, and -w 2 allows no more; raise the concurrency: flowcli update processor shop -w 4"
	)
	slots := func(state string, place int32, call string) []*messages.SlotInfo {
		return []*messages.SlotInfo{{State: state, Place: place, Call: call}}
	}
	stuck := func(id string) []*messages.SlotInfo {
		return []*messages.SlotInfo{{StuckCalls: []*messages.StuckCall{{Id: id, Since: 5e6}}}}
	}
	lending := func(n int) []*messages.SlotInfo { // on each of the three nodes
		return slices.Repeat([]*messages.SlotInfo{{ProcessorId: shopID, State: "lending"}}, n)
	}
	for name, c := range map[string]struct {
		given  string // the partition's state, cause and node
		socket string
		shop   *messages.Processor
		slots  []*messages.SlotInfo
		demand *messages.ProcessorDemand
		lost   uint32
		want   string // the state, cause and text; the partition's text is "…"
	}{
		"running":      {given: "running running a", want: "running running …"},
		"no node":      {given: "running running", slots: slots("waiting", 0, theCall.String()), want: "running running …"},
		"unknown node": {given: "running running b", slots: slots("waiting", 0, theCall.String()), want: "running running …"},
		"busy worker":  {given: "running running a", slots: slots("busy", 0, theCall.String()), want: "running running …"},
		"leased":       {given: "running leased a", slots: slots("waiting", 0, theCall.String()), want: "running leased …"},
		"loading worker": {given: "running running a", slots: append(slots("waiting", 0, theCall.String()), &messages.SlotInfo{ProcessorId: shopID, LacksResource: "gpu"}),
			want: "queued starting a worker is starting on node a; the call will run in the first worker there that is loaded and free"},
		"stuck":              {given: "running running go", slots: stuck(theCall.String()), want: "running running " + ignores},
		"stuck, cancelled":   {given: "cancelled ended go", slots: stuck(theCall.String()), want: "cancelled ended …; " + ignores},
		"stuck, finished":    {given: "finished ended go", slots: stuck(theCall.String()), want: "finished ended …"},
		"another is stuck":   {given: "running running go", slots: stuck("other"), want: "running running …"},
		"node that can kill": {given: "running running python", slots: stuck(theCall.String()), want: "running running …"},

		"one loss":         {given: "queued retry", lost: 1, want: "queued retry …"},
		"two losses":       {given: "queued retry", lost: 2, want: "queued retry …; the call has lost its node 2 times, and may be the cause"},
		"losses, finished": {given: "finished ended", lost: 2, want: "finished ended …"},

		"deleted socket": {given: "queued no_worker", socket: "gone", want: "queued processor_deleted its processor was deleted"},
		"paused socket":  {given: "queued socket_paused", socket: "gone", want: "queued socket_paused …"},
		"delayed":        {given: "queued delayed", socket: "ext.new", want: "queued delayed …"},
		"expected":       {given: "queued socket_paused", socket: "ext.new", want: "queued expected waiting for a version that declares socket ext.new; the call becomes a dead letter at 1970-01-01T01:00:00Z"},

		"all slots":        {given: "queued turn", want: "queued turn …"},
		"some slots":       {given: "queued turn", shop: &messages.Processor{Concurrency: 3}, want: "queued turn …; its processor has 2 of the 3 CPU slots it requested"},
		"shared processes": {given: "queued turn", shop: &messages.Processor{Concurrency: 3, NodeConcurrency: 4}, want: "queued turn …"},
		"-w": {given: "queued turn", demand: &messages.ProcessorDemand{Limit: messages.LimitConcurrency},
			want: "queued turn …; -w 2 is the limit (to raise it: flowcli update processor shop -w auto)"},
		"node concurrency": {given: "queued turn", shop: &messages.Processor{Concurrency: 2, NodeConcurrency: 4}, demand: &messages.ProcessorDemand{Limit: messages.LimitNodeConcurrency},
			want: "queued turn …; a node's concurrency of 4 is the limit"},
		"advice":             {given: "queued no_cpu", demand: &messages.ProcessorDemand{Limit: messages.LimitConcurrency, Advice: "share"}, want: "queued no_cpu …; the running calls mostly wait, so share"},
		"advice, leased":     {given: "running no_cpu", demand: &messages.ProcessorDemand{Advice: "share"}, want: "running no_cpu …"},
		"advice, delayed":    {given: "queued retry", demand: &messages.ProcessorDemand{Advice: "share"}, want: "queued retry …"},
		"all calls wait":     {given: "queued turn", slots: lending(1), want: "queued no_slot " + deadlock},
		"exactly -w wait":    {given: "queued no_worker", shop: &messages.Processor{Concurrency: 3}, slots: lending(1), want: "queued no_slot " + strings.NewReplacer("-w 2", "-w 3", "-w 4", "-w 6").Replace(deadlock)},
		"some calls wait":    {given: "queued no_worker", shop: &messages.Processor{Concurrency: 4}, slots: lending(1), want: "queued no_worker …"},
		"-w limits no calls": {given: "queued turn", shop: &messages.Processor{Auto: true, Concurrency: messages.MaxConcurrency, NodeConcurrency: 4}, slots: lending(messages.MaxConcurrency / 2), want: "queued turn …"},
	} {
		t.Run(name, func(t *testing.T) {
			n, given := newScriptedNetwork(t, cmp.Or(c.shop, &messages.Processor{Concurrency: 2})), append(strings.Fields(c.given), "")
			n.slots, n.response.Call = c.slots, &messages.Call{Id: theCall.Bytes(), Lost: c.lost}
			n.response.Explanation = &messages.Explanation{State: given[0], Cause: given[1], Node: given[2], Socket: cmp.Or(c.socket, "shop.pay"), Text: "…"}
			info := &messages.CallInfo{Socket: n.response.Explanation.Socket, Cause: given[1]}
			if n.service(false).noteExpected(t.Context(), info); (info.Cause == causeExpected) != (name == "expected") || (info.Waiting != "") != (name == "expected") {
				t.Errorf("a list shows the call as %v", info)
			}
			failtest.Each(t, func(run *failtest.Run) error {
				s := n.service(false)
				if n.failures = run; c.demand != nil {
					c.demand.Processor = "shop"
					s.Demand = func(context.Context) (*messages.DemandReport, error) {
						return &messages.DemandReport{Processors: []*messages.ProcessorDemand{c.demand}}, nil
					}
				}
				response, err := s.Explain(t.Context(), connect.NewRequest(&messages.ExplainRequest{Id: theCall.String()}))
				if run.Failed() && (errors.Is(err, failtest.Err) || err == nil && strings.Count(response.Msg.Text, incomplete) == 1) {
					return nil
				} else if err != nil {
					return err
				}
				why := response.Msg
				if got := why.State + " " + why.Cause + " " + why.Text; run.Failed() || got != c.want || (why.Until == 1+time.Hour.Microseconds()) != (why.Cause == causeExpected) {
					return fmt.Errorf("got %v, want %s", why, c.want)
				}
				return nil
			})
		})
	}

	// A call without a record has no details to miss.
	why := new(messages.Explanation)
	if noteIncomplete(t.Context(), why, nil, messages.NotFound, messages.Gone); why.Text != "" {
		t.Errorf("got %q", why.Text)
	}
}
