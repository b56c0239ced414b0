package calls

import (
	"context"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// Question returns the input of an event that a call is waiting for, including events of nested
// workflows.
func (s *Service) Question(ctx context.Context, m *messages.QuestionRequest) (*messages.Question, error) {
	const op = "get the question of"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	subject := "workflow " + m.Id
	var meant []InnerEvent
	for _, needsQuorums := range []bool{false, true} { // eventInput confirms an event, but only quorums can prove its absence
		all, err := s.allEvents(bounded, op, m.Id, needsQuorums)
		if err != nil {
			return nil, rpc.Annotate(ctx, err, op, subject)
		}
		if meant = slices.DeleteFunc(all, func(e InnerEvent) bool { return !e.Is(m.Event, m.Path) || e.Match != m.Match }); len(meant) > 0 {
			break
		}
	}
	if len(meant) > 1 {
		var paths []string
		for _, e := range meant[:min(len(meant), MostNamed)] {
			paths = append(paths, e.Path)
		}
		return nil, Several(op, subject, meant, strings.Join(paths, ", "))
	}
	var question *messages.Question
	if len(meant) == 1 {
		var err error
		if question, err = s.eventInput(bounded, meant[0], m.SmallOnly); err != nil {
			return nil, rpc.Annotate(ctx, err, op, subject)
		}
	}
	if question.GetSize() == 0 {
		return nil, messages.Errorf(messages.Conflict, op, subject, "the workflow is not waiting for event %s, or you do not have permission to see that event", strings.TrimSuffix(m.Event+" at "+m.Path, " at ")).
			WithHint("`flowcli workflow show %s` lists the pending events", m.Id)
	}
	return question, nil
}

// allEvents returns a call's own events and the nested ones that the caller may see.
func (s *Service) allEvents(ctx context.Context, op, text string, needsQuorums bool) ([]InnerEvent, error) {
	id, err := s.FollowRelay(ctx, op, text)
	if err != nil {
		return nil, err
	}
	call, err := s.Latest(ctx, &messages.CallQuery{Id: id.Bytes()}, nil)
	if err != nil {
		return nil, err
	}
	sight, err := s.guard.Sight(ctx)
	if err != nil {
		return nil, err
	}
	all, err := s.innerEvents(ctx, call, sight, needsQuorums)
	for i, e := range call.Awaits {
		if !call.Kind.Durable() {
			all = append(all, InnerEvent{e, call.Id, e.Path})
		} else if !slices.ContainsFunc(call.Awaits[:i], func(earlier *messages.Awaited) bool { return earlier.Topic() == e.Topic() }) {
			all = append(all, InnerEvent{e, call.Id, e.Topic()}) // the next answer goes to the oldest wait, which its name identifies
		}
	}
	return all, err
}

// eventInput returns the input of an event. It has no size if the event was answered in the meantime.
func (s *Service) eventInput(ctx context.Context, e InnerEvent, smallOnly bool) (*messages.Question, error) {
	if err := s.Allow(ctx, messagesconnect.WorkflowsGetQuestionProcedure, &messages.QuestionRequest{Id: e.Workflow}); err != nil {
		return nil, err
	}
	id, err := messages.ParseCallID(e.Workflow)
	if err != nil {
		return nil, err
	}
	index, err := s.reads.Index(ctx, id.Partition(), nil)
	if err != nil {
		return nil, err
	}
	standing, err := s.Standing(ctx, &messages.WorkflowQuery{Id: id.Bytes(), Question: &e.OwnPath}, index)
	if err != nil {
		return nil, err
	}
	text := standing.GetQuestion()
	r, large := messages.ReadReference(text)
	switch {
	case !large:
		text = messages.ExportBlobs(text, id)
		return &messages.Question{Value: string(text), Size: uint64(len(text)), Schema: standing.GetSchema()}, nil
	case smallOnly && r.Size > messages.MaxInline:
		return &messages.Question{Size: r.Size, Schema: standing.GetSchema()}, nil
	}
	if err := admission.ReservationOf(ctx).ReserveAnswer(ctx, int64(r.Size)); err != nil {
		return nil, err
	}
	text, err = s.cluster.Fetch(ctx, id.Partition(), r)
	text = messages.ExportBlobs(text, id)
	return &messages.Question{Value: string(text), Size: uint64(len(text)), Schema: standing.GetSchema()}, err
}
