package partition_test

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// TestExplainNamesTheTrueCause brings about each cause that a partition knows.
func TestExplainNamesTheTrueCause(t *testing.T) {
	processor := func(status, message string) *messages.ConfigureProcessor {
		return &messages.ConfigureProcessor{Processor: "P", Commit: "c1", Status: status, Message: message, Retries: 2, Retrydelay: 3000}
	}
	gated := func(c *messages.ConfigureSocket) {
		c.Incoming = []*messages.PlugFrom{{Plug: "p", Name: "plug", Source: "A", SourceName: "mod.A", Partition: uint32(Partition), Argument: "one"}}
		c.Parameters = []*messages.Parameter{{Name: "one"}, {Name: "two"}}
	}
	toGate := func(name string) *messages.Enqueue {
		return &messages.Enqueue{Id: ID(name).Bytes(), Socket: "G", ToGate: true, Arguments: &messages.Arguments{Named: []*messages.NamedValue{{Name: "one", Value: []byte("1")}}}}
	}
	for _, test := range []struct {
		cause, text string
		story       func(w *World) // what becomes of the call named it
		want        func(why *messages.Explanation) bool
	}{
		{cause: partition.NoWorker, text: "no worker", story: func(w *World) { w.Send("A", "it") }},
		{cause: partition.NoWorker, text: "no worker", story: func(w *World) {
			w.Do(&messages.ConfigureSocket{Socket: "Q", Name: "q", Processor: "unknown"})
			w.Send("Q", "it")
		}},
		{cause: "paused", text: "the processor is paused", story: func(w *World) { w.Do(processor("paused", "")); w.Send("A", "it") }},
		{cause: "stopped", text: "the processor is stopped", story: func(w *World) { w.Do(processor("stopped", "")); w.Send("A", "it") }},
		{cause: partition.Building, text: "installing 3 of 9 packages", story: func(w *World) {
			w.Do(processor("running", "building environment: installing 3 of 9 packages"))
			w.Send("A", "it")
		}},
		{cause: partition.BuildFailed, text: "no matching distribution", story: func(w *World) { w.Do(processor("failed", "no matching distribution")); w.Send("A", "it") }},
		{cause: partition.AtGate, text: "missing two", story: func(w *World) { w.Socket("G", gated); w.Do(toGate("it")) },
			want: func(why *messages.Explanation) bool {
				return strings.Join(why.Missing, " ") == "two" && why.Since == AMomentAgo
			}},
		{cause: partition.Retry, text: "retry in 3 s", story: func(w *World) {
			w.Do(processor("running", ""))
			w.Grant("n/1", "0", 1)
			w.Answer(w.One(w.Send("A", "it"), "it"), messages.Outcome_EXCEPTION)
		}, want: func(why *messages.Explanation) bool { return why.Until == AMomentAgo+3*Second && why.Attempt == 2 }},
		{cause: partition.RateLimited, text: "5/s of socket mod.L", story: func(w *World) {
			w.Socket("L", LimitedTo("5/s"))
			w.Grant("n/1", "0", 2)
			w.Send("L", "first", "it")
		}, want: func(why *messages.Explanation) bool { return why.Until == AMomentAgo+Second/5 }},
		{cause: partition.Ordered, text: "ordered", story: func(w *World) {
			w.Socket("O", func(c *messages.ConfigureSocket) { c.Ordered = true })
			w.Grant("n/1", "0", 2)
			w.Send("O", "first", "it")
		}, want: func(why *messages.Explanation) bool { return why.Behind == ID("first").String() }},
		{cause: partition.Turn, text: "behind another call", story: func(w *World) {
			w.Grant("n/1", "0", 1)
			w.Send("A", "runs", "one", "it")
		}, want: func(why *messages.Explanation) bool { return why.Ahead == 1 }},
		{cause: partition.Turn, text: "behind 2 other calls", story: func(w *World) {
			w.Grant("n/1", "0", 1)
			w.Send("A", "runs", "one", "two", "it")
		}, want: func(why *messages.Explanation) bool { return why.Ahead == 2 }},
		{cause: partition.Turn, text: "behind 8 other calls", story: func(w *World) {
			w.Grant("n/1", "0", 1)
			w.Batch("A", "batch", 8)
			w.Send("A", "last", "it")
		}, want: func(why *messages.Explanation) bool { return why.Ahead == 8 }},
		{cause: partition.Blocked, text: "socket mod.B, the target of plug edge, is full", story: func(w *World) {
			w.Socket("B", func(c *messages.ConfigureSocket) {
				c.MaxLength = 1
				c.Incoming = []*messages.PlugFrom{{Plug: "p", Name: "edge", Source: "A", SourceName: "mod.A", Partition: uint32(Partition)}}
			})
			w.Socket("A", func(c *messages.ConfigureSocket) {
				c.Plugs = []*messages.PlugTo{{Plug: "p", Name: "edge", Type: "RESULT", Target: "B", TargetName: "mod.B", Partition: uint32(Partition)}}
			})
			w.Send("B", "fills")
			w.Grant("n/1", "0", 0)
			w.Send("A", "it")
		}, want: func(why *messages.Explanation) bool { return why.Plug == "edge" && why.Target == "mod.B" }},
		{cause: partition.Running, text: "running on node node-n, attempt 2", story: func(w *World) {
			w.Grant("n/1", "0", 1)
			w.Answer(w.One(w.Send("A", "it"), "it"), messages.Outcome_RELEASED)
			w.Later(Second)
			w.Grant("n/1", "0", 0)
			w.Grant("n/1", "0", 1)
		}, want: func(why *messages.Explanation) bool {
			return why.Attempt == 2 && why.Node == "node-n" && why.Since >= AMomentAgo
		}},
		{cause: partition.Leased, text: "behind another call on node node-n", story: func(w *World) {
			w.Grant("n/1", "0", 2)
			w.Send("A", "first", "it")
		}, want: func(why *messages.Explanation) bool { return why.Behind == ID("first").String() }},
		{cause: partition.Ended, text: "the call has ended", story: func(w *World) { w.Grant("n/1", "0", 1); w.Finish("A", "it") },
			want: func(why *messages.Explanation) bool { return why.State == "FINISHED" }},
		{cause: partition.Ended, text: "boom", story: func(w *World) {
			w.Socket("A", func(c *messages.ConfigureSocket) { c.Retries = proto.Int32(0) })
			w.Grant("n/1", "0", 1)
			w.Answer(w.One(w.Send("A", "it"), "it"), messages.Outcome_EXCEPTION, func(c *messages.Complete) { c.Failure.Message = "boom" })
		}},
		{cause: partition.Ended, text: "the call has ended", story: func(w *World) { w.Send("A", "it"); w.Do(&messages.Cancel{Call: ID("it").Bytes()}) },
			want: func(why *messages.Explanation) bool { return why.State == "CANCELLED" }},
		{cause: partition.Ended, text: "not needed", story: func(w *World) { w.Send("A", "it"); w.Cancel("it") },
			want: func(why *messages.Explanation) bool { return why.State == "CANCELLED" }},
		{cause: partition.Ended, text: "not needed", story: func(w *World) {
			w.Grant("n/1", "0", 1)
			w.Answer(w.One(w.Send("A", "it"), "it"), messages.Outcome_EXCEPTION) // it waits for its retry
			w.Cancel("it")
		}},
	} {
		t.Run(test.cause+" "+test.text, func(t *testing.T) {
			w := NewWorld(t)
			test.story(w)
			why, ok := partition.Explain(w.State, ID("it"), w.Now)
			if !ok || why.Cause != test.cause || !strings.Contains(why.Text, test.text) || why.Since == 0 {
				t.Fatalf("explained: %v, want %s: %s", why, test.cause, test.text)
			}
			if test.want != nil && !test.want(why) {
				t.Errorf("explained: %v", why)
			}
		})
	}
	if _, ok := partition.Explain(NewWorld(t).State, ID("nobody"), 0); ok {
		t.Error("a call that is not there was explained")
	}
}

func TestLogOfEachAttemptIsKept(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A", func(c *messages.ConfigureSocket) {
		c.Retries, c.Retrydelay, c.Retention = proto.Int32(100), proto.Int64(0), &messages.Retention{Age: 1}
	})
	w.Grant("n/1", "0", 1)
	s := w.One(w.Send("A", "a"), "a")
	for range 19 {
		s = w.One(Starts(w.Answer(s, messages.Outcome_EXCEPTION, func(c *messages.Complete) { c.Log = []byte{'a' + byte(c.Attempt)} })), "a")
	}
	w.Answer(s, messages.Outcome_OK)
	all := partition.Logs(w.State, ID("a"), 0)
	if len(all) != 15 || all[0].Attempt != 5 || all[0].Text != "f" { // the last of 16 has printed nothing
		t.Errorf("kept are %v", all)
	}
	if one := partition.Logs(w.State, ID("a"), 7); len(one) != 1 || one[0].Text != "h" {
		t.Errorf("attempt 7 printed %v", one)
	}
	w.Later(Second)
	w.Ticks()
	for k := range w.State.Scan([]byte("o/"), []byte("o0")) {
		t.Errorf("left is %q", k)
	}
}
