package root

import (
	"context"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

func (f *fake) GetRates(context.Context, *connect.Request[messages.GetRatesRequest]) (*connect.Response[messages.NetworkRates], error) {
	return connect.NewResponse(&messages.NetworkRates{Accepted: new(1.94), Ended: proto.Float64(0), Queued: 312, Running: 2, QueuedBytes: 2_000_000}), nil
}

func (f *fake) ListFlows(context.Context, *connect.Request[messages.ListFlowsRequest]) (*connect.Response[messages.ListFlowsResponse], error) {
	return connect.NewResponse(&messages.ListFlowsResponse{Total: 3, Flows: []*messages.ConnectedFlow{{Name: "shop.bill", Sockets: 6, Waiting: 24, Stuck: true}}}), nil
}

// ListCommits returns one commit, or a full list if the processor's branch is "long".
func (f *fake) ListCommits(_ context.Context, r *connect.Request[messages.ListCommitsRequest]) (*connect.Response[messages.ListCommitsResponse], error) {
	commits := []*messages.Commit{{Hash: "77ac01e", Subject: "Sum faster", Time: fakeReceived}}
	if o, _ := f.find(messages.Kind_KIND_PROCESSOR, r.Msg.Processor); o.GetProcessor().GetBranch() == "long" {
		commits = slices.Repeat(commits, 30)
	}
	return connect.NewResponse(&messages.ListCommitsResponse{Commits: commits}), nil
}

func (f *fake) PreviewSchedule(_ context.Context, r *connect.Request[messages.PreviewScheduleRequest]) (*connect.Response[messages.ScheduleInfo], error) {
	if r.Msg.Cron == "nightly" || r.Msg.Timezone == "Mars" {
		return nil, messages.Errorf(messages.Invalid, "preview", "schedule", "it means nothing")
	}
	return connect.NewResponse(&messages.ScheduleInfo{Cron: r.Msg.Cron, Next: []int64{1_798_435_800_000_000}}), nil
}

func TestAFullListOfCommitsSaysThatItOmitsOlderOnes(t *testing.T) {
	s := newShell(t, processorIn(1))
	o, _ := s.fake.find(messages.Kind_KIND_PROCESSOR, "proc1")
	for branch, isFull := range map[string]bool{"short": false, "long": true} {
		o.GetProcessor().Branch = branch
		if r := s.run("ls", "commits", "proc1"); r.code != 0 || strings.Contains(r.err, "showing the latest 30 commits") != isFull {
			t.Errorf("with the branch %s: %+v", branch, r)
		}
	}
}

func TestOverviewsArePrinted(t *testing.T) {
	s := newShell(t, processorIn(1))
	for line, words := range map[string][]string{
		"network rates":            {"1.9/s", "0.0/s", "312", "2.0 MB"},
		"-o json network rates":    {`"accepted": 1.94`, `"ended": 0`, `"queued_bytes": 2000000`},
		"ls flows":                 {"shop.bill", "in trouble", "omits 2 flows"},
		"-o json ls flows":         {`"stuck": true`},
		"ls commits proc1":         {"77ac01e", "Sum faster"},
		"-o json ls commits proc1": {`"subject": "Sum faster"`},
		"schedule preview @daily --timezone Europe/Berlin": {"Mon 2026-12-28 06:30:00 CET"},
	} {
		r := s.run(strings.Fields(line)...)
		for _, word := range words {
			if r.code != 0 || !strings.Contains(r.out+r.err, word) {
				t.Errorf("%s: exit code %d, %q lacks %q", line, r.code, r.out+r.err, word)
			}
		}
	}
	complains(t, s.run("schedule", "preview", "30", "6"), 2, "quote the expression")
}
