package tasks

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/blobs"
	"github.com/elasticcode/flow/internal/api/calls"
	stored "github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/messages"
)

// This file implements live.Runner.

// cancelTimeout limits the cancellation of a stored call that no subscriber needs any more.
const cancelTimeout = 2 * time.Second

// FindLive checks the request of a live read, and returns the IDs of its socket and its actor.
func (t *Service) FindLive(ctx context.Context, m *messages.RunRequest) (socket, actor string, err error) {
	to, err := t.findReadOnly(ctx, m)
	if err != nil {
		return "", "", err
	}
	if blobs.InArguments(m) {
		return "", "", messages.Errorf(messages.Invalid, opRead, "socket "+to.Name, "the arguments of a live read cannot contain files")
	}
	call, err := t.unstoredCall(nil, to, m)
	if err != nil {
		return "", "", err
	}
	if size := call.Arguments.Inline(); size > messages.MaxInline {
		return "", "", messages.Errorf(messages.Invalid, opRead, "socket "+to.Name, "the arguments of a live read are too large: %d bytes (limit %d)", size, messages.MaxInline)
	}
	actor, ok := stored.ActorID(call.Arguments)
	if !ok {
		return "", "", badActorID(to)
	}
	return to.ID, actor, nil
}

// RunLive runs a method for a live read without the log. The outcome is nil if that is impossible.
func (t *Service) RunLive(ctx context.Context, m *messages.RunRequest) (outcome *messages.CallInfo, shareable bool, err error) {
	to, err := t.findReadOnly(ctx, m)
	if err != nil || t.Reader == nil {
		return nil, false, err
	}
	call, reason, err := t.readCall(ctx, nil, to, withLiveTag(m))
	if reason != messages.ReadFallback_FALLBACK_NONE {
		t.readMetrics.fallback(reason).Inc()
	}
	if call == nil {
		return nil, false, err
	}
	return calls.Info(call), call.Shareable, nil
}

// StoreLive runs a method for a live read as a stored call, which it cancels if ctx ends first.
func (t *Service) StoreLive(ctx context.Context, m *messages.RunRequest) (outcome *messages.CallInfo, shareable bool, err error) {
	m = withLiveTag(m)
	m.Policy = &messages.StepPolicy{Retries: new(uint32)} // the view repeats a failed run itself
	accepted, err := t.SubmitAs(ctx, nil, m)
	if err != nil {
		return nil, false, err
	}
	id, err := messages.ParseCallID(accepted.Id)
	if err != nil {
		return nil, false, err
	}
	call, err := t.cluster.Await(ctx, id)
	if err != nil {
		cancelling, cancel := context.WithTimeout(context.WithoutCancel(ctx), cancelTimeout)
		defer cancel()
		_, _, _ = t.cluster.Propose(cancelling, id.Partition(), &messages.Cancel{Call: id.Bytes(), Reason: "the live read has ended"}) // otherwise it runs in vain
	}
	if err != nil || call.State != messages.CallState_FINISHED && call.State != messages.CallState_FAILED {
		return nil, false, messages.Errorf(messages.Unavailable, opRead, "call "+accepted.Id, "the call has no outcome")
	}
	outcome, err = t.Calls.Describe(ctx, call)
	return outcome, call.Shareable, err
}

func withLiveTag(m *messages.RunRequest) *messages.RunRequest {
	m = proto.CloneOf(m)
	m.Tags = append(m.Tags, messages.LiveTag)
	slices.Sort(m.Tags)
	return m
}
