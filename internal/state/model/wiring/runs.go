package wiring

import (
	"cmp"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/topic"
)

// This file decides which inputs of a gate are joined by run.
//
// If an order takes two paths that meet again, the paths can finish in different orders, and
// joining the oldest message of each would mix two orders. Inputs with a common source, a socket
// whose calls lead to all of them, are therefore joined by run. Other inputs come from separate
// runs and are joined first in, first out.

// Values of Socket.correlate.
const (
	ByTracking = "tracking"
	ByNothing  = "none"
)

// input is a gate input and the plugs that fill it.
type input struct {
	key   string // the argument's name, or the plug's ID with wait
	plugs []*messages.Object
}

// runOf returns the number of the group in which a plug's messages are joined by run, or 0.
func (w *Graph) runOf(p *messages.Object) uint32 {
	w.groupRuns(p.GetPlug().Target)
	return w.run[p.Id]
}

// groupRuns numbers the groups of a socket's inputs that are joined by run, and stores each plug's
// number in w.run. It recurses into upstream sockets, except those in a cycle with this one, so it
// terminates.
func (w *Graph) groupRuns(id string) {
	if !w.runs || w.grouped[id] {
		return
	}
	w.grouped[id] = true
	o := store.Load(w.view, messages.Kind_KIND_SOCKET, id)
	if o == nil {
		return // the source is a queue
	}
	to := w.of(id).to
	inputs, alone := gateInputs(w.view, o, to)
	switch correlate := o.GetSocket().GetCorrelate(); {
	case len(inputs)+alone <= 1 || correlate == ByTracking:
		w.carried[id] = to
	case correlate == "":
		if carried := w.group(w.view, id, inputs); carried != nil {
			w.carried[id] = carried
		}
	}
}

// gateInputs returns the gate inputs that a socket's plugs fill, in order of creation, and the
// number of arguments that only callers fill. A socket without a gate has one input, and each
// message is a call.
func gateInputs(view kv.View, o *messages.Object, plugs []*messages.Object) (inputs []input, alone int) {
	gated := o.GetSocket().GetWait() || slices.ContainsFunc(plugs, func(p *messages.Object) bool { return p.GetPlug().Argument != "" })
	if !gated {
		return []input{{plugs: plugs}}, 0
	}
	var arguments []*messages.Object
	if !o.GetSocket().GetWait() {
		arguments = store.Fillable(view, o.GetSocket().GetTask())
	}
	for _, p := range plugs {
		key := p.GetPlug().Argument
		switch {
		case o.GetSocket().GetWait():
			key = p.Id
		case key == "" && len(arguments) > 0 && !takesMany(arguments[0]):
			key = arguments[0].Name
		}
		at := slices.IndexFunc(inputs, func(in input) bool { return in.key == key })
		if at < 0 {
			at, inputs = len(inputs), append(inputs, input{key: key})
		}
		inputs[at].plugs = append(inputs[at].plugs, p)
	}
	for _, a := range arguments {
		filled := slices.ContainsFunc(inputs, func(in input) bool { return in.key == a.Name })
		if !filled && !a.GetArgument().HasDefault && !takesMany(a) {
			alone++
		}
	}
	return inputs, alone
}

func takesMany(a *messages.Object) bool {
	kind := a.GetArgument().GetKind()
	return kind == messages.ArgumentKind_VAR_POSITIONAL || kind == messages.ArgumentKind_VAR_KEYWORD
}

// group groups the gate inputs that have a common source, largest group first. It returns the plugs
// of that group, whose run a joined call inherits.
func (w *Graph) group(view kv.View, gate string, inputs []input) (carried []*messages.Object) {
	from := w.sources(view, gate, inputs)
	left := make([]bool, len(inputs)) // inputs without a group yet
	for i := range left {
		left[i] = true
	}
	for number := uint32(1); ; number++ {
		var most []int
		for _, source := range slices.Sorted(maps.Keys(from)) {
			shared := slices.DeleteFunc(slices.Clone(from[source]), func(i int) bool { return !left[i] })
			if more := cmp.Compare(len(shared), len(most)); more > 0 || more == 0 && slices.Compare(shared, most) < 0 {
				most = shared
			}
		}
		if len(most) < 2 {
			return carried
		}
		for _, i := range most {
			left[i] = false
			for _, p := range inputs[i].plugs {
				w.run[p.Id] = number
				if number == 1 {
					carried = append(carried, p)
				}
			}
		}
	}
}

// sources returns, for each source, the gate inputs that its calls lead to, in ascending order. It
// searches breadth-first from all inputs and stops at a source that they all share, which is
// usually close.
func (w *Graph) sources(view kv.View, gate string, inputs []input) map[string][]int {
	from := map[string][]int{}
	fronts := make([][]string, len(inputs))
	for i, in := range inputs {
		for _, p := range in.plugs {
			fronts[i] = append(fronts[i], p.GetPlug().Source)
		}
	}
	for common, going := false, true; going && !common; {
		going = false
		for i, front := range fronts {
			fronts[i] = nil
			for _, source := range front {
				at, seen := slices.BinarySearch(from[source], i)
				if seen {
					continue
				}
				from[source] = slices.Insert(from[source], at, i)
				common = common || len(from[source]) == len(inputs)
				if source != gate { // a path through the gate belongs to another of its calls
					fronts[i] = append(fronts[i], w.before(view, gate, source)...)
				}
			}
			going = going || len(fronts[i]) > 0
		}
	}
	return from
}

// before returns the origins of a socket's runs: upstream sockets, and a queue that sends one
// message to several sockets.
func (w *Graph) before(view kv.View, gate, id string) (sources []string) {
	var carried []*messages.Object
	var known bool
	if w.together(id, gate) { // depends on this gate's own result
		to := w.of(id).to
		inputs, alone := gateInputs(view, store.Load(view, messages.Kind_KIND_SOCKET, id), to)
		carried, known = to, len(inputs)+alone <= 1
	} else {
		if !w.once {
			w.groupRuns(id)
		}
		carried, known = w.carried[id]
	}
	if !known {
		return nil
	}
	for _, p := range carried {
		sources = append(sources, p.GetPlug().Source)
	}
	return append(sources, copies(view, id)...)
}

// copies identifies the messages that a socket shares with others on its queue: all messages of a
// fanout queue, or else those with the same binding. It also shares the messages of its topics.
func copies(view kv.View, id string) (shared []string) {
	o := store.Load(view, messages.Kind_KIND_SOCKET, id)
	queue := store.Load(view, messages.Kind_KIND_QUEUE, o.GetSocket().GetQueue())
	for _, s := range o.GetSocket().GetSubscriptions() {
		shared = append(shared, topic.PubSub+store.PathSeparator+s.Topic)
	}
	if queue.GetQueue().GetQtype() == topic.Fanout {
		return append(shared, queue.Id)
	}
	return append(shared, queue.GetId()+store.PathSeparator+cmp.Or(o.GetSocket().GetBinding(), o.GetName()))
}
