package calls

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/expectations"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/messages"
)

// CauseEnded is how the partition explains a call that waits for nothing.
const CauseEnded = "ended"

const causeSocketPaused = "socket_paused"

// Causes that the partition cannot know.
const (
	causeNoLeader         = "no_leader"
	causeNoCPU            = "no_cpu"
	causeNoSlot           = "no_slot"
	causeHostGone         = "host_gone"
	causeProcessorDeleted = "processor_deleted"
	causeExpected         = "expected"
)

// Explain says what a call waits for: what its partition knows, and where that
// knows of no worker, what the model says of the processor.
func (s *Service) Explain(ctx context.Context, request *connect.Request[messages.ExplainRequest]) (*connect.Response[messages.Explanation], error) {
	const op = "explain"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	id, err := s.ParseID(bounded, op, request.Msg.Id)
	if err != nil {
		return nil, err
	}
	looking, done := context.WithTimeout(bounded, rpc.LeaderTimeout)
	index, leaderless := s.cluster.ReadIndex(looking, id.Partition())
	done()
	response, err := s.cluster.Query(bounded, &messages.QueryRequest{Group: uint32(id.Partition()), Index: index,
		Query: &messages.QueryRequest_Explain{Explain: &messages.ExplainQuery{Id: id.Bytes()}}})
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, "call "+id.String())
	}
	why := response.GetExplanation()
	why.State = strings.ToLower(why.State)
	if leaderless != nil && why.Cause != CauseEnded {
		why.Text = fmt.Sprintf("%s has no leader because a quorum of its replicas is unreachable; last known state: %s", id.Partition().Name(), why.Text)
		why.Cause = causeNoLeader
		return connect.NewResponse(why), nil
	}
	if relayed := s.explainRelayed(bounded, id, why); relayed != nil {
		return connect.NewResponse(relayed), nil
	}
	err = s.reads.View(bounded, func(view kv.View, _ uint64) error {
		Refine(view, why)
		return nil
	})
	if err == nil {
		noteIncomplete(ctx, why,
			s.explainCycle(bounded, id, why),
			s.explainMoving(bounded, id, why),
			s.explainSharedLimit(bounded, id, why),
			s.explainCPU(bounded, id, why),
			s.explainStuck(bounded, id, why),
			s.explainLimit(bounded, why),
			s.Blobs.Explain(bounded, id, why),
			s.explainLosses(bounded, id, index, why))
	}
	return rpc.Respond(why, err)
}

// noteIncomplete adds the first failed read to an explanation, which is still useful during an outage.
// A call without a record has no details to miss.
func noteIncomplete(ctx context.Context, why *messages.Explanation, failures ...error) {
	for _, err := range failures {
		if err != nil && !errors.Is(err, messages.NotFound) && !errors.Is(err, messages.Gone) {
			why.Text += "; this explanation may be incomplete: " + rpc.Annotate(ctx, err, "read", "details").Error()
			return
		}
	}
}

// Refine says why there is no worker, or why ticks go wrong, as far as the model
// knows.
func Refine(view kv.View, why *messages.Explanation) {
	switch why.Cause {
	case causeSocketPaused, "no_worker":
		if explainExpected(view, why) || why.Cause != "no_worker" {
			return
		}
	case CauseEnded:
		for _, p := range why.Sinks {
			if sink, ok := model.Get(view, messages.Kind_KIND_SINK, p.Sink); ok {
				p.Sink = sink.Name
			}
		}
		if why.State == "failed" {
			target.ExplainMisfit(view, why)
		}
		return
	case causeNoCPU, "building", "starting", "turn", model.Stopped, model.Paused:
	default:
		return
	}
	if why.Cause == model.Paused && why.State == "running" {
		return // a workflow that is paused itself: the calls of a paused processor are queued
	}
	socket, _ := model.Get(view, messages.Kind_KIND_SOCKET, why.Socket)
	processor, there := model.Get(view, messages.Kind_KIND_PROCESSOR, socket.GetSocket().GetProcessor())
	p := processor.GetProcessor()
	say := func(cause, format string, args ...any) { why.Cause, why.Text = cause, fmt.Sprintf(format, args...) }
	switch {
	case socket == nil || !there || processor.Status == model.Deleting:
		say(causeProcessorDeleted, "its processor was deleted")
	case why.Cause == model.Stopped, why.Cause == model.Paused:
		say(why.Cause, "its processor %s is %s", processor.Name, why.Cause)
	case why.Cause == "turn" && (p.Shortfall == 0 || p.Shortfall < p.RequestedSlots()):
		if p.Shortfall > 0 && !p.SharesProcesses() {
			why.Text += fmt.Sprintf("; its processor has %d of the %d CPU slots it requested", p.RequestedSlots()-p.Shortfall, p.RequestedSlots())
		}
	case p.Hostname != "" && !hostUp(view, p.Hostname):
		say(causeHostGone, "its processor is pinned to host %s, which is unavailable", p.Hostname)
	case p.Shortfall > 0 && model.WhyNoNode(view, processor) != "":
		say(causeHostGone, "%s", model.WhyNoNode(view, processor))
	case p.Shortfall > 0 && p.Shortfall >= p.RequestedSlots():
		say(causeNoCPU, "no CPU is free: its processor has none of the %d slots it requested", p.RequestedSlots())
	case why.Cause == "building":
		why.Text = progress(view, processor, why.Text)
	}
}

// explainLosses adds to the explanation of an unfinished call that it keeps losing its node.
func (s *Service) explainLosses(ctx context.Context, id messages.CallID, index uint64, why *messages.Explanation) error {
	if why.Cause == CauseEnded {
		return nil
	}
	info, err := s.Latest(ctx, &messages.CallQuery{Id: id.Bytes()}, &messages.Position{Group: uint32(id.Partition()), Index: index})
	if err == nil && info.Lost >= calls.SuspiciousLosses {
		why.Text += fmt.Sprintf("; the call has lost its node %d times, and may be the cause", info.Lost)
	}
	return err
}

// explainExpected reports whether a call waits for the code of its socket, and then explains that.
func explainExpected(view kv.View, why *messages.Explanation) bool {
	socket, _ := model.Get(view, messages.Kind_KIND_SOCKET, why.Socket)
	if !model.IsExpected(view, socket) {
		return false
	}
	why.Cause, why.Until = causeExpected, expectations.ExpectedUntil(view, socket)
	why.Text = fmt.Sprintf("waiting for a version that declares socket %s; the call becomes a dead letter at %s", socket.Name, time.UnixMicro(why.Until).UTC().Format(time.RFC3339))
	return true
}

// noteExpected corrects the reason of calls that wait for their code. Their partition sees only a paused socket.
func (s *Service) noteExpected(ctx context.Context, infos ...*messages.CallInfo) {
	for _, info := range infos {
		if info.GetCause() != causeSocketPaused {
			continue
		}
		_ = s.reads.View(ctx, func(view kv.View, _ uint64) error { // after an error, the partition's reason stays
			if why := (&messages.Explanation{Socket: info.Socket}); explainExpected(view, why) {
				info.Cause, info.Waiting = why.Cause, why.Text
			}
			return nil
		})
	}
}

// maxHolders bounds the processors that are named as holding CPUs.
const maxHolders = 5

// another is what a processor is called that whoever asks may not see.
const another = "another processor"

// nameFor is what a processor is called to whoever sees some objects.
func nameFor(view kv.View, seen func(*messages.Object) bool, id string) string {
	o, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, id)
	if !ok || seen != nil && !seen(o) {
		return another
	}
	return o.Name
}

// progress says how far the environments of a processor are.
func progress(view kv.View, processor *messages.Object, text string) string {
	deployments, _ := model.List(view, messages.Kind_KIND_DEPLOYMENT, model.Filter{Processor: processor.Name}, "", messages.MaxPageRows)
	for _, d := range deployments {
		if d.Status == model.Building && d.Message != "" {
			text = "building environment on " + d.GetDeployment().GetHostname() + ": " + lastLine(d.Message)
		}
	}
	return text
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}

func hostUp(view kv.View, host string) bool {
	nodes, _ := model.List(view, messages.Kind_KIND_NODE, model.Filter{}, "", messages.MaxPageRows)
	for _, o := range nodes {
		if o.Status == model.Up && (o.GetNode().GetHostname() == host || o.Name == host) {
			return true
		}
	}
	return false
}

// Logs gives what a call's attempts have printed.
func (s *Service) Logs(ctx context.Context, request *connect.Request[messages.LogsRequest]) (*connect.Response[messages.LogsResponse], error) {
	const op = "get logs of"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	id, err := s.FollowRelay(bounded, op, request.Msg.Id)
	if err != nil {
		return nil, err
	}
	info, err := s.Latest(bounded, &messages.CallQuery{Id: id.Bytes()}, nil)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, "call "+id.String())
	}
	response, err := s.cluster.Query(bounded, &messages.QueryRequest{Group: uint32(id.Partition()), Index: info.Position.GetIndex(),
		Query: &messages.QueryRequest_Logs{Logs: &messages.LogsQuery{Id: id.Bytes(), Attempt: request.Msg.Attempt}}})
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, "call "+id.String())
	}
	for _, l := range response.Logs {
		l.Text, l.Marks = splitLog(l.Text, request.Msg.Parse)
	}
	return connect.NewResponse(&messages.LogsResponse{Call: info, Logs: response.Logs}), nil
}
