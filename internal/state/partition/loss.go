package partition

import (
	"fmt"
	"iter"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/moves"
	"github.com/elasticcode/flow/internal/state/partition/reruns"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/wait"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/messages"
)

// The functions in this file are for a recovery that replaces a partition with an empty one. They
// are not commands. They change a state before any replica starts from it.

// Loss describes a partition whose data is gone.
type Loss struct {
	Partition messages.GroupID
	Sockets   []string // the IDs of the sockets that have their home in it
}

// Waiter is a workflow or durable call that waited for a call in a lost partition.
type Waiter struct {
	ID   messages.CallID
	Name string
}

// Affected lists what WriteOff changed.
type Affected struct {
	Waiters   []Waiter
	Cancelled int // steps whose workflow was in the lost partition

	Coming []*messages.MoveActors // for AwaitActors in the empty partition
}

// WriteOff ends everything that ties this partition to the data of a lost one:
//
//   - Steps and children that were sent to the lost partition fail with the error type "lost". Those
//     that are still in the outbox are left to run in the empty partition.
//   - Steps of the lost partition's workflows are cancelled.
//   - Backpressure from the lost partition's sockets ends.
//   - Timeouts no longer wait for the answers that it may have stored.
//   - It gets the stored answers of this partition's sockets again.
//   - Moves of actors continue with the empty partition.
//   - The slots that were lent to it or borrowed from it return to their owners.
//   - Its places in shared limits become free. If it counted them, it is notified of the calls that need one.
func (m *Machine) WriteOff(tx kv.Tx, index uint64, now int64, loss Loss) (a Affected, err error) {
	unsent, err := unsentCalls(tx, loss.Partition)
	if err != nil {
		return a, err
	}
	lost := func(id messages.CallID) bool { return id.Partition() == loss.Partition && !unsent[id] }
	var all []proto.Message
	for rec := range openCalls(tx) {
		if rec.Step != nil && rec.Step.Request == 0 && messages.CallIDFrom(rec.Flowparent).Partition() == loss.Partition {
			all = append(all, &messages.Cancel{Call: rec.Id, Force: true, Reason: fmt.Sprintf("the step's workflow was lost with partition %d", loss.Partition)})
			a.Cancelled++
			continue
		}
		if probe := durable.LostProbe(tx, rec, loss.Partition); probe != nil {
			all = append(all, probe)
		}
		if failures := lostChildren(tx, rec, lost); len(failures) > 0 {
			all = append(all, failures...)
			a.Waiters = append(a.Waiters, Waiter{rec.ID(), rec.Name})
		}
	}
	for _, s := range wait.AllSteps(tx) { // including those that were being stopped
		if lost(s.ID) {
			all = append(all, &messages.EndedStep{Step: &messages.Step{Workflow: s.Owner, Part: s.Part, Member: s.Member, Supervised: true},
				Call: s.ID.Bytes(), State: messages.CallState_CANCELLED, Error: &messages.Failure{Type: "lost"}})
		}
	}
	for _, k := range socket.All(tx) {
		for _, target := range k.Blocked {
			if slices.Contains(loss.Sockets, target) {
				all = append(all, &messages.Throttle{Target: target, Sources: []string{k.ID}})
			}
		}
	}
	commands := make([]messages.Command, len(all))
	for i, one := range all {
		if commands[i], err = messages.NewCommand(one); err != nil {
			return a, err
		}
	}
	// A command is rejected only if an earlier one has already ended its call.
	if _, err := m.ApplyEntry(tx, index, now, commands); err != nil {
		return a, err
	}
	ctx := newContext(tx, m.Group, now, &m.recent)
	ctx.Begin()
	a.Coming = moves.SettleMoves(ctx, loss.Partition)
	reruns.DropPieces(ctx, loss.Partition)
	journal.DropRemoteHeirs(tx, loss.Partition)
	durable.RepeatAnswers(ctx, loss.Partition)
	slots.WriteOffLoans(ctx, loss.Partition)
	limits.SendMail(ctx)
	if err := voidMessages(ctx.Tx, loss.Partition); err != nil {
		return a, err
	}
	limits.WriteOff(ctx, loss.Partition)
	ctx.Changed = true // it sets timers
	ctx.Save()
	return a, nil
}

// openCalls returns the calls that have not ended, except those of batches and rows that never
// started. These are never steps, workflows or durable calls that have children.
func openCalls(view kv.View) iter.Seq[*call.Record] {
	return func(yield func(*call.Record) bool) {
		for r := range call.Ascend(view, 1) {
			if r.Block != 0 {
				continue
			}
			if rec := call.At(view, call.Place{Seq: r.First}); stateindex.Of(rec.State) == stateindex.Open && !yield(rec) {
				return
			}
		}
	}
}

// lostChildren returns a failure for each lost step or child that a call waits for.
func lostChildren(view kv.View, parent *call.Record, lost func(messages.CallID) bool) (all []proto.Message) {
	fail := func(id messages.CallID, step *messages.Step) {
		if lost(id) {
			f := lostWith(id.Partition(), step.Path)
			all = append(all, &messages.EndedStep{Step: step, Call: id.Bytes(), Parent: parent.Id, State: messages.CallState_FAILED, Error: f})
		}
	}
	if leader := messages.CallIDFrom(parent.Leader); parent.Held == messages.Hold_HOLD_RELAYED && lost(leader) {
		return []proto.Message{&messages.EndedStep{Relay: parent.Id, Call: parent.Leader, State: messages.CallState_FAILED, Error: lostWith(leader.Partition(), "")}}
	}
	if parent.Socket == messages.WorkflowSocket {
		steps, _ := workflow.Check(view, parent.Seq) // only the running steps are needed here
		for _, s := range steps {
			if p := workflow.PartOf(view, parent.Seq, s.Part); p.Kind == messages.PartKind_PART_STEP {
				fail(messages.StepID(parent.ID(), s.Part, s.Member, messages.GroupID(p.Partition)),
					&messages.Step{Workflow: parent.Seq, Part: s.Part, Member: s.Member, Path: workflow.PathOf(view, parent.Seq, s)})
			}
		}
	} else if h, ok := journal.Load(view, parent.Seq); ok {
		for _, child := range h.Children(view, 0, math.MaxInt) {
			fail(child.ID, &messages.Step{Request: child.Request, Round: h.Number})
		}
	}
	return all
}

func lostWith(partition messages.GroupID, path string) *messages.Failure {
	return &messages.Failure{Type: "lost", Message: fmt.Sprintf("the call was lost with partition %d, and may or may not have run", partition), Path: path}
}

// unsentCalls returns the IDs of the steps and children that are still in the outbox to a partition.
func unsentCalls(view kv.View, to messages.GroupID) (map[messages.CallID]bool, error) {
	ids := map[messages.CallID]bool{}
	for pending := range outbox.PendingTo(view, to) {
		m, err := pending.Command.Decode()
		if err != nil {
			return nil, err
		}
		switch m := m.(type) {
		case *messages.BeginStep:
			ids[messages.CallIDFrom(m.Call.GetId())] = true
		case *messages.SendCall:
			ids[messages.CallIDFrom(m.Call.GetId())] = true
		}
	}
	return ids, nil
}

// voidMessages disables the messages in the outbox to a lost partition that would mislead the empty one. The
// result of a step names its workflow by a position, which another call will get. A copy of an answer would
// overtake the earlier answers, and arrive again after them. Loans and places have been written off.
func voidMessages(tx kv.Tx, to messages.GroupID) error {
	for _, pending := range slices.Collect(outbox.PendingTo(tx, to)) {
		m, err := pending.Command.Decode()
		if err != nil {
			return err
		}
		if ended, ok := m.(*messages.EndedStep); ok && ended.Step != nil {
			ended.Step.Workflow = 0
		} else if answer, ok := m.(*messages.CopyAnswer); ok {
			answer.Position = 0
		} else if loan, ok := m.(*messages.LendSlots); ok {
			loan.Processor = ""
		} else if changes, ok := m.(*messages.ChangePlaces); ok {
			changes.Processor = ""
		} else if grants, ok := m.(*messages.GrantPlaces); ok {
			grants.Processor = ""
		} else {
			continue
		}
		if pending.Command, err = messages.NewCommand(m); err != nil {
			return err
		}
		outbox.Replace(tx, pending)
	}
	return nil
}

// AwaitActors makes an emptied partition hold the calls of the actors that are on their way to it. coming is
// from the other partitions' WriteOff. The partition must already have its configuration.
func (m *Machine) AwaitActors(tx kv.Tx, now int64, coming []*messages.MoveActors) {
	ctx := newContext(tx, m.Group, now, &m.recent)
	ctx.Begin()
	for _, announcement := range coming {
		moves.ReceiveActors(ctx, announcement)
	}
	ctx.Changed = true
	ctx.Save()
}

// RejectOldKeys makes an emptied partition reject the UUIDv7 idempotency keys that were created
// before now, because it cannot tell whether their calls have run.
func (m *Machine) RejectOldKeys(tx kv.Tx, now int64) {
	ctx := newContext(tx, m.Group, now, &m.recent)
	ctx.Begin()
	ctx.Partition.Forgotten, ctx.Changed = now/1000, true
	ctx.Save()
	for _, k := range socket.All(tx) {
		if k.Config.Route != nil { // senders must look up old keys here, also if they have a new owner
			k.Config.LatestKey = now / 1000
			k.SaveConfig(tx)
		}
	}
}
