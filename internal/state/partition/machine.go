package partition

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/actorimport"
	"github.com/elasticcode/flow/internal/state/partition/actorindex"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	"github.com/elasticcode/flow/internal/state/partition/erasure"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/letters"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/moves"
	"github.com/elasticcode/flow/internal/state/partition/queues"
	"github.com/elasticcode/flow/internal/state/partition/requests"
	"github.com/elasticcode/flow/internal/state/partition/reruns"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/schedules"
	"github.com/elasticcode/flow/internal/state/partition/sinks"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/internal/state/partition/sources"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/storedcode"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/partition/visits"
	"github.com/elasticcode/flow/internal/state/partition/workflows"
	"github.com/elasticcode/flow/messages"
)

// Machine is the state machine of one partition. All that it knows is in the
// Tx: what the Machine itself remembers saves work, and changes nothing. It
// applies one entry at a time.
type Machine struct {
	Group    messages.GroupID
	Supports uint32 // feature levels up to this one
	Uncached bool   // cache nothing; the simulator compares other replicas with such a machine

	// WorkCap lowers every limit on the work of one command, so that small tests reach the code that
	// continues in a later command. It changes the stored state, so it must be 0 on a node.
	WorkCap int

	recent apply.Recent
	next   uint64 // index of the entry for which things stay loaded
}

// DropCache frees the decoded state. It must not run concurrently with ApplyEntry.
func (m *Machine) DropCache() { m.recent = apply.Recent{} }

// Apply applies an entry of one command.
func (m *Machine) Apply(tx kv.Tx, index uint64, now int64, c messages.Command) (messages.Result, error) {
	results, err := m.ApplyEntry(tx, index, now, []messages.Command{c})
	if err != nil {
		return messages.Result{}, err
	}
	return results[0], nil
}

// ApplyEntry applies the commands of an entry at an index and a time of the log.
// now is in microseconds and never goes back. A refusal is in the reply, and has
// changed nothing. An error means that this version cannot know what a command
// does, or that the state is broken: the replica must stop, and drop the Tx.
func (m *Machine) ApplyEntry(tx kv.Tx, index uint64, now int64, commands []messages.Command) (results []messages.Result, err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case codec.Broken:
			err = fmt.Errorf("corrupt partition state: %w", p)
		default:
			panic(p) // not ours to judge, and nothing may be kept of this entry
		}
		if err != nil {
			results, err = nil, fmt.Errorf("cannot apply entry %d to partition %d: command %d: %w", index, m.Group, len(results), err)
		}
	}()
	if index != m.next { // the state may have been replaced by a snapshot
		m.recent.Entities = apply.Entities{}
	}
	if m.Uncached {
		m.recent = apply.Recent{Uncached: true}
	}
	m.next = index + 1
	ctx := newContext(tx, m.Group, now, &m.recent)
	ctx.Supports, ctx.WorkCap = m.Supports, m.WorkCap
	results = make([]messages.Result, 0, len(commands))
	decoded, undecodable := decodeAhead(ctx, commands)
	for _, c := range decoded {
		r, err := applyCommand(ctx, c)
		if err != nil {
			return results, err
		}
		results = append(results, r)
	}
	if undecodable != nil {
		return results, undecodable
	}
	ctx.Save()
	return results, nil
}

// newContext returns a context in which calls can be accepted and ended.
func newContext(tx kv.Tx, group messages.GroupID, now int64, recent *apply.Recent) *apply.Context {
	ctx := apply.New(tx, group, now, recent, gates.Deliver)
	ctx.Send, ctx.Journals, ctx.Moves, ctx.ReceivePlaceholder = requests.Send, durable.Journals{}, moves.Protocol{}, gates.DeliverPlaceholder
	return ctx
}

// applyCommand applies one command of the entry.
func applyCommand(ctx *apply.Context, command proto.Message) (r messages.Result, err error) {
	ctx.Published = apply.Published{}
	switch m := command.(type) {
	case *messages.Deliver:
		return deliver(ctx, m)
	case *messages.EnqueueLane:
		return enqueueLane(ctx, m)
	}
	return applyOne(ctx, command)
}

// applyOne applies a command that contains no other commands.
func applyOne(ctx *apply.Context, command proto.Message) (r messages.Result, err error) {
	if e, ok := command.(*messages.Enqueue); !ok || !ctx.Coalesced.Fits(e, ctx.Now) {
		ctx.FlushCoalesced()
	}
	ctx.Begin()
	reply, refusal, err := handle(ctx, command)
	switch {
	case err != nil:
		return r, err
	case refusal != nil:
		return messages.Refused(refusal), nil
	}
	finish(ctx)
	return messages.Result{Reply: reply, Effects: ctx.Effects}, nil
}

var errNotOurs = errors.New("not a partition command")

// handlers has the function for each command of a partition.
var handlers = func() map[messages.CommandType]apply.Command {
	all := map[messages.CommandType]apply.Command{}
	for _, c := range slices.Concat(own, calls.Commands, actorindex.Commands, actorimport.Commands, gates.Commands, queues.Commands, schedules.Commands, workflows.Commands,
		durable.Commands, erasure.Commands, letters.Commands, limits.Commands, moves.Commands, requests.Commands, reruns.Commands, sinks.Commands, slots.Commands, sources.Commands, storedcode.Commands, values.Commands, visits.Commands) {
		all[c.Type] = c
	}
	return all
}()

// own are the commands that concern several subjects.
var own = []apply.Command{
	apply.On(cancel), apply.On(steer), apply.On(retryNow), apply.Always(tick), apply.Always(retention.ClockGap), apply.Always(throttled), apply.Always(delivered),
	apply.On(configureProcessor), apply.On(configureSocket), apply.Always(removeSocket), apply.Always(removeProcessor),
	apply.Always(changePlaces), apply.Always(calls.ReceiveGrants), apply.On(retainCode), apply.Always(setDiskHold),
}

// handle does what a command says. It must not have written anything when it
// refuses.
func handle(ctx *apply.Context, command proto.Message) (reply *messages.Reply, refusal *messages.Error, err error) {
	if c, ok := command.(*messages.SetFeatureLevel); ok {
		reply, err = setFeatureLevel(ctx, c)
		return reply, nil, err
	}
	kind, _ := messages.TypeOf(command)
	handler, known := handlers[kind]
	if !known {
		return nil, nil, fmt.Errorf("%T: %w", command, errNotOurs)
	}
	reply, refusal = handler.Do(ctx, command)
	return reply, refusal, nil
}
