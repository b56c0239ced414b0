package integration

import (
	"fmt"
	"slices"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
)

func topology(s *apitest.Server, m *messages.TopologyRequest) *messages.TopologyResponse {
	s.T.Helper()
	response, err := s.Objects.Topology(s.Within(), connect.NewRequest(m))
	if err != nil {
		s.T.Fatal(err)
	}
	return response.Msg
}

func socketNames(t *messages.TopologyResponse) (found []string) {
	for _, s := range t.Sockets {
		found = append(found, s.Name)
	}
	return found
}

func TestTopologyReportsBacklogs(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(0)
	for name, argument := range map[string]string{"a": "one", "b": "two"} {
		s.Create(&messages.Object{Name: name, Kind: messages.Kind_KIND_PLUG, Spec: &messages.Object_Plug{Plug: &messages.Plug{Source: "sample.emit_one", Target: "sample.add_two", Argument: argument}}})
	}
	if got := socketNames(topology(s, &messages.TopologyRequest{Waiting: true})); len(got) != 0 {
		t.Errorf("before anything was sent, something waits at %v", got)
	}
	submit := func(m *messages.RunRequest) {
		if _, err := s.Tasks.Submit(s.Within(), connect.NewRequest(m)); err != nil {
			t.Fatal(err)
		}
	}
	submit(&messages.RunRequest{Socket: "sample.emit_one", Positional: []string{"1"}})
	submit(&messages.RunRequest{Socket: "sample.emit_one", Positional: []string{"2"}})
	submit(&messages.RunRequest{Socket: "sample.add_two", ToGate: true, Named: map[string]string{"two": "2"}})

	waiting := topology(s, &messages.TopologyRequest{Waiting: true})
	if got := socketNames(waiting); !slices.Equal(got, []string{"sample.emit_one", "sample.add_two"}) {
		t.Fatalf("something waits at %v", got)
	}
	one, two := waiting.Sockets[0], waiting.Sockets[1]
	if one.Figures.GetQueued() != 2 || one.Oldest.GetCause() != "starting" || one.Processor != "proc1" || one.Queue != "q" || !slices.Equal(one.Arguments, []string{"one"}) {
		t.Errorf("calls whose workers start: %v", one)
	}
	queue, err := s.Objects.Get(s.Within(), connect.NewRequest(&messages.GetRequest{Kind: messages.Kind_KIND_QUEUE, Name: "q"}))
	if err != nil || queue.Msg.HeldBytes != 2 || one.Figures.GetQueuedBytes() != 2 {
		t.Errorf("two arguments of one byte wait: the socket says %v, its queue %v, %v", one.Figures, queue, err)
	}
	rates, err := s.Objects.GetRates(s.Within(), connect.NewRequest(&messages.GetRatesRequest{}))
	if err != nil || rates.Msg.Queued != 2 || rates.Msg.QueuedBytes != 2 || rates.Msg.Accepted != nil {
		t.Errorf("the first rates: %v, %v", rates, err)
	}
	if two.Figures.GetAtGate() != 1 || !slices.Equal(two.Oldest.GetMissing(), []string{"one"}) || len(two.Inputs) != 2 || two.Inputs[1].Waiting != 1 {
		t.Errorf("a gate that lacks something: %v", two)
	}
	if len(waiting.Plugs) != 2 || waiting.Plugs[0].Source != "sample.emit_one" || waiting.Plugs[0].Target != "sample.add_two" {
		t.Errorf("plugs: %v", waiting.Plugs)
	}
}

func TestTopologyChoosesSockets(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(0)
	plug := func(source, target string) {
		s.Create(&messages.Object{Name: source + target, Kind: messages.Kind_KIND_PLUG, Spec: &messages.Object_Plug{Plug: &messages.Plug{Source: "sample." + source, Target: "sample." + target}}})
	}
	plug("emit_one", "do_something")
	plug("do_something", "add_two")
	for _, c := range []struct {
		request *messages.TopologyRequest
		want    []string
	}{
		{&messages.TopologyRequest{Around: "sample.add_two", Depth: 1}, []string{"sample.add_two", "sample.do_something"}},
		{&messages.TopologyRequest{Around: "sample.add_two"}, []string{"sample.add_two", "sample.do_something", "sample.emit_one"}},
		{&messages.TopologyRequest{Text: "emit"}, []string{"sample.emit_one"}},
		{&messages.TopologyRequest{Text: "emit", Processor: "proc1", Queue: "q"}, []string{"sample.emit_one"}},
	} {
		if got := socketNames(topology(s, c.request)); !slices.Equal(got, c.want) {
			t.Errorf("%v gives %v, want %v", c.request, got, c.want)
		}
	}
	if some := topology(s, &messages.TopologyRequest{Rows: 1}); len(some.Sockets) != 1 || some.Total < 4 {
		t.Errorf("one row: %d sockets of %d", len(some.Sockets), some.Total)
	}
	for _, wrong := range []*messages.TopologyRequest{{Around: "nowhere"}, {Processor: "nobody"}, {Depth: 17}, {Rows: 301}} {
		if _, err := s.Objects.Topology(s.Within(), connect.NewRequest(wrong)); err == nil {
			t.Errorf("%v is accepted", wrong)
		}
	}
}

// All sockets are searched for a backlog, not only the first ones by name.
func TestTopologyFindsWhatWaitsAmongThousands(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(0)
	s.Create(&messages.Object{Name: "many", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{}}})
	for i := range messages.MaxPageRows {
		s.Create(&messages.Object{Name: fmt.Sprintf("a.%d", i), Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "proc1", Queue: "many", Function: "emit_one"}}})
	}
	if _, err := s.Tasks.Submit(s.Within(), connect.NewRequest(&messages.RunRequest{Socket: "sample.emit_one", Positional: []string{"1"}})); err != nil {
		t.Fatal(err)
	}
	if got := socketNames(topology(s, &messages.TopologyRequest{Waiting: true})); !slices.Equal(got, []string{"sample.emit_one"}) {
		t.Errorf("something waits at %v", got)
	}
	if got := socketNames(topology(s, &messages.TopologyRequest{Around: "sample.emit_one"})); !slices.Equal(got, []string{"sample.emit_one"}) {
		t.Errorf("around the last by name: %v", got)
	}
	if all := topology(s, &messages.TopologyRequest{}); all.Total <= messages.MaxPageRows || len(all.Sockets) != 300 {
		t.Errorf("%d sockets of %d", len(all.Sockets), all.Total)
	}
}
