package view

import (
	"encoding/json"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// CallDocument is a call for programs. Its result stands in it as the JSON
// that the function gave, digit by digit.
func CallDocument(c *messages.CallInfo) document.Object {
	const usualMembers = 32
	d := append(make(document.Object, 0, usualMembers), document.Object{
		{Name: "id", Value: c.Id},
		{Name: "name", Value: c.Name},
		{Name: "socket", Value: c.Socket},
		{Name: "state", Value: CallState(c)},
		{Name: "owner", Value: document.OrNull(c.Owner)},
		{Name: "received", Value: document.OrNull(Clock(c.Received))},
		{Name: "started", Value: document.OrNull(Clock(c.Started))},
		{Name: "finished", Value: document.OrNull(Clock(c.Finished))},
		{Name: "lastupdated", Value: document.OrNull(Clock(c.Lastupdated))},
		{Name: "tracking", Value: document.OrNull(c.Tracking)},
		{Name: "parent", Value: document.OrNull(c.Parent)},
		{Name: "taskparent", Value: document.OrNull(c.Taskparent)},
		{Name: "flowparent", Value: document.OrNull(c.Flowparent)},
		{Name: "attempts", Value: c.Attempts},
		{Name: "result", Value: resultDocument(c)},
		{Name: "error", Value: FailureDocument(c.Error)},
		{Name: "waiting", Value: document.OrNull(c.Waiting)},
		{Name: "node", Value: document.OrNull(c.Node)},
		{Name: "commit", Value: document.OrNull(c.Commit)},
		{Name: "priority", Value: c.Priority},
		{Name: "tries", Value: c.Tries},
		{Name: "crashes", Value: c.Crashes},
		{Name: "lost", Value: c.Lost},
	}...)
	if c.Kind != messages.FunctionKind_FUNCTION_PLAIN {
		d = append(d, document.Member{Name: "kind", Value: c.Kind.Word()})
	}
	for _, m := range [][2]string{{"held", c.Held}, {"not_before", Clock(c.NotBefore)}, {"mailbox_key", c.MailboxKey}, {"shared_limit", c.SharedLimit}, {"limit_key", c.LimitKey},
		{"deadline_at", Clock(c.DeadlineAt)}, {"leader", c.Leader}, {"batch", c.Batch}, {"stalled", c.Stalled}, {"step_name", c.StepName}} {
		if m[1] != "" {
			d = append(d, document.Member{Name: m[0], Value: m[1]})
		}
	}
	if c.Kind.Durable() {
		d = append(d, document.Member{Name: "paused", Value: c.Paused})
	}
	if c.Kind == messages.FunctionKind_FUNCTION_GENERATOR || c.Items > 0 {
		d = append(d, document.Member{Name: "items", Value: c.Items})
	}
	if len(c.Tags) > 0 {
		d = append(d, document.Member{Name: "tags", Value: json.RawMessage(messages.TagsJSON(c.Tags))})
	}
	if len(c.RunTags) > 0 {
		d = append(d, document.Member{Name: "run_tags", Value: json.RawMessage(messages.TagsJSON(c.RunTags))})
	}
	if c.Cost != nil {
		d = append(d, document.Member{Name: "cost", Value: c.GetCost()})
	}
	if c.Snoozes > 0 {
		d = append(d, document.Member{Name: "snoozes", Value: c.Snoozes})
	}
	if c.LastError != nil {
		d = append(d, document.Member{Name: "last_error", Value: FailureDocument(c.LastError)})
	}
	if c.Policy != nil {
		d = append(d, document.Member{Name: "policy", Value: callPolicyDocument(c.Policy)})
	}
	if c.TraceId != "" {
		d = append(d, document.Member{Name: "trace_id", Value: c.TraceId})
	}
	if c.ResultSize > 0 { // too large for a list: `task result` gives it
		d = append(d, document.Member{Name: "result_size", Value: c.ResultSize})
	}
	if p := c.Progress; p != nil {
		d = append(d, document.Member{Name: "progress", Value: progressDocument(p)})
	}
	if len(c.Awaits) > 0 {
		d = append(d, document.Member{Name: "awaits", Value: awaitsDocument(c.Awaits)})
	}
	if c.Artifacts != "" {
		d = append(d, document.Member{Name: "artifacts", Value: json.RawMessage(c.Artifacts)})
	}
	if c.Output != nil {
		d = append(d, document.Member{Name: "output", Value: json.RawMessage(c.GetOutput())})
	}
	if c.RoutingKey != "" {
		d = append(d, document.Member{Name: "routing_key", Value: c.RoutingKey})
	}
	if c.Plug != "" {
		d = append(d, document.Member{Name: "plug", Value: c.Plug})
	}
	if len(c.Parents) > 0 {
		d = append(d, document.Member{Name: "parents", Value: c.Parents})
	}
	if c.Joined != "" {
		d = append(d, document.Member{Name: "joined", Value: c.Joined})
	}
	if c.Tick != 0 {
		d = append(d, document.Member{Name: "tick", Value: Clock(c.Tick)}, document.Member{Name: "catch_up", Value: c.CatchUp})
	}
	if c.Arguments != nil {
		d = append(d, document.Member{Name: "arguments", Value: argumentsDocument(c.Arguments)})
	}
	if c.Log != "" {
		d = append(d, document.Member{Name: "log", Value: c.Log})
	}
	if len(c.Events) > 0 {
		d = append(d, document.Member{Name: "events", Value: eventsDocument(c.Events)})
	}
	return d
}

// resultDocument is the result as JSON, or null while there is none.
func resultDocument(c *messages.CallInfo) any {
	if c.Result == nil {
		return nil
	}
	return json.RawMessage(c.GetResult())
}

func FailureDocument(f *messages.Failure) any {
	if f == nil {
		return nil
	}
	return document.Object{
		{Name: "type", Value: f.Type},
		{Name: "message", Value: f.Message},
		{Name: "traceback", Value: document.OrNull(f.Traceback)},
	}
}

func argumentsDocument(a *messages.Arguments) document.Object {
	positional := []json.RawMessage{}
	for _, value := range a.Positional {
		positional = append(positional, value)
	}
	named := document.Object{}
	for _, value := range a.Named {
		named = append(named, document.Member{Name: value.Name, Value: json.RawMessage(value.Value)})
	}
	return document.Object{{Name: "positional", Value: positional}, {Name: "named", Value: named}}
}

func eventsDocument(events []*messages.Event) []document.Object {
	list := []document.Object{}
	for _, e := range events {
		list = append(list, document.Object{
			{Name: "name", Value: e.Name},
			{Name: "time", Value: document.OrNull(Clock(e.Time))},
			{Name: "note", Value: document.OrNull(e.Note)},
			{Name: "attempt", Value: e.Attempt},
			{Name: "node", Value: document.OrNull(e.Node)},
		})
	}
	return list
}

// awaitsDocument has the events that a workflow waits for.
func awaitsDocument(awaits []*messages.Awaited) []document.Object {
	var all []document.Object
	for _, e := range awaits {
		d := document.Object{{Name: "event", Value: e.Event}, {Name: "path", Value: e.Path}, {Name: "since", Value: Clock(e.Since)}}
		if e.Until != 0 {
			d = append(d, document.Member{Name: "until", Value: Clock(e.Until)})
		}
		if e.Match != "" {
			d = append(d, document.Member{Name: "match", Value: e.Match}, document.Member{Name: "answers_dropped", Value: e.AnswersDropped})
		}
		all = append(all, d)
	}
	return all
}

func progressDocument(p *messages.Progress) document.Object {
	d := document.Object{{Name: "done", Value: p.Done}, {Name: "total", Value: p.Total}}
	if p.Message != "" {
		d = append(d, document.Member{Name: "message", Value: p.Message})
	}
	if p.Data != "" {
		d = append(d, document.Member{Name: "data", Value: json.RawMessage(p.Data)})
	}
	return d
}

func CallDocuments(calls []*messages.CallInfo) []document.Object {
	list := []document.Object{}
	for _, call := range calls {
		list = append(list, CallDocument(call))
	}
	return list
}

// AcceptedDocument is what is known of a call that nobody waits for.
func AcceptedDocument(r *messages.SubmitResponse) document.Object {
	return document.Object{
		{Name: "id", Value: r.Id},
		{Name: "state", Value: strings.ToLower(r.State)},
		{Name: "duplicate", Value: r.Duplicate},
		{Name: "dropped", Value: r.Dropped},
	}
}
