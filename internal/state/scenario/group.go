package scenario

import (
	"bytes"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/invariants"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// group is the only replica of the model or of a partition.
type group struct {
	id      messages.GroupID
	workCap int // see partition.Machine
	machine conditions.Machine
	state   *kv.Map
	index   uint64
	log     conditions.Log

	// The latest settings that a partition has received, by the object's ID.
	processors map[string]*messages.ConfigureProcessor
	sockets    map[string]*messages.ConfigureSocket
}

func newGroup(id messages.GroupID, workCap int) *group {
	return &group{id: id, workCap: workCap, machine: newMachine(id, workCap), state: kv.NewMap(),
		processors: map[string]*messages.ConfigureProcessor{}, sockets: map[string]*messages.ConfigureSocket{}}
}

func newMachine(id messages.GroupID, workCap int) conditions.Machine {
	if id != messages.Meta {
		return (&partition.Machine{Group: id, Supports: messages.FeatureLevel, WorkCap: workCap}).ApplyEntry
	}
	return func(tx kv.Tx, index uint64, now int64, commands []messages.Command) ([]messages.Result, error) {
		result, err := model.Machine{Supports: messages.FeatureLevel}.Apply(tx, index, now, commands[0])
		return []messages.Result{result}, err
	}
}

// String returns the name by which scenarios refer to the group.
func (g *group) String() string {
	if g.id == messages.Meta {
		return "model"
	}
	return fmt.Sprint("p", uint32(g.id))
}

// restart replaces the replica with one that has only a copy of its stored state.
func (g *group) restart() {
	restored := kv.NewMap()
	for key, value := range g.state.Scan(nil, nil) {
		restored.Set(key, bytes.Clone(value))
	}
	g.state = restored
	g.machine = newMachine(g.id, g.workCap)
}

func (g *group) checkInvariants() error {
	if g.id == messages.Meta {
		return model.Check(g.state)
	}
	return invariants.Check(g.state)
}

func (w *world) group(name string) *group {
	w.meta()
	var names []string
	for _, g := range w.groups {
		if g.String() == name {
			return g
		}
		names = append(names, g.String())
	}
	script.Fatalf("%s", script.Unknown("group", name, names))
	return nil
}

// request applies a command of a user or a worker. It prints a refusal, and then returns nil.
func (w *world) request(g *group, m proto.Message) *messages.Reply {
	reply := w.apply(g, m)
	if reply.GetError() != nil {
		w.printf("refused: %v", reply.Error.Err())
		return nil
	}
	return reply
}

// must applies a command of the engine, which must be accepted.
func (w *world) must(g *group, m proto.Message) *messages.Reply {
	reply := w.apply(g, m)
	if reply.GetError() != nil {
		script.Fatalf("%s refused %T: %v", g, m, reply.Error.Err())
	}
	return reply
}

// apply applies a command as one entry, checks the invariants and handles the effects.
func (w *world) apply(g *group, m proto.Message) *messages.Reply {
	c, err := messages.NewCommand(m)
	script.Check(err)
	g.index++
	g.record(w.now, m, c)
	tx := kv.NewOverlay(g.state)
	results, err := g.machine(tx, g.index, w.now, []messages.Command{c})
	script.Check(err)
	result := results[0]
	_, isDelivery := m.(*messages.Deliver) // a refused message still counts as delivered
	if result.Reply.GetError() != nil && tx.Len() > 0 && !isDelivery {
		script.Fatalf("%s refused %T (%v), but wrote %d keys", g, m, result.Reply.Error.Err(), tx.Len())
	}
	g.state.Commit(tx)
	if w.twin == nil { // a twin saves time, and checks them after each line
		if err := g.checkInvariants(); err != nil {
			script.Fatalf("an invariant of %s does not hold after %T {%v}: %v", g, m, m, err)
		}
	}
	for _, effect := range result.Effects {
		switch e := effect.(type) {
		case *messages.Start:
			w.started(g, e)
		case *messages.Abort:
			w.printf("%s: its slot is told to stop attempt %d", messages.CallIDFrom(e.Call), e.Attempt)
		}
	}
	return result.Reply
}
