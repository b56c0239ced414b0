package plugs_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func TestPlugForwardsResult(t *testing.T) {
	w := NewWorld(t)
	w.Link("A RESULT B")
	w.Grant("n1/1", "0", 1)
	s := w.Runs("A", "a", `"x"`)
	if len(s) != 1 || string(s[0].Arguments.Positional[0]) != `"x"` || s[0].Socket != "B" {
		t.Fatalf("started %v", s)
	}
	c := w.GetID(Came("a", "ab"))
	if messages.CallIDFrom(c.Parent) != ID("a") || messages.CallIDFrom(c.Tracking) != ID("a") || c.Owner != "ada" || c.Plug != "ab" || c.Hops != 1 {
		t.Errorf("call is %v", c)
	}
	if p := partition.ListCalls(w.State, &messages.ListCallsRequest{Tracking: ID("a").String()}, nil, 0, w.Now); p.Total != 2 {
		t.Errorf("the run has %d calls", p.Total)
	}
}

func TestOnlyTheErrorPlugOfAFailedCallFires(t *testing.T) {
	w := NewWorld(t)
	w.Link("A RESULT B; A ERROR C")
	w.Grant("n1/1", "0", 1)
	s := w.One(w.Send("A", "a"), "a")
	r := w.Answer(s, messages.Outcome_BAD_RESULT, func(c *messages.Complete) {
		c.Failure = &messages.Failure{Type: "ValueError", Message: "<no>", Traceback: "line 1"}
	})
	e := Starts(r)
	if len(e) != 1 || e[0].Socket != "C" {
		t.Fatalf("started %v", e)
	}
	var got map[string]string
	if err := json.Unmarshal(e[0].Arguments.Positional[0], &got); err != nil {
		t.Fatal(err)
	}
	if got["type"] != "ValueError" || got["message"] != "<no>" || got["traceback"] != "line 1" || got["call"] != ID("a").String() {
		t.Errorf("the ERROR plug carried %v", got)
	}
	w.Ok(e[0])
	w.WantDead("ValueError: <no>")
	if e = w.Runs("A", "b", "1"); len(e) != 1 || e[0].Socket != "B" {
		t.Errorf("a success started %v", e)
	}
}

func TestErrorPlugsFireForExpiredAndNotForCancelled(t *testing.T) {
	w := NewWorld(t)
	w.Link("A ERROR B", func(c *messages.ConfigureSocket) { c.MessageTtl = map[string]int64{"A": 10}[c.Socket] })
	w.Send("A", "a", "b")
	w.Do(&messages.Cancel{Call: ID("b").Bytes()})
	w.Later(Second)
	w.Ticks()
	w.Is("a", IsExpired)
	if c := w.GetID(Came("a", "ab")); c.State != IsQueued || !strings.Contains(string(c.Arguments.Positional[0]), `"type":"expired"`) {
		t.Errorf("call is %v", c)
	}
	if partition.Count(w.State, "B").Total != 1 {
		t.Error("a cancelled call fired its ERROR plug")
	}
}

func TestFunctionRoutesByPlugs(t *testing.T) {
	w := NewWorld(t)
	w.Link("A RESULT B; A RESULT C; A ERROR D")
	w.Grant("n1/1", "0", 1)
	s := w.Runs("A", "a", "1", func(c *messages.Complete) {
		c.Output, c.Log = []byte(`{"k": 1.0}`), []byte("printed")
		c.Routed = named("ac", `{"big": 9223372036854775809}`, "ad", "2", "nobody", "1")
	})
	if len(s) != 1 || s[0].Socket != "C" || string(s[0].Arguments.Positional[0]) != `{"big": 9223372036854775809}` {
		t.Fatalf("started %v", s)
	}
	c := w.Is("a", IsFinished)
	if want := "printed\nplugs: socket mod.A has no RESULT plug named ad, nobody\n"; string(c.Log) != want || string(c.Output) != `{"k": 1.0}` {
		t.Errorf("log %q, output %q", c.Log, c.Output)
	}
	w.Ok(s[0])
	if s = w.Runs("A", "b", "1"); len(s) != 1 || partition.Count(w.State, "B").Total != 1 || partition.Count(w.State, "C").Total != 2 {
		t.Errorf("a function that named no plug started %v", s)
	}
	w.Do(&messages.EndSession{Session: "n1/1"})
	w.Grant("n1/2", "0", 4)
	w.Runs("A", "c", "1", func(c *messages.Complete) { c.Routed = named("ac", "NaN") })
	if c := w.Is("c", IsFailed); !strings.Contains(c.Error.Message, "what it put into plugs for ac is not JSON") {
		t.Errorf("failed with %v", c.Error)
	}
}

// named builds named values from pairs of name and value.
func named(pairs ...string) (all []*messages.NamedValue) {
	for i := 0; i < len(pairs); i += 2 {
		all = append(all, &messages.NamedValue{Name: pairs[i], Value: []byte(pairs[i+1])})
	}
	return all
}

func TestRemotePlugSendsWhenTheCallEnds(t *testing.T) {
	w := NewWorld(t)
	w.Link("A RESULT far one")
	w.Grant("n1/1", "0", 1)
	w.Runs("A", "a", "1")
	n := 0
	for m := range outbox.PendingTo(w.State, Partition+1) {
		n++
		arrive, err := m.Command.Decode()
		if a, ok := arrive.(*messages.Arrive); err != nil || !ok || a.Socket != "far" || a.Argument != "one" || messages.CallIDFrom(a.Id).Partition() != Partition+1 {
			t.Errorf("posted %v, %v", arrive, err)
		}
	}
	if n != 1 {
		t.Errorf("%d messages were posted", n)
	}
}

func TestTargetThatIsGoneIsADeadLetter(t *testing.T) {
	w := NewWorld(t)
	w.Link("A RESULT B")
	w.Do(&messages.RemoveSocket{Socket: "B"})
	w.Grant("n1/1", "0", 1)
	w.Runs("A", "a", "7")
	w.WantDead("dead_letter: its target, socket mod.B, is gone")
	if c := w.GetID(Came("a", "ab")); c.State != IsFailed || string(c.Arguments.Positional[0]) != "7" {
		t.Errorf("message is %v", c)
	}
}

func TestRunawayCycleEndsWithADeadLetter(t *testing.T) {
	w := NewWorld(t)
	w.Link("A RESULT A")
	w.Grant("n1/1", "0", 1)
	s := w.Runs("A", "a", "1")
	hops := 1
	for ; len(s) > 0; hops++ {
		over := Starts(quick(w, s[0]))
		s = over
		if hops > messages.MaxHops+1 {
			t.Fatal("it goes on")
		}
	}
	w.WantDead("it seems to go round without end")
}

// quick finishes a call without checking invariants.
func quick(w *World, s *messages.Start) messages.Result {
	w.T.Helper()
	c, _ := messages.NewCommand(&messages.Complete{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Outcome: messages.Outcome_OK, Result: []byte("1")})
	w.Index++
	r, err := (&partition.Machine{Group: Partition}).Apply(w.State, w.Index, w.Now, c)
	if err != nil {
		w.T.Fatal(err)
	}
	return r
}

func TestFullTargetThrottlesItsSources(t *testing.T) {
	w := NewWorld(t)
	limit := func(c *messages.ConfigureSocket) { c.MaxLength = map[string]int64{"B": 2}[c.Socket] }
	w.Link("A RESULT B", limit)
	w.Do(&messages.ConfigureProcessor{Processor: "R", Commit: "r1", Status: "running"})
	w.Do(&messages.ConfigureSocket{Socket: "B", Name: "mod.B", Processor: "R", MaxLength: 2,
		Incoming: []*messages.PlugFrom{{Plug: "id-ab", Name: "ab", Source: "A", Partition: uint32(Partition)}}})
	w.Grant("n1/1", "0", 1)
	w.Runs("A", "a", "1")
	w.Runs("A", "b", "1")
	w.Send("A", "c")
	w.Is("c", IsQueued)
	w.Waits("c", "backpressure: socket mod.B, the target of plug ab, is full")
	s := Starts(w.Do(&messages.Grant{Session: "n1/1", Slot: "1", Processor: "R", Commit: "r1", Window: 1}))
	if len(s) != 2 || s[1].Socket != "A" { // B leases one call, which frees capacity
		t.Fatalf("started %v", s)
	}
}

// Raising a limit releases all throttled sources, in this and other partitions. Direct calls are
// accepted immediately too.
func TestRaisingALimitReleasesBackpressure(t *testing.T) {
	for what, raise := range map[string]func(*messages.ConfigureSocket){
		"length": func(c *messages.ConfigureSocket) { c.MaxLength = 5 },
		"bytes":  func(c *messages.ConfigureSocket) { c.MaxLengthBytes = 5 },
	} {
		w := NewWorld(t)
		w.Do(&messages.ConfigureProcessor{Processor: "R", Commit: "r1", Status: "running"})
		w.Link("A RESULT B")
		b := &messages.ConfigureSocket{Socket: "B", Name: "mod.B", Processor: "R", MaxLength: 4, MaxLengthBytes: 4, Incoming: []*messages.PlugFrom{
			{Plug: "id-ab", Name: "ab", Source: "A", Partition: uint32(Partition)}, {Plug: "far", Source: "far", Partition: uint32(Partition + 1)}}}
		if what == "length" {
			b.MaxLengthBytes = 0
		} else {
			b.MaxLength = 0
		}
		w.Do(b)
		w.Grant("n1/1", "0", 1)
		for _, name := range []string{"a", "b", "c", "d"} {
			w.Runs("A", name, "1")
		}
		w.Send("A", "e")
		w.Waits("e", "backpressure: socket mod.B, the target of plug ab, is full")
		b = proto.CloneOf(b)
		b.Overflow = "block" // not a limit, so nothing changes
		w.Do(b)
		w.Is("e", IsQueued)
		b = proto.CloneOf(b)
		raise(b)
		w.Do(b)
		w.Is("e", IsRunning)
		if got := toldFar(w); !slices.Equal(got, []bool{true, false}) {
			t.Errorf("%s: the other partition is told %v", what, got)
		}
		b = proto.CloneOf(b)
		b.MaxLength, b.MaxLengthBytes = 3, 0
		w.Do(b)
		if got := toldFar(w); !slices.Equal(got, []bool{true, false, true}) {
			t.Errorf("%s: with less room the other partition is told %v", what, got)
		}
	}
}

// toldFar returns the backpressure signals sent to the next partition.
func toldFar(w *World) (full []bool) {
	w.T.Helper()
	for m := range outbox.PendingTo(w.State, Partition+1) {
		command, err := m.Command.Decode()
		if err != nil {
			w.T.Fatal(err)
		}
		if told, ok := command.(*messages.Throttle); ok {
			full = append(full, told.Full)
		}
	}
	return full
}

func TestRemoteMessageIsInFlightUntilDelivered(t *testing.T) {
	w := NewWorld(t)
	w.Link("A RESULT far")
	w.Grant("n1/1", "0", 1)
	w.Runs("A", "a", "1")
	underWay := func(run string) int64 {
		return partition.ListCalls(w.State, &messages.ListCallsRequest{Tracking: ID(run).String(), Unfinished: true}, nil, 0, w.Now).UnderWay
	}
	if a, b := underWay("a"), underWay("b"); a != 1 || b != 0 {
		t.Errorf("%d messages of the run are under way, and %d of another", a, b)
	}
	w.Do(&messages.Delivered{To: uint32(Partition + 1), Seq: outbox.Last(w.State, Partition+1)})
	if n := underWay("a"); n != 0 {
		t.Errorf("%d messages are under way that have arrived", n)
	}
}
