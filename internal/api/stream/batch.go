package stream

import (
	"context"
	"errors"
	"net/http"
	"runtime/debug"
	"sync"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/api/blobs"
	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// plain says whether a request of a stream asks for nothing but the end of a call:
// such requests go to their partition together, and one goroutine waits for all.
func plain(m *messages.StreamRequest) bool {
	return m.Run != nil && !m.NoWait && m.Run.Timeout == 0 && !m.Run.WaitFull && m.Run.Workflow == "" && !blobs.InArguments(m.Run)
}

// group is what came in one frame for one partition.
type group struct {
	requests []*messages.StreamRequest
	enqueues []*messages.Enqueue
}

// together runs plain requests that came in one frame, and waits for their ends.
func (in *incoming) together(ctx context.Context, from *admission.Client, all []*messages.StreamRequest) {
	var rest sync.WaitGroup
	defer rest.Wait()
	byItself := func(m *messages.StreamRequest) {
		rest.Go(func() { in.alone(ctx, m, admission.NewReservation(from)) })
	}
	groups := map[messages.GroupID]*group{}
	for _, m := range all {
		if err := in.running.Enter("run"); err != nil {
			in.fail(ctx, m.Tag, err)
			continue
		}
		e, err := in.prepare(ctx, in.header, m.Run)
		switch {
		case err != nil:
			in.running.Leave()
			in.fail(ctx, m.Tag, err)
		case e.Content == nil: // it may have large arguments
			in.running.Leave()
			byItself(m)
		default:
			to := messages.CallIDFrom(e.Id).Partition()
			if groups[to] == nil {
				groups[to] = &group{}
			}
			groups[to].add(m, e)
		}
	}
	left := len(groups)
	for _, g := range groups {
		if left--; left == 0 { // the usual one: a new goroutine would have to grow its stack first
			in.run(ctx, from, g, byItself)
			break
		}
		rest.Go(func() { in.run(ctx, from, g, byItself) })
	}
}

func (g *group) add(m *messages.StreamRequest, e *messages.Enqueue) {
	g.requests = append(g.requests, m)
	g.enqueues = append(g.enqueues, e)
}

// prepare makes the command that a request is. A panic is this request's alone.
func (s *Service) prepare(ctx context.Context, header http.Header, m *messages.RunRequest) (e *messages.Enqueue, err error) {
	const op = "run"
	defer func() {
		if p := recover(); p != nil {
			s.logger.Error("request panicked", "procedure", messagesconnect.TasksStreamProcedure, "panic", p, "stack", string(debug.Stack()))
			err = rpc.Defect(messagesconnect.TasksStreamProcedure).Err()
		}
	}()
	if err := s.admit(ctx, m); err != nil {
		return nil, err
	}
	owner, key, err := rpc.OwnerAndKey(op, m, header)
	if err != nil {
		return nil, err
	}
	to, err := s.sockets.Find(ctx, op, m.Socket)
	if err != nil {
		return nil, err
	}
	if m.Id == "" {
		key = s.sockets.ReachableKey(to, key, nil)
	}
	if e, err = s.sockets.Enqueue(ctx, op, to, m, key, owner); err != nil {
		return nil, err
	}
	e.Trace, e.Parent = rpc.Trace(m.Traceparent, header), rpc.Parent(header)
	return e, s.sockets.CheckPlaced(op, to, e.Id, e.Route)
}

// run sends a group, and answers each call of it as it ends; of those it holds
// nothing any more. One whose socket its partition does not know goes by itself:
// what this node read of it may be old. So does one whose key is in use, perhaps by another socket.
func (in *incoming) run(ctx context.Context, from *admission.Client, g *group, byItself func(*messages.StreamRequest)) {
	var fetching sync.WaitGroup
	defer fetching.Wait()
	in.cluster.Calls(ctx, g.enqueues, func(i int, end *messages.CallResponse, err error) {
		m := g.requests[i]
		g.requests[i], g.enqueues[i] = nil, nil
		in.running.Leave()
		switch {
		case errors.Is(err, messages.NotFound), errors.Is(err, messages.Conflict):
			byItself(m)
		case err != nil:
			in.fail(ctx, m.Tag, rpc.Annotate(ctx, err, "run", "socket "+m.Run.Socket))
		case calls.HasLargeValues(end.Call), end.Duplicate:
			fetching.Go(func() { in.fetched(ctx, admission.NewReservation(from), m, end) })
		default:
			in.answers.send(answer{response: &messages.StreamResponse{Tag: m.Tag}, ended: end, sent: in.left})
		}
	})
}

// fetched answers with an end whose values are to be fetched, or that may be of another's call.
func (in *incoming) fetched(ctx context.Context, own *admission.Reservation, m *messages.StreamRequest, end *messages.CallResponse) {
	response := &messages.StreamResponse{Tag: m.Tag}
	var err error
	if response.Call, err = in.calls.DescribeEnd(admission.WithReservation(ctx, own), end); err != nil {
		response.Error = rpc.InfoOf(ctx, rpc.Annotate(ctx, err, "run", "socket "+m.Run.Socket))
	}
	in.answers.send(answer{response: response, sent: func() {
		own.Release()
		in.left()
	}})
}

func (in *incoming) fail(ctx context.Context, tag uint64, err error) {
	in.answers.send(answer{response: &messages.StreamResponse{Tag: tag, Error: rpc.InfoOf(ctx, in.guard.Redact(ctx, err))}, sent: in.left})
}
