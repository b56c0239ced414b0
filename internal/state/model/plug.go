package model

import (
	"cmp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/model/wiring"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/stable"
)

// checkPlug refuses what cannot be a plug, puts ids in the place of names, and
// fills in defaults.
func (c *change) checkPlug(op string, o *messages.Object) *messages.Error {
	p := o.GetPlug()
	p.Type = cmp.Or(strings.ToUpper(p.Type), messages.ResultPlug)
	if !slices.Contains(messages.PlugTypes, p.Type) {
		return messages.Errorf(messages.Invalid, op, o.Name, "invalid plug type %q", p.Type).
			WithHint("types are %s", strings.Join(messages.PlugTypes, ", "))
	}
	if p.Type == messages.ItemPlug {
		if refusal := KnowsDurable(FeatureLevel(c), op, o.Name, "ITEM plugs"); refusal != nil {
			return refusal
		}
	}
	source, refusal := store.Living(c, op, o.Name, messages.Kind_KIND_SOCKET, p.Source)
	if refusal != nil {
		return refusal
	}
	target, refusal := store.Living(c, op, o.Name, messages.Kind_KIND_SOCKET, p.Target)
	if refusal != nil {
		return refusal
	}
	queue, refusal := store.Living(c, op, o.Name, messages.Kind_KIND_QUEUE, cmp.Or(p.Queue, target.GetSocket().Queue))
	if refusal != nil {
		return refusal
	}
	if refusal := topics.CheckMember(op, o.Name, queue); refusal != nil {
		return refusal
	}
	p.Source, p.Target, p.Queue, p.Processor = source.Id, target.Id, queue.Id, source.GetSocket().Processor
	if refusal := c.checkPlugArgument(op, o, target); refusal != nil {
		return refusal
	}
	if refusal := c.checkPlugToMethod(op, o, target); refusal != nil {
		return refusal
	}
	return c.checkPlugCount(op, o, source, target)
}

// checkPlugToMethod refuses a plug whose value would be an actor's ID, if the method needs more arguments.
func (c *change) checkPlugToMethod(op string, o, target *messages.Object) *messages.Error {
	k := target.GetSocket()
	if FeatureLevel(c) < messages.Level080 || !k.Kind.Method() || o.GetPlug().Argument != "" || k.GetWait() {
		return nil
	}
	for _, a := range store.Fillable(c, k.Task) {
		kind := a.GetArgument().Kind
		if a.Name != messages.ActorIDArgument && !a.GetArgument().HasDefault && kind != messages.ArgumentKind_VAR_KEYWORD && kind != messages.ArgumentKind_VAR_POSITIONAL {
			return messages.Errorf(messages.Invalid, op, o.Name, "the method %s needs an actor's ID and the argument %s, but a plug delivers one value", target.Name, a.Name).
				WithHint("connect the plug to a task that calls the method, or add one plug for each argument, including %s", messages.ActorIDArgument)
		}
	}
	return nil
}

// checkPlugArgument refuses an argument that the target's function does not take.
func (c *change) checkPlugArgument(op string, o, target *messages.Object) *messages.Error {
	p := o.GetPlug()
	var names []string
	anyName, byPlace := false, false
	for _, a := range store.Fillable(c, target.GetSocket().Task) {
		switch a.GetArgument().Kind {
		case messages.ArgumentKind_VAR_KEYWORD:
			anyName = true
		case messages.ArgumentKind_VAR_POSITIONAL:
			byPlace = true
		default:
			byPlace = byPlace || a.GetArgument().Kind != messages.ArgumentKind_KEYWORD_ONLY
			if names = append(names, a.Name); p.Argument == a.Id {
				p.Argument = a.Name
			}
		}
	}
	function := target.GetSocket().Function
	refused := func(format string, args ...any) *messages.Error {
		return messages.Errorf(messages.Invalid, op, o.Name, "the destination function %s (socket %s) %s", function, target.Name, stable.Sprintf(format, args...))
	}
	switch isBatch := target.GetSocket().Batch > 0; {
	case isBatch && p.Argument != "":
		return refused("has the setting batch, which cannot be combined with a gate").WithHint("leave the plug's argument empty")
	case isBatch, p.Argument == "" && byPlace, p.Argument != "" && (anyName || slices.Contains(names, p.Argument)):
		return nil
	case len(names) == 0 && !anyName && !byPlace:
		return refused("takes no arguments, but a plug delivers one").WithHint("connect the plug to a function that takes an argument")
	case p.Argument == "" && anyName:
		return refused("takes only keyword arguments, but the plug does not name one").WithHint("set the plug's argument; the function accepts any name")
	case p.Argument == "":
		return refused("has no positional argument").WithHint("set the plug's argument to one of: %s", store.Listed(names))
	case len(names) == 0:
		return refused("has no argument %q", p.Argument).WithHint("the function takes only positional arguments, so leave the plug's argument empty")
	}
	return refused("has no argument %q", p.Argument).WithHint("its arguments are: %s", store.Listed(names))
}

// followTarget lets a plug that leads to another socket from now on go by that
// one's queue, as it went by the old one's: unless a queue is named.
func (c *change) followTarget(old, fresh *messages.Object, m *messages.Update) {
	before := store.Load(c, messages.Kind_KIND_SOCKET, old.GetPlug().GetTarget()).GetSocket()
	if slices.Contains(m.Fields, "plug.target") && !slices.Contains(m.Fields, "plug.queue") && old.GetPlug().Queue == before.GetQueue() {
		fresh.GetPlug().Queue = ""
	}
}

func (c *change) checkPlugCount(op string, o, source, target *messages.Object) *messages.Error {
	others := func(socket *messages.Object, end func(*messages.Plug) string) int {
		return len(slices.DeleteFunc(c.PlugsOf(socket), func(p *messages.Object) bool { return p.Id == o.Id || end(p.GetPlug()) != socket.Id }))
	}
	switch {
	case others(source, (*messages.Plug).GetSource) >= messages.MaxPlugs:
		return messages.Errorf(messages.Exhausted, op, o.Name, "too many outgoing plugs: at most %d can forward data from socket %s", messages.MaxPlugs, source.Name).
			WithHint("fan out in two stages: send the results to a function that just returns its argument, and connect the other destinations to that function")
	case others(target, (*messages.Plug).GetTarget) >= messages.MaxPlugs:
		return messages.Errorf(messages.Exhausted, op, o.Name, "too many incoming plugs: at most %d can forward data to socket %s", messages.MaxPlugs, target.Name).
			WithHint("add a second socket for the same function, and point some of the plugs at the new socket")
	}
	return nil
}

// PlugsOf gives the plugs that lead from an object's sockets, to them, or
// through it.
func (c *change) PlugsOf(o *messages.Object) []*messages.Object {
	return store.Referring(c, store.ReferenceTo(o), messages.Kind_KIND_PLUG)
}

func (c *change) DeletePlugs(plugs []*messages.Object) {
	for _, p := range plugs {
		c.Remove(p)
		c.LeaveQueue(p.GetPlug().Queue)
	}
	if len(plugs) > 0 {
		wiring.Rewired(c, plugs, nil)
	}
}

// plugsWithout gives the plugs of a processor's sockets whose argument a new set
// of functions lacks.
func (c *change) plugsWithout(processor *messages.Object, functions []*messages.Function) (plugs []*messages.Object) {
	if FeatureLevel(c) < messages.LevelTouched {
		c.Graph() // as of this moment: see readAll
	}
	for _, socket := range store.Referring(c, store.ReferenceTo(processor), messages.Kind_KIND_SOCKET) {
		at := slices.IndexFunc(functions, func(f *messages.Function) bool { return f.Name == socket.GetSocket().Function })
		for _, p := range c.PlugsOf(socket) {
			argument := p.GetPlug().Argument
			if p.GetPlug().Target == socket.Id && argument != "" && at >= 0 && !takes(functions[at], argument) {
				plugs = append(plugs, p)
			}
		}
	}
	slices.SortFunc(plugs, store.ByName)
	return plugs
}

func takes(f *messages.Function, argument string) bool {
	return slices.ContainsFunc(f.Parameters, func(p *messages.Parameter) bool {
		return p.Kind == messages.ArgumentKind_VAR_KEYWORD || p.Name == argument && p.Kind != messages.ArgumentKind_VAR_POSITIONAL
	})
}
