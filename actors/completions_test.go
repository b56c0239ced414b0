package actors

import (
	"maps"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

func TestSocketsBeyondTheLimitShareATotalUntilOneIsIdle(t *testing.T) {
	var c completions
	complete := func(socket string, at int64, attempts uint32) {
		ended := &messages.Ended{Call: &messages.Call{Seq: 1, Socket: socket, State: messages.CallState_FINISHED, Attempt: attempts, Finished: at}}
		c.record([]messages.Result{{Effects: []proto.Message{ended}}}, 2)
	}
	want := func(calls map[string]uint64) {
		t.Helper()
		got := map[string]uint64{}
		for id, row := range c.snapshot() {
			got[id] = row.Succeeded
		}
		if !maps.Equal(got, calls) {
			t.Errorf("got %v, want %v", got, calls)
		}
	}
	complete("a queue", metric.Day, 0)
	for _, socket := range []string{messages.WorkflowSocket, "a", "b", "c", "d"} {
		complete(socket, metric.Day, 1)
	}
	want(map[string]uint64{"a": 1, "b": 1, "": 2})
	complete("a", metric.Day+metric.Hour, 1)
	complete("c", metric.Day+metric.Hour, 1)
	want(map[string]uint64{"a": 2, "c": 1, "": 2})
}

func TestADraftIsInNoSocketTotal(t *testing.T) {
	var c completions
	c.record([]messages.Result{{Effects: []proto.Message{&messages.Ended{Call: &messages.Call{
		Seq: 1, Socket: "a", State: messages.CallState_FAILED, Attempt: 1, Finished: metric.Day, Tags: []string{messages.DraftTag}}}}}}, 2)
	if totals := c.snapshot(); len(totals) > 0 {
		t.Errorf("got the totals %v, want none", totals)
	}
}
