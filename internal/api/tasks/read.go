package tasks

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/blobs"
	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	stored "github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

const opRead = "read"

// reportWaitAfter limits the timeout of a read that becomes a call, if its client has the preference
// "report-wait". The response then says what the call is waiting for. It is in milliseconds.
const reportWaitAfter = 2000

// A Reader runs read-only methods without the log.
type Reader interface {
	// Read runs a call, and adds its result or error to it, unless it returns a fallback.
	Read(context.Context, *messages.Call) (messages.ReadFallback, error)
	// Trace exports the span of a completed read.
	Trace(*messages.Call)
}

// Read serves Actors/Read.
func (t *Service) Read(ctx context.Context, request *connect.Request[messages.RunRequest]) (*connect.Response[messages.CallInfo], error) {
	if err := t.running.Enter(opRead); err != nil {
		return nil, err
	}
	defer t.running.Leave()
	m, began := request.Msg, time.Now()
	info, err := t.tryRead(ctx, request.Header(), m)
	if info == nil && err == nil {
		if m.Timeout > 0 {
			m.Timeout = max(m.Timeout-time.Since(began).Milliseconds(), 1)
		}
		if rpc.Prefers(request.Header(), "report-wait") && (m.Timeout == 0 || m.Timeout > reportWaitAfter) {
			m.Timeout = reportWaitAfter
		}
		info, err = t.RunAs(ctx, request.Header(), m)
	}
	return rpc.Respond(info, err)
}

// TryRead is like Read, but returns nil if the caller must send the request as an ordinary call.
func (t *Service) TryRead(ctx context.Context, m *messages.RunRequest) (*messages.CallInfo, error) {
	if err := t.running.Enter(opRead); err != nil {
		return nil, err
	}
	defer t.running.Leave()
	return t.tryRead(ctx, nil, m)
}

func (t *Service) tryRead(ctx context.Context, header http.Header, m *messages.RunRequest) (info *messages.CallInfo, err error) {
	limit, err := rpc.Timeout(opRead, m.Timeout)
	if err != nil {
		return nil, err
	}
	wait, cancel := rpc.WithTimeout(ctx, limit)
	defer cancel()
	var reason messages.ReadFallback
	switch to, missing := t.findReadOnly(wait, m); {
	case missing != nil:
		return nil, missing
	case t.Reader == nil:
		reason = messages.ReadFallback_FALLBACK_LEVEL
	case blobs.InArguments(m):
		reason = messages.ReadFallback_FALLBACK_BLOBS
	default:
		err = retryWhileFull(wait, m.WaitFull, func() error {
			info, reason, err = t.read(wait, header, to, m)
			return err
		})
	}
	if reason != messages.ReadFallback_FALLBACK_NONE {
		t.readMetrics.fallback(reason).Inc()
	}
	if err != nil && rpc.TimedOut(ctx, wait) && !errors.Is(err, messages.Exhausted) && !errors.Is(err, messages.Unavailable) {
		return nil, messages.Errorf(messages.Deadline, opRead, "socket "+m.Socket, "timed out after %v", limit)
	}
	return info, rpc.Annotate(ctx, err, opRead, "socket "+m.Socket)
}

// read runs a read, unless it returns a fallback.
func (t *Service) read(ctx context.Context, header http.Header, to *target.Socket, m *messages.RunRequest) (*messages.CallInfo, messages.ReadFallback, error) {
	call, reason, err := t.readCall(ctx, header, to, m)
	if call == nil {
		return nil, reason, err
	}
	return calls.Info(call), reason, nil
}

// readCall is like read, but returns the record that a stored call would have.
func (t *Service) readCall(ctx context.Context, header http.Header, to *target.Socket, m *messages.RunRequest) (_ *messages.Call, reason messages.ReadFallback, err error) {
	began := time.Now()
	call, err := t.unstoredCall(header, to, m)
	if err != nil {
		return nil, reason, err
	}
	if call.Arguments.Inline() > messages.MaxInline {
		return nil, messages.ReadFallback_FALLBACK_BLOBS, nil
	}
	var ok bool
	if call.MailboxKey, ok = stored.ActorID(call.Arguments); !ok {
		return nil, reason, badActorID(to)
	}
	if reason, err = t.Reader.Read(ctx, call); err != nil || reason != messages.ReadFallback_FALLBACK_NONE {
		return nil, reason, err
	}
	took := time.Since(began)
	call.State, call.Arguments, call.Received, call.Finished = messages.CallState_FINISHED, nil, began.UnixMicro(), began.Add(took).UnixMicro()
	if call.Error != nil {
		call.State = messages.CallState_FAILED
	}
	t.Reader.Trace(call)
	t.readMetrics.count(calls.StateWord(call.State), took)
	return call, reason, nil
}

func badActorID(to *target.Socket) error {
	return messages.Errorf(messages.Invalid, opRead, "socket "+to.Name, "%s must be a string or an integer of at most %d bytes", messages.ActorIDArgument, messages.MaxMailboxKey)
}

// unstoredCall checks a read's arguments, and returns the record that a call would have.
func (t *Service) unstoredCall(header http.Header, to *target.Socket, m *messages.RunRequest) (*messages.Call, error) {
	owner, key, err := rpc.OwnerAndKey(opRead, m, header)
	if err != nil {
		return nil, err
	}
	e, err := target.Enqueue(opRead, to, m, key, owner)
	if err != nil {
		return nil, err
	}
	if shard.Spreads(to.Route) { // a read has no key to look up
		e.Id = messages.NewCallID(key, to.OwnerOf(*to.ActorOf(e.Arguments)), 0).Bytes()
	}
	if e.Tracking == nil {
		e.Tracking = e.Id
	}
	return &messages.Call{Id: e.Id, Socket: to.ID, Name: to.Name, Kind: messages.FunctionKind_FUNCTION_READONLY_METHOD, Attempt: 1, Owner: owner,
		Arguments: e.Arguments, Tracking: e.Tracking, Tags: e.Tags, RunTags: e.RunTags,
		Trace: rpc.Trace(m.Traceparent, header), Parent: rpc.Parent(header)}, nil
}

// findReadOnly returns the socket of a request, if the request can be a read.
func (t *Service) findReadOnly(ctx context.Context, m *messages.RunRequest) (*target.Socket, error) {
	if option := storedOption(m); option != "" {
		return nil, messages.Errorf(messages.Invalid, opRead, "socket "+m.Socket, "a read cannot have %s, because it is not stored", option).
			WithHint("remove the option, or use run instead of read")
	}
	to, err := t.sockets.Find(ctx, opRead, m.Socket)
	if err == nil && !to.IsReadOnly() { // this node's model may be outdated
		to, err = t.sockets.FindLatest(ctx, opRead, m.Socket)
	}
	if err != nil {
		return nil, err
	}
	if !to.IsReadOnly() {
		return nil, messages.Errorf(messages.Invalid, opRead, "socket "+to.Name, "the function is not a read-only method of an actor").
			WithHint("declare the method as read-only, or use run instead of read")
	}
	return to, nil
}

// storedOption names an option of a request that only a stored call can have, or returns "".
func storedOption(m *messages.RunRequest) string {
	switch {
	case m.Id != "":
		return "an idempotency key"
	case m.Delay != 0 || m.NotBefore != 0:
		return "a delay"
	case m.Priority != 0:
		return "a priority"
	case len(m.Tags) > 0 && !slices.Equal(m.Tags, messages.SubjectTags(messages.SubjectOf(m.Tags))):
		return "tags"
	case m.Policy != nil:
		return "a policy"
	case m.Workflow != "":
		return "a workflow"
	case m.ToGate:
		return "to_gate"
	}
	return ""
}
