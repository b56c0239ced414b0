package tasks

import (
	"context"
	"errors"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/api/calls"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// mostPaths bounds the parts that a refusal names.
const mostPaths = 10

// answerInner hands an answer that a workflow has refused on to the workflow of one of its steps, if that waits for it.
func (w *Workflows) answerInner(ctx context.Context, request *connect.Request[messages.AnswerRequest], refusal error) (*connect.Response[messages.CallInfo], error) {
	m := request.Msg
	var refused *messages.Error
	if !errors.As(refusal, &refused) || refused.Reason != noAnswer && !strings.HasPrefix(refused.Reason, otherAnswer) {
		return nil, refusal
	}
	get := connect.NewRequest(&messages.GetCallRequest{Id: m.Id})
	outer, err := w.Calls.GetCall(ctx, get)
	if err != nil {
		return nil, refusal
	}
	meant, err := w.Calls.InnerEvents(ctx, outer.Msg)
	if err != nil {
		return nil, err
	}
	meant = slices.DeleteFunc(meant, func(e calls.InnerEvent) bool { return e.Event != m.Event || m.Path != "" && e.Path != m.Path })
	if len(meant) == 0 {
		return nil, w.whyUnawaited(ctx, m, refusal)
	}
	if len(meant) > 1 {
		var paths []string
		for _, e := range meant[:min(len(meant), mostPaths)] {
			paths = append(paths, e.Path)
		}
		return nil, messages.Errorf(messages.Conflict, "answer", "workflow "+m.Id, "%d parts wait for %s, such as %s", len(meant), m.Event, strings.Join(paths, ", ")).
			WithHint("say which one: --path of flowcli, path of the API")
	}
	inner := proto.CloneOf(m)
	inner.Id, inner.Path = meant[0].Workflow, meant[0].OwnPath
	if err := w.Calls.Allow(ctx, messagesconnect.WorkflowsAnswerProcedure, inner); err != nil {
		return nil, err
	}
	if _, err := w.answer(ctx, inner, request.Header()); err != nil {
		return nil, err
	}
	if now, err := w.Calls.GetCall(ctx, get); err == nil { // the answer counts, whatever comes of this
		return now, nil
	}
	return outer, nil
}
