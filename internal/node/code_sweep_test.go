package node

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/fault/failtest"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// savedVersion returns a processor whose saved workflow returns n.
func savedVersion(n int) *messages.Object {
	saved := &messages.Override{Function: "workflow", Code: fmt.Sprintf(`{"value": "%d"}`, n), Mixin: true}
	return &messages.Object{Name: "saved", Kind: messages.Kind_KIND_PROCESSOR,
		Spec: &messages.Object_Processor{Processor: &messages.Processor{BuiltinEcho: true, Overrides: []*messages.Override{saved}}}}
}

func TestSweepKeepsOnlyTheCodeThatWorkflowsNeed(t *testing.T) {
	w := readyWorld(t, 1)
	n, c, ctx := w.nodes[0], w.client, t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	created, err := c.Create(ctx, savedVersion(0))
	must(created, err)
	must(c.Create(ctx, &messages.Object{Name: "saved", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{}}}))
	must(c.Create(ctx, &messages.Object{Name: "saved", Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "saved", Queue: "saved", Function: "workflow"}}}))
	waiting, err := c.Submit(ctx, workflowRequest(t, "pipeline: [{event: go}, saved]", "1"))
	must(waiting, err)

	group := messages.GroupID(created.Object.GetProcessor().Partition)
	history := func() (h processor.History) {
		must(nil, n.replicas.Get(group).View(func(view kv.View, _ uint64) error {
			h = processor.HistoryOf(view, created.Object.Id)
			return nil
		}))
		return h
	}
	for version := 1; version <= processor.MaxFormer+10; version++ {
		must(c.Update(ctx, &messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: "saved", Fields: []string{"processor.overrides"}, Object: savedVersion(version)}))
		w.until("the partition to receive the deployment", func() bool {
			h := history()
			return len(h.Archived)+len(h.Recent) == version
		})
	}
	sweep := func(want int) {
		t.Helper()
		must(nil, n.newCodeSweeper().SweepPartition(ctx, group, n.replicas.Get(group)))
		if h := history(); len(h.Archived) != want || len(h.Pinned) != want {
			t.Fatalf("versions %v are archived and %v are pinned, want %d of each", h.Archived, h.Pinned, want)
		}
	}
	// A failed read must not make the pinned version seem unused.
	failtest.Each(t, func(r *failtest.Run) error {
		sweeper := n.newCodeSweeper()
		sweeper.Router = routerFailingIn(r, n)
		return r.Reported(sweeper.SweepPartition(ctx, group, n.replicas.Get(group)))
	})
	sweep(1)
	must(client.Ask(ctx, c, messagesconnect.WorkflowsClient.Answer, &messages.AnswerRequest{Id: waiting.Id, Event: "go"}))
	if got := outcomeOf(client.Ask(ctx, c, messagesconnect.TasksClient.Result, &messages.ResultRequest{Id: waiting.Id})); got != "0" {
		t.Errorf("got %s, want the result of the first version", got)
	}
	sweep(0)
}
