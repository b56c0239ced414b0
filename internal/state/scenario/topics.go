package scenario

import (
	"encoding/json"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

// describeTopic adds the clause subscribe or topic to the latest function of a manifest.
func describeTopic(m *messages.Manifest, clause *script.Line) {
	if len(m.Functions) == 0 {
		clause.Fatalf("%s must follow a function", clause.Name)
	}
	name, value := "topics", any(clause.Words[0])
	if clause.Name == "subscribe" {
		name, value = "subscribe", map[string]string{"topic": clause.Words[0], "binding": clause.Text("binding", ""), "actor": clause.Text("actor", "")}
	}
	text, err := json.Marshal([]any{value})
	script.Check(err)
	f := m.Functions[len(m.Functions)-1]
	f.Settings = append(f.Settings, &messages.Setting{Name: name, Value: string(text)})
}

// messageRequest returns the request for a message of a method or turn, as the API resolves it.
func (w *world) messageRequest(start *messages.Start, topic, value string) *messages.Request {
	r := &messages.Request{Kind: messages.RequestKind_REQUEST_PUBLISH, Target: topic, Name: topic, Arguments: messages.Only(jsonValue(value)),
		Partition: uint32(messages.CallIDFrom(start.Call).Partition())}
	if o, ok := model.Get(w.model(), messages.Kind_KIND_QUEUE, topic); ok {
		r.Socket, r.Partition = o.Id, o.GetQueue().Partition
	}
	return r
}
