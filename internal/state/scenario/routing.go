package scenario

import (
	"fmt"
	"strings"

	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/topic"
)

var routingCommands = []command{
	{Usage: "plug NAME SOURCE TARGET [SETTING=VALUE...]", Help: "Adds a plug between two sockets, with the settings type and argument.", Run: addPlug},
	{Usage: "publish QUEUE as=NAME [key=KEY]" + argumentsUsage + " [FIELD=VALUE...]", Help: "Publishes a message with a routing key.", Run: publish},
	{Usage: "show-gate SOCKET FIELD...", Help: "Prints fields of a socket's Gate.", Run: func(w *world, l *script.Line) {
		o, g := w.socket(l.Words[0])
		gate, _ := gates.View(g.state, o.Id)
		w.printf("gate %s: %s", o.Name, formatFields(gate, l.Words[1:]))
	}},
	{Usage: "show-run CALL", Help: "Counts the calls of the run that a call has started, and its messages that are not calls yet.", Run: showRun},
	{Usage: "why CALL FIELD...", Help: "Prints fields of the Explanation of a call, or of a value at a gate.", Run: func(w *world, l *script.Line) {
		id, g := w.call(l.Words[0])
		why, _ := partition.Explain(g.state, id, w.now)
		w.explainFromHome(id, why)
		w.printf("%s: %s", l.Words[0], formatFields(why, l.Words[1:]))
	}},
}

func addPlug(w *world, l *script.Line) {
	source, _ := w.socket(l.Words[1])
	target, _ := w.socket(l.Words[2])
	o := newObject(messages.Kind_KIND_PLUG, l.Words[0])
	o.Id = w.newID()
	o.GetPlug().Source = source.Name
	o.GetPlug().Target = target.Name
	w.setSettings(o, l.Rest)
	w.request(w.meta(), &messages.Create{Object: o})
}

func publish(w *world, l *script.Line) {
	o := w.object(messages.Kind_KIND_QUEUE, l.Words[0])
	g, name := w.groups[o.GetQueue().Partition], l.Text("as", "")
	m := &messages.Publish{Id: w.newCall(name, g).Bytes(), Queue: o.Id, RoutingKey: l.Text("key", ""), Arguments: arguments(l), Owner: owner}
	m.Content = digest(o.Name+" "+m.RoutingKey, m.Arguments)
	w.setFields(m, l.Rest)
	reply := w.request(g, m).GetEnqueued()
	if reply == nil {
		return
	}
	if o.GetQueue().Qtype == topic.PubSub && reply.State == messages.CallState_FAILED { // a dead letter is not a call
		return
	}
	if stored := w.getCall(name); reply.State != stored.State || string(reply.Published) != string(stored.Result) {
		script.Fatalf("the reply {%v} differs from the stored publish {%v}", reply, stored)
	}
	if reply.Duplicate {
		w.printf("%s: already accepted", name)
	}
}

func showRun(w *world, l *script.Line) {
	id, _ := w.call(l.Words[0])
	var calls, atGates, inOutboxes int64
	for _, g := range w.partitions() {
		calls += partition.ListCalls(g.state, &messages.ListCallsRequest{Tracking: id.String()}, nil, 0, w.now).Total
		open := partition.ListCalls(g.state, &messages.ListCallsRequest{Tracking: id.String(), Unfinished: true}, nil, 0, w.now)
		atGates += open.AtGates
		inOutboxes += open.UnderWay
	}
	w.printf("run %s: %s, %d at gates, %d in outboxes", l.Words[0], count(int(calls), "call"), atGates, inOutboxes)
}

// gateFacts describes the values that wait at each gate. The value that a plug has brought from a call
// gets the name CALL>PLUG, and the placeholder of a call without a result gets CALL!PLUG.
func gateFacts(w *world) (facts []fact) {
	for _, o := range w.objects(messages.Kind_KIND_SOCKET) {
		gate, _ := gates.View(w.groups[o.GetSocket().Partition].state, o.Id)
		if !gate.GetGated() {
			continue
		}
		var parts []string
		for _, in := range gate.Inputs {
			parts = append(parts, w.describeGateInput(in))
		}
		if gate.Full {
			parts = append(parts, "full")
		}
		if gate.Stuck != "" {
			parts = append(parts, "stuck: "+gate.Stuck)
		}
		if gate.Stalled != "" {
			parts = append(parts, "stalled")
		}
		facts = append(facts, fact{subject: "gate " + o.Name, text: strings.Join(parts, ", "), gone: "none"})
	}
	return facts
}

func (w *world) describeGateInput(in *messages.GateInput) string {
	var values []string
	for _, a := range in.Oldest {
		id := messages.CallIDFrom(a.Id)
		if p := a.Placeholder; p != nil {
			name := w.names.byID[messages.CallIDFrom(p.Call)] + "!" + a.PlugName
			if _, named := w.names.byID[id]; !named {
				w.names.add(name, id)
			}
			if p.Dropped {
				name += " dropped"
			}
			values = append(values, name)
			continue
		}
		if a.Plug != "" {
			w.names.add(w.names.byID[messages.CallIDFrom(a.Parent)]+">"+a.PlugName, id)
		}
		given := w.getCall(w.names.byID[id]).Arguments // it has one argument
		for _, value := range given.Positional {
			values = append(values, formatBytes(value))
		}
		for _, named := range given.Named {
			values = append(values, formatBytes(named.Value))
		}
	}
	if more := int(in.Waiting) - len(values); more > 0 {
		values = append(values, fmt.Sprint(more, " more"))
	}
	label := in.Argument
	if in.Plug != "" {
		label = strings.TrimSpace(label + " from " + in.Plug)
	}
	return label + " [" + strings.Join(values, ", ") + "]"
}
