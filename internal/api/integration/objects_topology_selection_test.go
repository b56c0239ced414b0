package integration

import (
	"fmt"
	"slices"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
)

// many creates a network in which the last sockets by name matter: one failed, one waits behind a
// plug, and one was busy.
func many(t *testing.T) *apitest.Server {
	s := apitest.Serve(t)
	s.Quickstart(1)
	s.Create(&messages.Object{Name: "idle", Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{Processor: &messages.Processor{
		Gitrepo: "file:///repo", Module: "pyfi.processors.sample", Concurrency: 1}}})
	socket := func(name, processor, function string) {
		s.Create(&messages.Object{Name: name, Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: processor, Queue: "q", Task: function}}})
	}
	for i := range 5 {
		socket(fmt.Sprintf("a.%d", i), "proc1", "emit_one")
	}
	socket("z.busy", "proc1", "emit_one")
	socket("z.next", "proc1", "emit_one")
	socket("z.waits", "idle", "emit_one")
	s.Create(&messages.Object{Name: "plug", Kind: messages.Kind_KIND_PLUG, Spec: &messages.Object_Plug{Plug: &messages.Plug{Source: "z.waits", Target: "z.next"}}})
	for range 3 {
		if _, err := s.Run(&messages.RunRequest{Socket: "z.busy", Positional: []string{"1"}}); err != nil {
			t.Fatal(err)
		}
	}
	if call, err := s.Run(&messages.RunRequest{Socket: "sample.fails"}); err != nil || call.State != "failed" {
		t.Fatalf("%v, %v", call, err)
	}
	for range 2 {
		submit(s, "z.waits")
	}
	return s
}

func submit(s *apitest.Server, socket string) {
	s.T.Helper()
	if _, err := s.Tasks.Submit(s.Within(), connect.NewRequest(&messages.RunRequest{Socket: socket, Positional: []string{"1"}})); err != nil {
		s.T.Fatal(err)
	}
}

func TestTopologyPrefersImportantSockets(t *testing.T) {
	s := many(t)
	for _, want := range [][]string{
		{"sample.fails"}, // a dead letter ranks before a backlog
		{"sample.fails", "z.waits"},
		{"sample.fails", "z.next", "z.waits"},
		{"sample.fails", "z.busy", "z.next", "z.waits"},
		{"a.0", "sample.fails", "z.busy", "z.next", "z.waits"},
	} {
		got := topology(s, &messages.TopologyRequest{Weighed: true, Rows: int32(len(want))})
		if !slices.Equal(socketNames(got), want) || got.Total != 13 {
			t.Errorf("%v of %d, want %v", socketNames(got), got.Total, want)
		}
	}
	if got := socketNames(topology(s, &messages.TopologyRequest{Weighed: true, Rows: 1, Text: "z."})); !slices.Equal(got, []string{"z.waits"}) {
		t.Errorf("of some names: %v", got)
	}
	if got := socketNames(topology(s, &messages.TopologyRequest{Rows: 2})); !slices.Equal(got, []string{"a.0", "a.1"}) {
		t.Errorf("who asks as before has the first by name, and not %v", got)
	}
}

// Displayed sockets stay while their metrics change, and deleted ones are replaced.
func TestTopologyKeepsItsSockets(t *testing.T) {
	s := many(t)
	var keep []string
	for _, socket := range topology(s, &messages.TopologyRequest{Text: "a.", Rows: 2}).Sockets {
		keep = append(keep, socket.Id)
	}
	request := &messages.TopologyRequest{Weighed: true, Rows: 2, Keep: append(keep, keep...)}
	if got := socketNames(topology(s, request)); !slices.Equal(got, []string{"a.0", "a.1"}) {
		t.Errorf("%v are drawn in the place of what was", got)
	}
	if _, err := s.Objects.Delete(s.Within(), connect.NewRequest(&messages.DeleteRequest{Kind: messages.Kind_KIND_SOCKET, Name: "a.0"})); err != nil {
		t.Fatal(err)
	}
	if got := socketNames(topology(s, request)); !slices.Equal(got, []string{"a.1", "sample.fails"}) {
		t.Errorf("once one is gone: %v", got)
	}
}

// With many neighbours, the graph shows the important ones and the total.
func TestTopologyPrefersImportantNeighbours(t *testing.T) {
	s := many(t)
	s.Create(&messages.Object{Name: "hub", Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "proc1", Queue: "q", Task: "emit_one"}}})
	for _, from := range []string{"a.0", "a.1", "a.2", "a.3", "sample.fails", "z.waits"} {
		s.Create(&messages.Object{Name: from + "-hub", Kind: messages.Kind_KIND_PLUG, Spec: &messages.Object_Plug{Plug: &messages.Plug{Source: from, Target: "hub"}}})
	}
	for _, want := range [][]string{
		{"hub"},
		{"hub", "sample.fails", "z.waits"},
		{"a.0", "hub", "sample.fails", "z.waits"}, // z.next is not a neighbour
	} {
		got := topology(s, &messages.TopologyRequest{Around: "hub", Depth: 1, Weighed: true, Rows: int32(len(want))})
		if !slices.Equal(socketNames(got), want) || got.Total != 7 {
			t.Errorf("%v of %d, want %v", socketNames(got), got.Total, want)
		}
	}
}
