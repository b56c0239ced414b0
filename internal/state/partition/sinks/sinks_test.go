package sinks_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/invariants"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/sinks"
	"github.com/elasticcode/flow/internal/state/partition/state/sink"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

func into(sinks ...string) func(*messages.ConfigureSocket) {
	return func(c *messages.ConfigureSocket) { c.Sinks = sinks }
}

// shipped records a sink's next shipment and acknowledges it.
func shipped(w *World, id, socket string, most int) (names []string) {
	w.T.Helper()
	s := sinks.ShipmentTo(w.State, id, socket, most, 1<<20, nil)
	for _, c := range s.Calls {
		names = append(names, string(c.Arguments.Positional[0]))
	}
	w.Do(&messages.MoveSink{Sink: id, Moves: []*messages.SinkMove{{Socket: socket, From: s.From, To: s.To, Missed: s.Missed}}})
	return names
}

func progress(w *World, id string) *messages.SinkProgress {
	w.T.Helper()
	all := sinks.List(w.State, id)
	if len(all) != 1 {
		w.T.Fatalf("sink %s has %d sockets", id, len(all))
	}
	return all[0]
}

func TestEndedCallsGoToSinksInTheOrderOfTheirEnds(t *testing.T) {
	w := NewWorld(t)
	w.Grant("n/1", "0", 10)
	w.Finish("A", "before")
	w.Socket("A", into("pg"))
	s := w.Send("A", "one", "two", "three")
	w.Later(Second)
	w.Ok(s[2])
	w.Ok(s[0])
	if p := progress(w, "pg"); p.Behind != 2 || p.Since != w.Now || p.Name != "mod.A" {
		t.Errorf("behind: %v", p)
	}
	isOne := func(c *messages.Call) bool { return messages.CallIDFrom(c.Id) == ID("one") }
	if got := sinks.ShipmentTo(w.State, "pg", "A", 9, 1<<20, isOne); len(got.Calls) != 1 || !isOne(got.Calls[0]) || !slices.Equal(got.Skipped, []uint64{got.From}) {
		t.Errorf("a sink that selects one call gets %+v", got)
	}
	if got := shipped(w, "pg", "A", 1); !slices.Equal(got, []string{`"three"`}) {
		t.Errorf("first came %v", got)
	}
	for name, without := range map[string]int{"before": 0, "three": 0, "one": 1, "two": 0} {
		if why, _ := partition.Explain(w.State, ID(name), w.Now); len(why.Sinks) != without {
			t.Errorf("call %s is lacked by %v", name, why.Sinks)
		}
	}
	w.Answer(s[1], messages.Outcome_BAD_RESULT)
	if got := shipped(w, "pg", "A", 9); !slices.Equal(got, []string{`"one"`, `"two"`}) {
		t.Errorf("then came %v", got)
	}
	if p := progress(w, "pg"); p.Behind != 0 || p.Arrived != 3 || p.Last != w.Now {
		t.Errorf("when all had arrived: %v", p)
	}
}

func TestAStoredRunOfALiveReadReachesNoSink(t *testing.T) {
	w := NewWorld(t)
	w.Grant("n/1", "0", 10)
	w.Method("view", messages.FunctionKind_FUNCTION_READONLY_METHOD, into("pg"))
	live := EnqueueOf("view", "live")
	live.Tags = []string{messages.LiveTag}
	w.Ok(Starts(w.Do(live))[0])
	w.Ok(w.Invoke("view", "plain", "plain")[0])
	if got := shipped(w, "pg", "view", 9); !slices.Equal(got, []string{`"plain"`}) {
		t.Errorf("the sink got %v", got)
	}
}

func TestStaleSinkProgressIsIgnored(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A", into("pg"))
	w.Grant("n/1", "0", 10)
	w.Finish("A", "one", "two", "three")
	move := func(from, to uint64, why string) {
		w.Do(&messages.MoveSink{Sink: "pg", Moves: []*messages.SinkMove{{Socket: "A", From: from, To: to, Error: why}}})
	}
	move(1, 3, "")
	before := progress(w, "pg")
	for _, stale := range [][2]uint64{{1, 2}, {1, 3}, {2, 4}, {3, 9}, {4, 4}} {
		move(stale[0], stale[1], "")
	}
	if after := progress(w, "pg"); after.Next != before.Next || after.Arrived != 2 {
		t.Errorf("it was %v, and is %v", before, after)
	}
	move(3, 3, "connection refused")
	since := w.Now
	w.Later(Second)
	move(3, 3, "no route")
	if p := progress(w, "pg"); p.Error != "no route" || p.Failing != since {
		t.Errorf("a sink that is down: %v", p)
	}
	move(3, 4, "")
	if p := progress(w, "pg"); p.Error != "" || p.Failing != 0 {
		t.Errorf("a sink that is up again: %v", p)
	}
}

func TestRetentionWaitsForASinkWithinBounds(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A", Keeping(&messages.Retention{Calls: 1}), into("pg"))
	w.Grant("n/1", "0", 10)
	w.Finish("A", "one", "two", "three")
	w.Ticks()
	w.Is("one", IsFinished)
	shipped(w, "pg", "A", 9)
	w.Later(60 * Second)
	w.Ticks()
	w.Gone("one", "two")
	w.Finish("A", "four", "five", "six")
	w.Later(sink.HeldFor.Microseconds() + Second)
	w.Ticks()
	w.Gone("four", "five")
	if got := shipped(w, "pg", "A", 9); !slices.Equal(got, []string{`"six"`}) {
		t.Errorf("what came in the end: %v", got)
	}
	if p := progress(w, "pg"); p.Missed != 2 || p.Arrived != 4 {
		t.Errorf("what was dropped is not missed: %v", p)
	}
}

func TestRemovedSinkRetainsNothing(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A", into("pg", "s3"))
	for i := range 5 {
		w.Grant("n/1", fmt.Sprint(i), 240)
	}
	begun := append(Starts(w.Batch("A", "many", 1000)), Starts(w.Batch("A", "more", 100))...) // more than one command removes
	for some := range slices.Chunk(begun, 250) {
		ends := &messages.CompleteBatch{}
		for _, s := range some {
			ends.Completes = append(ends.Completes, &messages.Complete{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Outcome: messages.Outcome_OK, Result: []byte("1")})
		}
		w.Do(ends)
	}
	w.Do(&messages.RemoveSocket{Socket: "A"})
	w.Do(&messages.RemoveSink{Sink: "pg"})
	shipped(w, "s3", "A", 2000)
	w.Ticks()
	if line := sink.LoadLine(w.State, 1); line.Len() != 0 {
		t.Errorf("%d calls are still there for sinks", line.Len())
	}
	w.Do(&messages.RemoveSink{Sink: "s3"})
	if all := sinks.List(w.State, ""); len(all) > 0 {
		t.Errorf("left: %v", all)
	}
}

// The model sends no more configuration to a deleted socket, but its calls can still end.
func TestRemovedSinkIgnoresCallsOfADeletedSocket(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A", into("pg"))
	w.Grant("n/1", "0", 10)
	s := w.Send("A", "one")
	w.Do(&messages.RemoveSocket{Socket: "A"})
	w.Do(&messages.RemoveSink{Sink: "pg"})
	w.Ok(s[0])
	k, _ := socket.Load(w.State, "A", nil)
	if line := sink.LoadLine(w.State, k.Number); line.Len() > 0 {
		t.Errorf("%d calls wait for a sink that is gone", line.Len())
	}
	if err := invariants.Check(w.State); err != nil {
		t.Error(err)
	}
}

func TestSinksReceiveAllCallsUnderRandomCommands(t *testing.T) {
	seeds := uint64(20)
	if testing.Short() {
		seeds = 3
	}
	for seed := range seeds {
		r := rand.New(rand.NewPCG(seed, 7))
		w := NewWorld(t)
		w.Grant("n/1", "0", 100)
		sockets, ids := []string{"A", "B"}, []string{"x", "y", "z"}
		w.Socket("B")
		due := map[[2]string][]string{} // expected calls in order, by sink and socket
		has := map[string][]string{}    // sinks by socket
		var running []*messages.Start
		for step := range 300 {
			socket, id := sockets[r.IntN(2)], ids[r.IntN(3)]
			pair := [2]string{id, socket}
			switch r.IntN(8) {
			case 0, 1, 2:
				running = append(running, w.Send(socket, fmt.Sprint(step))...)
			case 3, 4, 5:
				if len(running) == 0 {
					continue
				}
				at := r.IntN(len(running))
				s := running[at]
				running = slices.Delete(running, at, at+1)
				w.Ok(s)
				for _, of := range has[s.Socket] {
					due[[2]string{of, s.Socket}] = append(due[[2]string{of, s.Socket}], string(s.Arguments.Positional[0]))
				}
			case 6:
				most := 1 + r.IntN(5)
				want := due[pair][:min(most, len(due[pair]))]
				if got := shipped(w, id, socket, most); !slices.Equal(got, want) {
					t.Fatalf("seed %d, step %d: sink %s got %v of socket %s, not %v", seed, step, id, got, socket, want)
				}
				due[pair] = due[pair][len(want):]
			case 7:
				if r.IntN(4) > 0 {
					continue
				}
				if at := slices.Index(has[socket], id); at >= 0 {
					has[socket] = slices.Delete(slices.Clone(has[socket]), at, at+1)
				} else {
					has[socket] = slices.Sorted(slices.Values(append(slices.Clone(has[socket]), id)))
				}
				delete(due, pair)
				w.Socket(socket, into(has[socket]...))
			}
		}
	}
}

// An ended workflow goes to sinks as a call of the workflow socket.
func TestWorkflowsThatEndGoToSinks(t *testing.T) {
	w := WorkflowWorld(t)
	toSink := &messages.ConfigureSocket{Socket: messages.WorkflowSocket, Name: messages.WorkflowSocket, Sinks: []string{"pg"}}
	w.Grant("n/1", "0", 10)
	run := func(name, text string) {
		w.Play(Starts(w.Do(WorkflowOf(t, name, text, ""))))
	}
	run("early", `{"run": "emit_one", "args": ["a"]}`)
	w.Do(toSink)
	run("good", `{"pipeline": [{"run": "emit_one", "args": ["a"]}, {"run": "emit_two"}]}`)
	run("bad", `{"run": "fail", "args": ["so"]}`)
	w.Do(WorkflowOf(t, "long", `{"sleep": "1h"}`, ""))
	w.Do(&messages.Cancel{Call: ID("long").Bytes()})
	w.Do(toSink) // repeated, as when a sink is updated
	if p := progress(w, "pg"); p.Name != messages.WorkflowSocket || p.Behind != 3 {
		t.Fatalf("behind: %v", p)
	}
	s := sinks.ShipmentTo(w.State, "pg", messages.WorkflowSocket, 9, 1<<20, nil)
	var got []string
	for _, c := range s.Calls {
		got = append(got, fmt.Sprintf("%s %s %t %s", c.State, c.Result, c.Error != nil, messages.CallIDFrom(c.Id)))
	}
	want := []string{
		fmt.Sprintf("FINISHED %s false %s", w.Ended("good").Result, ID("good")),
		fmt.Sprintf("FAILED  true %s", ID("bad")),
		fmt.Sprintf("CANCELLED  false %s", ID("long")),
	}
	if !slices.Equal(got, want) || len(w.Ended("good").Result) == 0 {
		t.Errorf("there arrive\n%q, want\n%q", got, want)
	}
	shipped(w, "pg", messages.WorkflowSocket, 9)
	w.Do(&messages.RemoveSink{Sink: "pg"})
	run("late", `{"run": "emit_one", "args": ["a"]}`)
	if all := sinks.List(w.State, ""); len(all) > 0 {
		t.Errorf("left: %v", all)
	}
	if err := invariants.Check(w.State); err != nil {
		t.Error(err)
	}
}
