package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/messages"
)

// wires is how sockets are plugged together, read as it is asked for: what is to be known of
// one socket costs what leads to it and on from it, and not the network.
type wires struct {
	view kv.View
	runs bool // gates join by run
	once bool // all was read at once; see readAll

	ends  map[string]ends // by socket
	cycle map[string]int  // by socket: those with the same number can reach each other; see follow

	entered map[string]int // by socket: when follow came there first
	path    []string       // sockets whose cycle follow does not know yet, in the order in which it came there

	run     map[string]uint32             // by plug: what has the same number is joined by run at the gate it leads to
	carried map[string][]*messages.Object // by socket: the plugs whose runs its calls have; none: they have others
	grouped map[string]bool               // by socket: run and carried are known
}

// ends is the plugs of a socket.
type ends struct {
	from []*messages.Object // those that lead from it, by name
	to   []*messages.Object // those that lead to it, in the order in which they were added
}

func newWires(view kv.View) *wires {
	level := FeatureLevel(view)
	w := &wires{
		view: view, runs: level >= messages.LevelRuns, ends: map[string]ends{}, cycle: map[string]int{}, entered: map[string]int{},
		run: map[string]uint32{}, carried: map[string][]*messages.Object{}, grouped: map[string]bool{},
	}
	if level < messages.LevelTouched {
		w.readAll()
	}
	return w
}

// readAll reads all plugs at once, as releases before LevelTouched do. What these tell of a
// socket is how its plugs were at that moment, and which inputs of a gate have a common source
// depends on the order in which they come to the sockets of a cycle: so that is kept.
func (w *wires) readAll() {
	var order []string // sockets, those that others can be reached from last
	seen := map[string]bool{}
	var visit func(id string)
	visit = func(id string) {
		if seen[id] {
			return
		}
		seen[id] = true
		for _, p := range w.of(id).from {
			visit(p.GetPlug().Target)
		}
		order = append(order, id)
	}
	for _, p := range all(w.view, messages.Kind_KIND_PLUG) {
		visit(p.GetPlug().Source)
		visit(p.GetPlug().Target)
	}
	for _, id := range order {
		w.follow(id)
	}
	w.once = true
	for _, id := range slices.Backward(order) {
		w.groupRuns(id)
	}
}

func (w *wires) of(socket string) ends {
	e, known := w.ends[socket]
	if !known {
		plugs := referring(w.view, reference{messages.Kind_KIND_SOCKET, socket}, messages.Kind_KIND_PLUG)
		for _, p := range plugs {
			if p.GetPlug().Source == socket {
				e.from = append(e.from, p)
			}
			if p.GetPlug().Target == socket {
				e.to = append(e.to, p)
			}
		}
		e.to = inOrderAdded(e.to)
		w.ends[socket] = e
	}
	return e
}

// follow numbers the cycles of a socket and of all that its calls lead to, by Tarjan's
// algorithm, and gives the earliest socket on the path that can be reached from there.
func (w *wires) follow(socket string) int {
	if at := w.entered[socket]; at != 0 {
		return at
	}
	entered, depth := len(w.entered)+1, len(w.path)
	w.entered[socket], w.path = entered, append(w.path, socket)
	earliest := entered
	for _, p := range w.of(socket).from {
		if next := w.follow(p.GetPlug().Target); w.cycle[p.GetPlug().Target] == 0 {
			earliest = min(earliest, next)
		}
	}
	if earliest == entered { // nothing from here leads further back
		for _, id := range w.path[depth:] {
			w.cycle[id] = entered
		}
		w.path = w.path[:depth]
	}
	return earliest
}

// together says whether calls of two sockets can lead to each other, if those of the first lead to the second.
func (w *wires) together(from, to string) bool {
	w.follow(to)
	return w.cycle[from] == w.cycle[to]
}

func (w *wires) cyclic(p *messages.Object) bool {
	return w.together(p.GetPlug().Source, p.GetPlug().Target)
}

// touched gives the sockets of which something else is to be told when plugs have changed:
// their ends, and all that calls lead to from there. Those can lie in a cycle that a plug has
// closed or opened, or be gates whose inputs have a common source by it.
func (w *wires) touched(plugs []*messages.Object) (sockets []string) {
	seen := map[string]bool{}
	var on func(id string)
	on = func(id string) {
		if seen[id] {
			return
		}
		seen[id], sockets = true, append(sockets, id)
		for _, p := range w.of(id).from {
			on(p.GetPlug().Target)
		}
	}
	for _, p := range plugs {
		on(p.GetPlug().Target)
	}
	for _, p := range plugs {
		if id := p.GetPlug().Source; !seen[id] {
			seen[id], sockets = true, append(sockets, id)
		}
	}
	return sockets
}

// wire puts the plugs of a socket into what its partition is told of it.
func (w *wires) wire(view kv.View, o *messages.Object, m *messages.ConfigureSocket) {
	ends := w.of(o.Id)
	for _, p := range ends.from {
		target := load(view, messages.Kind_KIND_SOCKET, p.GetPlug().Target)
		m.Plugs = append(m.Plugs, &messages.PlugTo{Plug: p.Id, Name: p.Name, Type: p.GetPlug().Type, Target: target.GetId(), TargetName: target.GetName(),
			Partition: target.GetSocket().GetPartition(), Argument: p.GetPlug().Argument, Cyclic: w.cyclic(p)})
	}
	for _, p := range ends.to {
		source := load(view, messages.Kind_KIND_SOCKET, p.GetPlug().Source)
		m.Incoming = append(m.Incoming, &messages.PlugFrom{Plug: p.Id, Name: p.Name, Source: source.GetId(), SourceName: source.GetName(),
			Partition: source.GetSocket().GetPartition(), Argument: p.GetPlug().Argument, Cyclic: w.cyclic(p), Run: w.runOf(p)})
	}
	if len(m.Incoming) == 0 {
		return
	}
	for _, a := range fillable(view, o.GetSocket().Task) {
		m.Parameters = append(m.Parameters, &messages.Parameter{Name: a.Name, Kind: a.GetArgument().Kind, HasDefault: a.GetArgument().HasDefault})
	}
}

// Unplugged is how the target of a plug, which is there, would be wired without it.
func Unplugged(view kv.View, plug *messages.Object) *messages.ConfigureSocket {
	target := load(view, messages.Kind_KIND_SOCKET, plug.GetPlug().GetTarget())
	m := &messages.ConfigureSocket{Wait: target.GetSocket().GetWait()}
	newWires(view).wire(view, target, m)
	m.Incoming = slices.DeleteFunc(m.Incoming, func(p *messages.PlugFrom) bool { return p.Plug == plug.Id })
	return m
}
