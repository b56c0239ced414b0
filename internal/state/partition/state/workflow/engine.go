// Package workflow is the workflow engine: when a step ends, it decides which steps start. It
// stores each workflow's tree and open parts, and returns the actions to take as data. It neither
// creates nor reads calls.
//
// Parts are numbered from the root in preorder, so the contents of a part form a range of numbers.
// Exactly one call or list is running outside all lists, and one in each open member of a list.
package workflow

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Limits. A part that exceeds one fails.
const (
	MaxMembers = 100_000           // per list
	MaxList    = messages.MaxValue // bytes of a list that is split or joined
	MaxCopy    = 16 << 20          // bytes that one command copies: a list element, or a value that is combined with another

	window = 256     // default number of concurrent members of a list
	shared = 1 << 10 // size from which a value shared by several members is stored once
)

// Work is how many steps one command starts or stops. An immediate timer continues with the rest.
const Work = 256

// stepBytes is how many bytes of a large list count as one step, so that a command reads or writes
// 4 MiB.
const stepBytes = 16 << 10

// Values stores values that are too large for a command. Such a value is replaced by a reference,
// which is counted while the workflow stores it.
type Values interface {
	Text(value []byte) []byte
	Keep(text []byte, most int) []byte // returns a reference if text is longer than most
	Name(refs []messages.Reference)
	Unname(refs []messages.Reference)

	Chunk(r messages.Reference, index uint32) []byte // returns one chunk of a value
	// Fresh returns a reference that is unique across partitions, for the list at a position.
	Fresh(place uint64, part uint32, size uint64) messages.Reference
	// Put appends the next chunk of a value. It returns false if the earlier chunks were dropped.
	Put(r messages.Reference, index uint32, text []byte) bool
}

// Out holds the actions that a command must take for a workflow.
type Out struct {
	Begin []Begin
	Stop  []Step
	Force bool // the steps in Stop are cancelled with force
	End   *End
	More  bool // Continue must be called

	Alarms []Alarm
	Wake   []uint64 // positions of resumed workflows that need Continue

	Waits []NewWait

	Steer  []Step // running steps that must learn whether the workflow is paused
	Paused bool   // with Steer
}

// NewWait is a part that has started to wait for an event.
type NewWait struct {
	Tree  uint64 // position of the top-level workflow
	Part  uint32
	Event string
}

// Begin is a step to start. If its part is not a step, it is the body of a map and runs as a
// separate workflow that shares the tree.
type Begin struct {
	Step
	Part  *messages.Part
	Path  string
	Input []byte // JSON text or reference; nil if there is no input

	Variables []*messages.NamedValue // of an evaluation: its named arguments

	Takes *messages.Rerun // what it can reuse from an ended workflow, or nil
	Ran   bool            // the call that it takes from must exist, because it had an effect

	Pinned uint64 // model log index that selects the code version; 0 if not pinned
	Source []byte // ID of the call that produced the input, or nil

	First bool // no earlier part of the workflow has ended
	Last  bool // its outcome is the workflow's outcome
}

// Step identifies a call of a workflow. Each is created once.
type Step struct{ Part, Member uint32 }

// End is the outcome of a workflow.
type End struct {
	Result    []byte            // JSON text or reference
	Failure   *messages.Failure // nil on success
	Carryover *Carryover        // set instead of both if the next round of a loop replaces the workflow
}

// Engine is one workflow while a command is applied to it.
type Engine struct {
	tx     kv.Tx
	values Values
	place  uint64 // position of the workflow's own call
	now    int64  // microseconds
	state  *messages.WorkflowState
	whole  *messages.WorkflowState // state of the top-level workflow if this is a map member; loaded lazily
	budget *int                    // steps that the command can still start, shared by all its workflows
	Level  uint32                  // feature level of the partition
	Source []byte                  // ID of the call whose result is being forwarded, or nil
	Call   Outcome                 // of the step that Ended is called for
	Cache  *PageCache              // may be nil

	MaxStops   int // steps that the command can stop
	MaxDeletes int // list members that it can delete

	pages  map[uint32][]*messages.Part
	copies map[uint32]*messages.Part // see partToBegin
	fills  []uint32                  // stack of lists that may have capacity for more members
	next   []move
	out    Out
}

// move is a part that is about to start or has ended. Only one is pending at a time.
type move struct {
	step    Step
	value   []byte
	failure *messages.Failure
	begins  bool
}

// Open loads the workflow whose call is at a position. budget is the number of steps that can
// start, at most Work.
func Open(tx kv.Tx, values Values, place uint64, now int64, budget *int) *Engine {
	return &Engine{tx: tx, values: values, place: place, now: now, state: Load(tx, place), budget: budget,
		MaxStops: Work, MaxDeletes: clearAtOnce, pages: map[uint32][]*messages.Part{}}
}

// Start starts a workflow. A nil input means no input.
func (e *Engine) Start(input []byte) Out {
	e.state.Tallies = e.Level >= messages.LevelTallies
	e.pin()
	e.inheritEffects()
	return e.run(move{step: Step{Part: e.state.Root}, value: input, begins: true})
}

// Ended handles the end of a step. A step that was stopped or has already ended starts nothing.
func (e *Engine) Ended(step Step, result []byte, failure *messages.Failure) Out {
	if failure == nil {
		e.recordEffect(step)
	}
	if !e.take(step) {
		return Out{}
	}
	if e.hidden(step.Part) {
		e.takeSource(step)
	} else {
		e.state.Ended++
	}
	if failure == nil {
		e.Call.State = messages.CallState_FINISHED
	}
	e.tally(step, e.Call)
	return e.run(move{step: step, value: result, failure: failure})
}

// Stop ends a cancelled workflow.
func (e *Engine) Stop() Out {
	e.over()
	return e.save()
}

// Force is like Stop for a workflow that was cancelled with force.
func (e *Engine) Force() Out {
	e.state.Forced = true
	return e.Stop()
}

// Continue resumes the work of a command that spent its budget.
func (e *Engine) Continue() Out {
	e.clearMore()
	e.steerMore()
	if !e.state.Over && e.paused() { // paused again before it could continue
		e.markPendingOnResume()
		return e.save()
	}
	for _, n := range e.due() {
		e.ring(n)
		e.advance()
	}
	if !e.state.Over {
		e.release()
	}
	for !e.state.Over && *e.budget > 0 {
		n, ok := e.nextWaitingList()
		if !ok {
			break
		}
		e.fills = append(e.fills, n)
		e.advance()
	}
	return e.save()
}

func (e *Engine) run(m move) Out {
	e.next = append(e.next, m)
	e.advance()
	return e.save()
}

func (e *Engine) save() Out {
	e.out.More, e.out.Force = e.out.More || e.state.SteerFrom != nil || e.waits(), e.state.Forced
	put(e.tx, stateKey(e.place), e.state)
	return e.out
}

// end ends the workflow and clears its open parts.
func (e *Engine) end(result []byte, failure *messages.Failure) {
	e.out.End = &End{Result: result, Failure: failure}
	e.over()
}

func (e *Engine) over() {
	if e.state.Over {
		codec.Fail("workflow %d ended twice", e.place)
	}
	e.state.Over, e.state.SteerFrom, e.next, e.fills = true, nil, nil, nil
	e.unpin()
	if e.state.Step != 0 {
		e.stops(Step{Part: e.state.Step - 1})
		e.state.Step = 0
	}
	e.clear(0, last)
}
