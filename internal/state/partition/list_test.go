package partition_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree/treetest"
)

func namesOf(p *messages.CallPage, view kv.View) (names []string) {
	for _, c := range p.Calls {
		full, _ := partition.GetCall(view, messages.CallIDFrom(c.Id), true, 0)
		names = append(names, NameOf([]*messages.Start{{Arguments: full.Arguments}})...)
	}
	return names
}

func TestListIsNewestFirstAndPaged(t *testing.T) {
	w := NewWorld(t)
	w.Send("A", "a", "b")
	w.Batch("A", "block", 3)
	w.Send("A", "c")
	q := &messages.ListCallsRequest{Rows: 4}
	first := partition.ListCalls(w.State, q, nil, 0, w.Now)
	if got := namesOf(first, w.State); !slices.Equal(got, []string{"c", "2", "1", "0"}) || first.Total != 6 {
		t.Errorf("page 1: %v of %d", got, first.Total)
	}
	second := partition.ListCalls(w.State, q, first.Next, 0, w.Now)
	if got := namesOf(second, w.State); !slices.Equal(got, []string{"b", "a"}) || second.Next != nil {
		t.Errorf("page 2: %v, next %v", got, second.Next)
	}
	if got := namesOf(partition.ListCalls(w.State, q, nil, 4, w.Now), w.State); !slices.Equal(got, []string{"b", "a"}) {
		t.Errorf("page 2 by number: %v", got)
	}
	q.Ascend = true
	if got := namesOf(partition.ListCalls(w.State, q, nil, 1, w.Now), w.State); !slices.Equal(got, []string{"b", "0", "1", "2"}) {
		t.Errorf("oldest first: %v", got)
	}
}

// TestListSinceATime: some calls before, between and behind it may be gone, or in a block.
func TestListSinceATime(t *testing.T) {
	w := NewWorld(t)
	moments := map[string]int64{}
	for i, name := range []string{"a", "b", "c", "d", "e"} {
		w.Now += time.Minute.Microseconds()
		moments[name] = w.Now
		if i == 2 {
			w.Batch("A", "block", 3) // 0, 1, 2
		}
		w.Send("A", name)
	}
	for _, test := range []struct {
		since  int64
		ascend bool
		want   []string
	}{
		{moments["a"], false, []string{"e", "d", "c", "2", "1", "0", "b", "a"}}, {moments["a"] + 1, false, []string{"e", "d", "c", "2", "1", "0", "b"}},
		{moments["c"], false, []string{"e", "d", "c", "2", "1", "0"}}, {moments["c"], true, []string{"0", "1", "2", "c", "d", "e"}},
		{moments["e"], true, []string{"e"}}, {moments["e"] + time.Hour.Microseconds(), false, nil},
	} {
		for _, socket := range []string{"", "A"} {
			page := partition.ListCalls(w.State, &messages.ListCallsRequest{Since: test.since, Ascend: test.ascend, Socket: socket}, nil, 0, w.Now)
			if got := namesOf(page, w.State); !slices.Equal(got, test.want) || page.Total != int64(len(test.want)) {
				t.Errorf("since %d, ascending %v: %v of %d, want %v", test.since-moments["a"], test.ascend, got, page.Total, test.want)
			}
		}
	}
}

func TestListOfAnUnknownStateOrRunIsEmpty(t *testing.T) {
	w := NewWorld(t)
	w.Send("A", "a")
	for _, q := range []*messages.ListCallsRequest{{States: []string{"sleeping"}}, {Tracking: "x"}, {Tracking: ID("none").String()}, {Socket: "nowhere"}} {
		if p := partition.ListCalls(w.State, q, nil, 0, w.Now); p.Total != 0 || len(p.Calls) != 0 {
			t.Errorf("%v: %v", q, p)
		}
	}
}

func TestListOfARunHoldsItsRootAndWhatFollowed(t *testing.T) {
	w := NewWorld(t)
	w.Send("A", "root", "other")
	for _, name := range []string{"child", "grandchild"} {
		e := EnqueueOf("A", name)
		e.Tracking, e.Parent = ID("root").Bytes(), ID("root").Bytes()
		w.Do(e)
	}
	b := &messages.EnqueueBatch{First: ID("b").Bytes(), Socket: "A", Arguments: []*messages.Arguments{JSONArgs("0"), JSONArgs("1")}, Tracking: ID("root").Bytes()}
	w.Do(b)
	q := &messages.ListCallsRequest{Tracking: ID("root").String(), Ascend: true}
	p := partition.ListCalls(w.State, q, nil, 0, w.Now)
	if got := namesOf(p, w.State); !slices.Equal(got, []string{"root", "child", "grandchild", "0", "1"}) || p.Total != 5 {
		t.Errorf("run: %v of %d", got, p.Total)
	}
	w.Grant("n1/1", "0", 1)
	w.Ok(slots.Leases(w.State, "")[0])
	q.States, q.Results = []string{"Finished"}, true
	if p = partition.ListCalls(w.State, q, nil, 0, w.Now); len(p.Calls) != 1 || p.Total != 1 || string(p.Calls[0].Result) != `"done"` {
		t.Errorf("finished calls of the run: %v", p)
	}
	if c := w.Get("child"); string(c.Tracking) != string(ID("root").Bytes()) || string(c.Parent) != string(ID("root").Bytes()) {
		t.Errorf("call is %v", c)
	}
}

// counted counts the values that are read one by one.
type counted struct {
	kv.View
	read int
}

func (c *counted) Get(key []byte) ([]byte, bool) {
	c.read++
	return c.View.Get(key)
}

// TestWhatRunsIsReadOnceForAList, however many sockets it belongs to.
func TestWhatRunsIsReadOnceForAList(t *testing.T) {
	w := NewWorld(t)
	const sockets = 100
	for i := range sockets {
		name := fmt.Sprint("socket-", i)
		w.Socket(name)
		w.Send(name, name)
	}
	w.Grant("a/1", "slot", sockets)
	view := &counted{View: w.State}
	p := partition.ListCalls(view, &messages.ListCallsRequest{States: []string{"running"}, Rows: 1}, nil, 0, w.Now)
	if p.Total != sockets || !slices.Equal(namesOf(p, w.State), []string{"socket-99"}) {
		t.Errorf("%d run, the latest of them %v", p.Total, namesOf(p, w.State))
	}
	if view.read > 10*sockets {
		t.Errorf("%d values were read for the calls of %d sockets", view.read, sockets)
	}
}

// TestListOfAMillionCallsIsQuick holds page 2 of a long list to a bound that is
// far above what it needs and far below what reading the list would.
func TestListOfAMillionCallsIsQuick(t *testing.T) {
	state := kv.NewMap()
	m := &partition.Machine{Group: Partition}
	apply := func(c messages.Command, err error) {
		if err != nil {
			t.Fatal(err)
		}
		over := kv.NewOverlay(state)
		if r, err := m.Apply(over, 1, AMomentAgo, c); err != nil || r.Reply.Error != nil {
			t.Fatal(err, r.Reply)
		}
		state.Commit(over)
	}
	apply(messages.NewCommand(&messages.ConfigureSocket{Socket: "A", Name: "a", Processor: "P"}))
	const batches = 245
	b := &messages.EnqueueBatch{Socket: "A", Arguments: make([]*messages.Arguments, messages.MaxBatch)}
	for i := range batches {
		b.First = ID(fmt.Sprint(i)).Bytes()
		apply(messages.NewCommand(b))
	}
	for _, q := range []*messages.ListCallsRequest{{}, {Socket: "A"}, {Unfinished: true}, {States: []string{"queued"}}, {States: []string{"failed"}}, {Ascend: true}} {
		p, took := partition.ListCalls(state, q, nil, 10, AMomentAgo), time.Hour
		for i := 0; i < 100 && took > 50*time.Millisecond; i++ { // a busy machine delays some attempts
			begin := time.Now()
			partition.ListCalls(state, q, nil, 10, AMomentAgo)
			took = time.Since(begin)
		}
		if took > 50*time.Millisecond {
			t.Errorf("%v took %s", q, took)
		}
		if want := int64(batches * messages.MaxBatch); p.Total != want && len(q.States) == 0 {
			t.Errorf("%v: %d in all, want %d", q, p.Total, want)
		}
	}
}

// TestALargeRunIsListedFromTheIndexesOfStates also checks that calls of other runs stay out.
func TestALargeRunIsListedFromTheIndexesOfStates(t *testing.T) {
	w := NewWorld(t)
	w.Socket("B")
	run := ID("run")
	finished := BatchOf("A", "finished", 100)
	finished.Tracking = run.Bytes()
	w.Do(finished)
	w.PlayAs(func(string, []json.RawMessage, map[string]json.RawMessage) (json.RawMessage, *treetest.Failure) {
		return []byte("1"), nil
	}, w.Grant("a/1", "s", 1))
	w.Do(EnqueueOf("A", "run")) // takes the slot
	for _, name := range []string{"a", "other", "b"} {
		e := EnqueueOf(map[string]string{"a": "A", "other": "A", "b": "B"}[name], name)
		if name != "other" {
			e.Tracking = run.Bytes()
		}
		w.Do(e)
	}
	w.Batch("A", "others", 3)
	for _, test := range []struct {
		q    *messages.ListCallsRequest
		want []string
	}{
		{&messages.ListCallsRequest{Unfinished: true}, []string{"b", "a", "run"}},
		{&messages.ListCallsRequest{States: []string{"queued"}, Ascend: true}, []string{"a", "b"}},
		{&messages.ListCallsRequest{States: []string{"running"}}, []string{"run"}},
		{&messages.ListCallsRequest{States: []string{"failed"}}, nil},
		{&messages.ListCallsRequest{Socket: "B"}, []string{"b"}},
	} {
		test.q.Tracking = run.String()
		page := partition.ListCalls(w.State, test.q, nil, 0, w.Now)
		if got := namesOf(page, w.State); !slices.Equal(got, test.want) || page.Total != int64(len(test.want)) {
			t.Errorf("%v: got %v of %d, want %v", test.q, got, page.Total, test.want)
		}
	}
}

func TestWaitingWorkflowsAreListedByRun(t *testing.T) {
	w := WorkflowWorld(t)
	for _, name := range []string{"first", "second"} {
		w.Do(WorkflowOf(t, name, `{"event": "signed"}`, ""))
	}
	page := partition.ListCalls(w.State, &messages.ListCallsRequest{Awaiting: true, Tracking: ID("first").String()}, nil, 0, w.Now)
	if page.Total != 1 || messages.CallIDFrom(page.Calls[0].Id) != ID("first") {
		t.Errorf("got %v, want only the first workflow", page)
	}
}
