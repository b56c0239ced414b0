// Package tasks serves the methods that start work: calls, batches, publishes and workflows.
package tasks

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/levelgate"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Service serves the methods that start work.
type Service struct {
	Calls       *calls.Service
	Expressions Expressions // nil if workflows cannot have expressions
	Evaluator   Evaluator
	Guard       ExpectGuard
	Levels      *levelgate.Gate
	Reader      Reader           // nil if all reads become calls
	QueryLeader shardquery.Query // nil if any replica must do

	cluster backend.Cluster
	reads   *backend.Reader
	sockets *target.Cache

	running *admission.InFlight // requests that start work

	readMetrics readMetrics
}

// New creates the service. api.New registers it.
func New(calls *calls.Service, cluster backend.Cluster, reads *backend.Reader, sockets *target.Cache, running *admission.InFlight) *Service {
	return &Service{Calls: calls, cluster: cluster, reads: reads, sockets: sockets, running: running, readMetrics: newReadMetrics()}
}

const (
	opSubmit = "submit to"
	opBatch  = "submit batch to"
)

// A builder builds a request's command for a socket. It runs again if the socket was replaced.
type builder[T any] func(*target.Socket) (T, error)

// Retry delays for calls with wait_full when a mailbox is full.
const (
	fullFirst = 20 * time.Millisecond
	fullMost  = time.Second
)

// Retry delays while a partition has another route than this node.
const (
	routeFirst = 2 * time.Millisecond
	routeMost  = 200 * time.Millisecond
)

func (t *Service) Run(ctx context.Context, request *connect.Request[messages.RunRequest]) (*connect.Response[messages.CallInfo], error) {
	if err := t.running.Enter("run"); err != nil {
		return nil, err
	}
	defer t.running.Leave()
	info, err := t.RunAs(ctx, request.Header(), request.Msg)
	return rpc.Respond(info, err)
}

func (t *Service) Submit(ctx context.Context, request *connect.Request[messages.RunRequest]) (*connect.Response[messages.SubmitResponse], error) {
	if err := t.running.Enter(opSubmit); err != nil {
		return nil, err
	}
	defer t.running.Leave()
	response, err := t.SubmitAs(ctx, request.Header(), request.Msg)
	return rpc.Respond(response, err)
}

func (t *Service) SubmitBatch(ctx context.Context, request *connect.Request[messages.SubmitBatchRequest]) (*connect.Response[messages.SubmitBatchResponse], error) {
	if err := t.running.Enter(opBatch); err != nil {
		return nil, err
	}
	defer t.running.Leave()
	m := request.Msg
	limit, err := rpc.Timeout(opBatch, m.Timeout)
	if err != nil {
		return nil, err
	}
	if limit == 0 && !m.WaitFull {
		limit = rpc.Patience
	}
	bounded, cancel := rpc.WithTimeout(ctx, limit)
	defer cancel()
	build, err := t.batchBuilder(ctx, request.Header(), m)
	if err != nil {
		return nil, err
	}
	response, err := t.submitBatch(bounded, m, build)
	return rpc.Respond(response, rpc.Annotate(ctx, err, opBatch, "socket "+m.Socket))
}

// batchBuilder checks the parts of a batch that do not depend on its socket.
func (t *Service) batchBuilder(ctx context.Context, header http.Header, m *messages.SubmitBatchRequest) (builder[*sendingBatch], error) {
	const op = opBatch
	owner, err := rpc.Owner(m.Owner, header)
	if err != nil {
		return nil, err
	}
	key, err := rpc.Key(op, m.Id)
	if err != nil {
		return nil, err
	}
	tracking, err := rpc.Tracking(op, m.Tracking)
	if err != nil {
		return nil, err
	}
	if err := t.Calls.Blobs.Importer(ctx).List(m.Data).List(m.Named).Err(); err != nil {
		return nil, err
	}
	return func(to *target.Socket) (*sendingBatch, error) {
		if m.Id == "" {
			key = t.sockets.ReachableKey(to, key, nil)
		}
		to, err := t.sockets.ForBatch(ctx, op, to, key, owner)
		if err != nil {
			return nil, err
		}
		batch, err := target.Batch(op, to, m, key, owner)
		if err != nil {
			return nil, err
		}
		batch.Tracking, batch.Trace = tracking, rpc.Trace(m.Traceparent, header)
		batch.Parent = rpc.Parent(header)
		large := largeArguments{cluster: t.cluster, group: to.Partition}
		for _, args := range batch.Arguments {
			large.all = append(large.all, messages.TakeApart(args.Places(), messages.MaxInline)...)
		}
		return &sendingBatch{batch, large}, target.CheckBatch(op, to, batch)
	}, nil
}

// submitBatch sends a batch and returns once it is durable.
func (t *Service) submitBatch(ctx context.Context, m *messages.SubmitBatchRequest, build builder[*sendingBatch]) (response *messages.SubmitBatchResponse, err error) {
	err = t.toSocket(ctx, opBatch, m.Socket, func(to *target.Socket) error {
		s, err := build(to)
		if err != nil {
			return err
		}
		if err := t.sockets.CheckPlaced(opBatch, to, s.batch.First, s.batch.Route); err != nil {
			return err
		}
		return retryWhileFull(ctx, m.WaitFull, func() error {
			if err := s.stow(ctx); err != nil {
				return err
			}
			enqueued, position, err := t.propose(ctx, s.partition(), s.batch)
			if err == nil {
				response = &messages.SubmitBatchResponse{First: calls.IDText(s.batch.First), Count: uint32(len(m.Data)), Duplicate: enqueued.GetDuplicate(), Dropped: enqueued.GetDropped(), Position: position}
			}
			return err
		})
	})
	return response, err
}

// RunAs sends a call and waits until it completes or the request's timeout expires.
func (t *Service) RunAs(ctx context.Context, header http.Header, m *messages.RunRequest) (*messages.CallInfo, error) {
	const op = "run"
	if m.Workflow != "" {
		return t.runWorkflow(ctx, header, m)
	}
	limit, err := rpc.Timeout(op, m.Timeout)
	if err != nil {
		return nil, err
	}
	owner, key, err := rpc.OwnerAndKey(op, m, header)
	if err != nil {
		return nil, err
	}
	if err := t.Calls.Blobs.ImportArguments(ctx, m); err != nil {
		return nil, err
	}
	wait, cancel := rpc.WithTimeout(ctx, limit)
	defer cancel()
	var (
		answer *messages.CallResponse
		sent   messages.CallID
		socket string
	)
	err = t.toSocket(wait, op, m.Socket, func(to *target.Socket) error {
		if m.Id == "" {
			key = t.sockets.ReachableKey(to, key, nil)
		}
		e, err := t.sockets.Enqueue(wait, op, to, m, key, owner)
		if err == nil {
			err = t.sockets.CheckPlaced(op, to, e.Id, e.Route)
		}
		if err != nil {
			return err
		}
		e.Trace, e.Parent = rpc.Trace(m.Traceparent, header), rpc.Parent(header)
		e.Blocking = e.Parent != nil
		s := newSending(t.cluster, e)
		return retryWhileFull(wait, m.WaitFull, func() error {
			answer, err = t.callAt(wait, s)
			sent, socket = messages.CallIDFrom(e.Id), to.Name
			return err
		})
	})
	if err == nil && answer.Call == nil { // accepted
		forget(ctx, m)
		answer.Call, err = t.cluster.Await(wait, sent)
	}
	var info *messages.CallInfo
	if err == nil {
		info, err = t.Calls.DescribeEnd(wait, answer)
	}
	if err == nil {
		return info, nil
	}
	if rpc.TimedOut(ctx, wait) && !sent.IsZero() && !errors.Is(err, messages.Exhausted) {
		return t.Calls.ReachedAt(ctx, op, sent, socket, messages.Errorf(messages.Deadline, op, "call "+sent.String(), "timed out after %v waiting for confirmation that the call was accepted", limit).
			WithHint("it is safe to retry with the same key"))
	}
	return nil, rpc.Annotate(ctx, err, op, "socket "+m.Socket)
}

// callAt sends a call and waits for it to complete. With large arguments it returns once the call is
// accepted, so that they are not held in memory while it runs.
func (t *Service) callAt(ctx context.Context, s *sending) (*messages.CallResponse, error) {
	if !s.large() {
		answer, err := t.cluster.Call(ctx, s.enqueue)
		if messages.FollowRedirect(s.enqueue, err) {
			return t.cluster.Call(ctx, s.enqueue)
		}
		return answer, err
	}
	enqueued, position, err := t.accept(ctx, s.partition(), s)
	return &messages.CallResponse{Index: position.GetIndex(), Duplicate: enqueued.GetDuplicate()}, err
}

// SubmitAs sends a call and returns once it is durable.
func (t *Service) SubmitAs(ctx context.Context, header http.Header, m *messages.RunRequest) (*messages.SubmitResponse, error) {
	if m.Workflow != "" {
		return t.submitWorkflow(ctx, header, m)
	}
	limit, err := rpc.Timeout(opSubmit, m.Timeout)
	if err != nil {
		return nil, err
	}
	if limit == 0 && !m.WaitFull {
		limit = rpc.Patience
	}
	build, err := t.callBuilder(ctx, header, m)
	if err != nil {
		return nil, err
	}
	bounded, cancel := rpc.WithTimeout(ctx, limit)
	defer cancel()
	response, err := t.submitCall(bounded, m, build)
	return response, rpc.Annotate(ctx, err, opSubmit, "socket "+m.Socket)
}

// callBuilder checks the parts of a call that do not depend on its socket.
func (t *Service) callBuilder(ctx context.Context, header http.Header, m *messages.RunRequest) (builder[*sending], error) {
	owner, key, err := rpc.OwnerAndKey(opSubmit, m, header)
	if err != nil {
		return nil, err
	}
	if err := t.Calls.Blobs.ImportArguments(ctx, m); err != nil {
		return nil, err
	}
	return func(to *target.Socket) (*sending, error) {
		if m.Id == "" {
			key = t.sockets.ReachableKey(to, key, nil)
		}
		e, err := t.sockets.Enqueue(ctx, opSubmit, to, m, key, owner)
		if err != nil {
			return nil, err
		}
		e.Trace, e.Parent = rpc.Trace(m.Traceparent, header), rpc.Parent(header)
		return newSending(t.cluster, e), nil
	}, nil
}

// submitCall sends a call and returns once it is durable.
func (t *Service) submitCall(ctx context.Context, m *messages.RunRequest, build builder[*sending]) (response *messages.SubmitResponse, err error) {
	err = t.toSocket(ctx, opSubmit, m.Socket, func(to *target.Socket) error {
		s, err := build(to)
		if err != nil {
			return err
		}
		if err := t.sockets.CheckPlaced(opSubmit, to, s.enqueue.Id, s.enqueue.Route); err != nil {
			return err
		}
		return retryWhileFull(ctx, m.WaitFull, func() error {
			enqueued, position, err := t.accept(ctx, s.partition(), s)
			if err == nil {
				response = &messages.SubmitResponse{Id: calls.IDText(s.enqueue.Id), State: calls.StateWord(enqueued.GetState()), Duplicate: enqueued.GetDuplicate(), Dropped: enqueued.GetDropped(), Position: position}
			}
			return err
		})
	})
	return response, err
}

// accept uploads a call's large arguments and appends the call to its partition's log.
func (t *Service) accept(ctx context.Context, group messages.GroupID, s *sending) (*messages.Enqueued, *messages.Position, error) {
	if err := s.stow(ctx); err != nil {
		return nil, nil, err
	}
	enqueued, position, err := t.propose(ctx, group, s.enqueue)
	if s.retryWithOldFingerprint(err) {
		return t.propose(ctx, group, s.enqueue)
	}
	return enqueued, position, err
}

// propose puts an enqueue into its partition's log. It may change the ID in m: see messages.FollowRedirect.
func (t *Service) propose(ctx context.Context, group messages.GroupID, m proto.Message) (*messages.Enqueued, *messages.Position, error) {
	reply, position, err := t.cluster.Propose(ctx, group, m)
	if messages.FollowRedirect(m, rpc.Refusal(reply, err)) {
		reply, position, err = t.cluster.Propose(ctx, group, m)
	}
	if err == nil {
		err = t.checkReply(ctx, reply)
	}
	if err != nil {
		return nil, nil, err
	}
	return reply.GetEnqueued(), position, nil
}

// checkReply returns an error if a call was rejected, or repeats one that the caller may not see.
func (t *Service) checkReply(ctx context.Context, reply *messages.Reply) error {
	if enqueued := reply.GetEnqueued(); enqueued.GetDuplicate() {
		return t.Calls.AllowRepeated(ctx, messages.CallIDFrom(enqueued.Id))
	}
	return rpc.Refusal(reply, nil)
}

// toSocket resolves a socket and sends to it. If the partition does not know the socket, either this
// node's cache or the partition is out of date.
func (t *Service) toSocket(ctx context.Context, op, name string, send func(*target.Socket) error) error {
	to, err := t.sockets.Find(ctx, op, name)
	if err != nil {
		return err
	}
	if to, err = t.followRoute(ctx, op, name, to, send); !errors.Is(err, messages.NotFound) {
		return err
	}
	now, err := t.sockets.FindLatest(ctx, op, name)
	if err != nil {
		return err
	}
	if now.ID != to.ID {
		_, err = t.followRoute(ctx, op, name, now, send)
	}
	if now.ID == to.ID || errors.Is(err, messages.NotFound) {
		return messages.Errorf(messages.Unavailable, op, "socket "+name, "the function is not ready to accept calls").
			WithHint("the function was just deployed or is being deleted; try again")
	}
	return err
}

// followRoute sends to a socket, and repeats that while this node and the partition have different routes. It
// returns the socket of the last attempt.
func (t *Service) followRoute(ctx context.Context, op, name string, to *target.Socket, send func(*target.Socket) error) (*target.Socket, error) {
	err := send(to)
	for pause, waited := routeFirst, time.Duration(0); shard.IsStale(err); pause = min(2*pause, routeMost) {
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
		if waited += pause; ctx.Err() != nil || waited > rpc.Patience {
			return to, messages.Errorf(messages.Unavailable, op, "socket "+name, "the socket's shards are changing").WithHint("it is safe to retry with the same key")
		}
		latest, lookupErr := t.sockets.FindLatest(ctx, op, name)
		if lookupErr != nil {
			return to, lookupErr
		}
		to, err = latest, send(latest)
	}
	return to, err
}

// retryWhileFull retries while a mailbox is full, if the request asks for that.
func retryWhileFull(ctx context.Context, wait bool, send func() error) error {
	began := time.Now()
	for pause := fullFirst; ; pause = min(2*pause, fullMost) {
		err := send()
		if !wait || !errors.Is(err, messages.Exhausted) {
			return err
		}
		select {
		case <-ctx.Done():
			return stillFullError(err, time.Since(began))
		case <-time.After(pause):
		}
	}
}

// stillFullError returns the error for a mailbox that stayed full until the timeout.
func stillFullError(err error, d time.Duration) error {
	var full *messages.Error
	if !errors.As(err, &full) {
		return err
	}
	last := *full
	last.Reason = fmt.Sprintf("timed out after %v waiting for capacity: %s", d.Round(10*time.Millisecond), full.Reason)
	last.RetryAfter = 0
	return last.WithHint("retry later, or use a longer --timeout")
}
