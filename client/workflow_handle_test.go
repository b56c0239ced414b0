package client_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// IDs of a call to a saved workflow, and of that workflow.
const savedCall, itsWorkflow = "call", "workflow"

func (s *node) GetCall(_ context.Context, r *connect.Request[messages.GetCallRequest]) (*connect.Response[messages.CallInfo], error) {
	if r.Msg.Id == savedCall {
		call := &messages.CallInfo{Id: savedCall, Workflow: itsWorkflow}
		if r.Msg.Inner {
			call.Awaits = []*messages.Awaited{{Event: "approved"}}
		}
		return connect.NewResponse(call), nil
	}
	return connect.NewResponse(&messages.CallInfo{Id: r.Msg.Id, IsWorkflow: true, Awaits: []*messages.Awaited{{Event: "approved"}}}), nil
}

func steered[M any](id string, answer *M) (*connect.Response[M], error) {
	if id != itsWorkflow {
		return nil, wire(messages.Errorf(messages.Invalid, "steer", id, "it is no workflow"))
	}
	return connect.NewResponse(answer), nil
}

func (workflows) Pause(_ context.Context, r *connect.Request[messages.SteerRequest]) (*connect.Response[messages.CallInfo], error) {
	return steered(r.Msg.Id, &messages.CallInfo{})
}

func (w workflows) Resume(ctx context.Context, r *connect.Request[messages.SteerRequest]) (*connect.Response[messages.CallInfo], error) {
	return w.Pause(ctx, r)
}

func (workflows) Answer(_ context.Context, r *connect.Request[messages.AnswerRequest]) (*connect.Response[messages.CallInfo], error) {
	return steered(r.Msg.Id, &messages.CallInfo{})
}

func (workflows) Rerun(_ context.Context, r *connect.Request[messages.RerunRequest]) (*connect.Response[messages.SubmitResponse], error) {
	return steered(r.Msg.Id, &messages.SubmitResponse{})
}

func TestCallIDResolvesToItsWorkflow(t *testing.T) {
	c, ctx := connectTo(t, client.Options{}, start(t, newNetwork())), within(t, time.Minute)
	for _, id := range []string{savedCall, itsWorkflow} {
		s := c.Started(id)
		_, rerun := s.Rerun(ctx)
		if err := errors.Join(s.Pause(ctx), s.Resume(ctx), s.Answer(ctx, "approved", 1), s.Refuse(ctx, "approved", "no"), rerun); err != nil {
			t.Errorf("%s: %v", id, err)
		}
		if err := s.WaitFor(ctx, "approved"); err != nil {
			t.Errorf("%s: %v", id, err)
		}
		if state, err := s.State(ctx); err != nil || state.Id != id || len(state.Awaits) != 1 {
			t.Errorf("%s stands as %v, %v", id, state, err)
		}
	}
}

// The context's error is returned even if the node reports the deadline first.
func TestCallerDeadlineReturnsContextError(t *testing.T) {
	n := start(t, newNetwork())
	n.before = func(ctx context.Context, _ *messages.RunRequest) error {
		<-ctx.Done()
		return messages.Errorf(messages.Deadline, "call", "", "no answer in time")
	}
	c := connectTo(t, client.Options{}, n)
	for range 50 {
		if _, err := c.Run(within(t, 10*time.Millisecond), "echo", 1); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
	}
}

func TestGetTakesTheOptionsOfStart(t *testing.T) {
	n := start(t, newNetwork())
	sent := make(chan *messages.RunRequest, 1)
	n.before = func(_ context.Context, m *messages.RunRequest) error {
		sent <- m
		return messages.Errorf(messages.Invalid, "run", "", "that will do")
	}
	c, ctx := connectTo(t, client.Options{}, n), within(t, time.Minute)
	if _, err := client.Get[int](ctx, c, nil); !errors.Is(err, messages.Invalid) {
		t.Errorf("without a tree: %v", err)
	}
	if _, err := client.Get[int](ctx, c, tree.Sleep(0), 7, client.Key("k")); !strings.Contains(err.Error(), "that will do") {
		t.Fatal(err)
	}
	if m := <-sent; m.Id != "k" || m.GetData() != "7" {
		t.Errorf("it sends %v", m)
	}
}
