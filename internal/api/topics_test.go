package api_test

import (
	"fmt"
	"testing"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/topic"
)

func newTopic(name string) *messages.Object {
	return &messages.Object{Id: uuid.NewString(), Name: name, Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{Qtype: topic.PubSub}}}
}

func TestPublishingToATopicChecksItsInput(t *testing.T) {
	s := newShop(t)
	s.expect("Tasks/Publish", `{"queue": "news", "topic": true, "data": "1"}`, 404, "news")
	s.expect("Tasks/Publish", `{"queue": "news", "topic": true, "optional": true, "data": "1"}`, 200)
	s.Must(messages.Meta, &messages.Create{Object: newTopic("news")})
	s.expect("Tasks/Publish", `{"queue": "news"}`, 400, "needs a message")
	s.expect("Tasks/Publish", `{"queue": "news", "data": "{"}`, 400, "valid JSON")
	s.expect("Tasks/Publish", `{"queue": "news", "data": "1", "priority": 1}`, 400, "cannot have a priority")
	s.expect("Tasks/Publish", `{"queue": "news", "data": "1", "routingKey": "a..b"}`, 400)
	s.expect("Tasks/Publish", `{"queue": "q", "topic": true, "data": "1"}`, 400, "not to a topic")

	id := s.expect("Tasks/Publish", `{"queue": "news", "data": "1"}`, 200, `"deadLetter":true`)["id"]
	s.expect("Tasks/ListDead", `{"type": "unpublished"}`, 200, fmt.Sprint(id))
	redrive := fmt.Sprintf(`{"ids": [%q]}`, id)
	s.expect("Tasks/RedriveDead", redrive, 200, "no subscriber matches")

	// The letter finds a new topic by its name.
	s.Must(messages.Meta, &messages.Delete{Kind: messages.Kind_KIND_QUEUE, Name: "news", Force: true})
	s.expect("Tasks/RedriveDead", redrive, 200, "does not exist")
}

func TestAMethodPublishesWithItsProcessorsPermissions(t *testing.T) {
	s := access(t, nil)
	var processor *messages.Object
	if err := s.View(t.Context(), func(view kv.View, _ uint64) error {
		processor, _ = model.Get(view, messages.Kind_KIND_PROCESSOR, "proc1")
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"news", "secrets"} {
		s.Must(messages.Meta, &messages.Create{Object: newTopic(name)})
	}
	s.Must(messages.Meta, &messages.Update{Kind: processor.Kind, Name: processor.Name, Fields: []string{"processor.privileges"},
		Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Privileges: []string{"RUN_TASK news", "RUN_TASK gone", "RUN_TASK q"}}}}})
	for name, want := range map[string]string{"news": "", "gone": "", "secrets": messages.FailureDenied, "hidden": messages.FailureDenied, "q": messages.FailureInvalid} {
		r := &messages.Request{Kind: messages.RequestKind_REQUEST_PUBLISH, Target: name, Arguments: messages.Only([]byte("1"))}
		if err := s.API.Resolve(t.Context(), messages.NewCallID("parent", 1, 0), processor.Id, s.Commit, []*messages.Request{r}); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if r.Rejected.GetType() != want || want == "" && (r.Socket == "") != (name == "gone") {
			t.Errorf("%s: got %v, want the rejection %q", name, r, want)
		}
	}
}
