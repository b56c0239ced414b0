package integration

import (
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

func TestAcceptedSteeringSucceedsWhenTheWorkflowCannotBeRead(t *testing.T) {
	s := newSteering(t)
	id := s.submit(`{"event": "signed"}`)
	s.Mu.Lock()
	s.OnQuery = func(*messages.QueryRequest, kv.View) (kv.View, error) {
		return nil, messages.Errorf(messages.Unavailable, "query", "", "no replica is reachable")
	}
	s.Mu.Unlock()

	_, err := s.steers.Pause(t.Context(), connect.NewRequest(&messages.SteerRequest{Id: id}))
	s.must(err)
	_, err = s.steers.Resume(t.Context(), connect.NewRequest(&messages.SteerRequest{Id: id}))
	s.must(err)

	// An answer needs one read first, because a nested workflow may be waiting for it.
	if err := s.answer(id, "signed", false); connect.CodeOf(err) != connect.CodeUnavailable {
		t.Fatalf("answering an unreadable workflow returned %v", err)
	}
	s.Mu.Lock()
	fail, before := s.OnQuery, len(s.Proposed)
	s.OnQuery = func(q *messages.QueryRequest, view kv.View) (kv.View, error) {
		if len(s.Proposed) == before {
			return view, nil
		}
		return fail(q, view)
	}
	s.Mu.Unlock()
	s.must(s.answer(id, "signed", false))

	result, err := s.Tasks.Result(t.Context(), connect.NewRequest(&messages.ResultRequest{Id: id}))
	if err != nil || result.Msg.State != "finished" {
		t.Errorf("got %v, %v; want a finished workflow", result, err)
	}
}
