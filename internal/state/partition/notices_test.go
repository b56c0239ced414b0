package partition_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func told(all []*messages.Notice) (lines []string) {
	for _, n := range all {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s %d %s %s", n.Channel, n.State, n.Attempt, n.Outcome, n.Message)))
	}
	return lines
}

func TestListenersHearWhatBecomesOfACall(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A", func(c *messages.ConfigureSocket) { c.Retrydelay = Int64(0) })
	w.Socket("B")
	w.Grant("n/1", "0", 1)
	before := partition.LastArrival(w.State)
	s := w.One(w.Send("A", "a"), "a")
	w.Later(Second)
	s = w.One(Starts(w.Answer(s, messages.Outcome_EXCEPTION, func(c *messages.Complete) { c.Log = []byte("oh no") })), "a")
	w.Later(Second)
	w.Answer(s, messages.Outcome_OK, func(c *messages.Complete) { c.Log = []byte("well") })
	w.Send("B", "b")

	all := &messages.PollRequest{}
	arrived, last := partition.ReceivedSince(w.State, all, before)
	if len(arrived) != 2 || last != partition.LastArrival(w.State) || arrived[0].Call != ID("a").String() || arrived[0].Socket != "A" {
		t.Errorf("arrived: %v", arrived)
	}
	if some, _ := partition.ReceivedSince(w.State, &messages.PollRequest{Sockets: []string{"B"}}, before); len(some) != 1 || some[0].Socket != "B" {
		t.Errorf("arrived at B: %v", some)
	}
	if got, want := told(partition.Touched(w.State, all, ID("a"), 2, false)), []string{"log postrun 1  oh no", "task running 2"}; !slices.Equal(got, want) {
		t.Errorf("the second attempt: %q, want %q", got, want)
	}
	end := []string{"log postrun 2  well", `task postrun 2 finished "done"`, `output postrun 2 finished "done"`}
	if got := told(partition.Touched(w.State, all, ID("a"), 0, true)); !slices.Equal(got, end) {
		t.Errorf("the end: %q, want %q", got, end)
	}
	if got := told(partition.Touched(w.State, &messages.PollRequest{Channels: []string{partition.ChannelOutput}}, ID("a"), 0, true)); !slices.Equal(got, end[2:]) {
		t.Errorf("the end on one channel: %q", got)
	}
	run := &messages.PollRequest{Tracking: ID("a").Bytes(), Since: AMomentAgo}
	want := append([]string{"task received 0", "task running 1", "log postrun 1  oh no", "task running 2"}, end...)
	if got := told(past(w, run)); !slices.Equal(got, want) {
		t.Errorf("what is past of the run: %q, want %q", got, want)
	}
	run.Since = AMomentAgo + 2*Second
	if got := told(past(w, run)); !slices.Equal(got, end) {
		t.Errorf("what is past of the last second: %q, want %q", got, end)
	}
}

func TestAnswerToAListenerIsBounded(t *testing.T) {
	w := NewWorld(t)
	w.Batch("A", "batch", partition.MaxNotices+500)
	first, last := partition.ReceivedSince(w.State, &messages.PollRequest{}, 0)
	rest, end := partition.ReceivedSince(w.State, &messages.PollRequest{}, last)
	if len(first) != partition.MaxNotices || len(rest) != 500 || end != partition.LastArrival(w.State) {
		t.Errorf("%d, then %d up to %d", len(first), len(rest), end)
	}
}

// past gives what has happened since a time, answer after answer.
func past(w *World, want *messages.PollRequest) (all []*messages.Notice) {
	w.T.Helper()
	for next := want.Since; next != 0; {
		var some []*messages.Notice
		some, next = partition.Past(w.State, &messages.PollRequest{Since: next, Tracking: want.Tracking})
		bytes := 0
		for _, m := range some {
			bytes += partition.NoticeSize(m)
		}
		if bytes > partition.MaxNoticeBytes+messages.MaxInline*3 {
			w.T.Fatalf("an answer has %d bytes", bytes)
		}
		all = append(all, some...)
	}
	return all
}

// TestPastComesInAnswersThatAreBoundedInBytes: each thing once and in order, over as many
// answers as it takes.
func TestPastComesInAnswersThatAreBoundedInBytes(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A")
	w.Grant("n/1", "0", 1)
	result := []byte(`"` + strings.Repeat("x", 200_000) + `"`)
	var want []string
	for i := range 60 { // 12 MB, told twice
		name := fmt.Sprint("c", i)
		s := w.One(w.Send("A", name), name)
		w.Answer(s, messages.Outcome_OK, func(c *messages.Complete) { c.Result = result })
		w.Later(Second)
		for _, state := range []string{"task received", "task running", "task postrun", "output postrun"} {
			want = append(want, ID(name).String()+" "+state)
		}
	}
	var got []string
	for _, m := range past(w, &messages.PollRequest{Since: AMomentAgo}) {
		got = append(got, m.Call+" "+m.Channel+" "+m.State)
	}
	if !slices.Equal(got, want) {
		t.Errorf("%d things are told, want %d", len(got), len(want))
	}
}
