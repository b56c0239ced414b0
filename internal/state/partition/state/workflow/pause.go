package workflow

import (
	"bytes"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// A paused workflow starts nothing. Steps and list members that would start are held until it
// resumes. Map members that are separate workflows check the state of the top-level workflow.

// Pause pauses the workflow. Running steps continue.
func (e *Engine) Pause() Out {
	if e.state.Paused == 0 && !plant.On(plant.PauseForgotten) {
		e.state.Paused = e.now
	}
	return e.SteerSteps()
}

// Resume resumes the workflow.
func (e *Engine) Resume() Out {
	if e.state.Paused != 0 {
		e.state.Rested += e.now - e.state.Paused
		e.state.Paused = 0
		drop(e.tx, key(resting, e.place), key(resting, e.place+1), func(k, _ []byte) {
			e.out.Wake = append(e.out.Wake, placeIn(k[len(resting)+8:]))
		})
	}
	return e.SteerSteps()
}

// SteerSteps starts to notify the running steps of a pause or a resume, because each can have a workflow of its own.
func (e *Engine) SteerSteps() Out {
	if e.Level < messages.Level080 || e.state.Over {
		return e.save()
	}
	if e.state.Step != 0 {
		e.steer(Step{Part: e.state.Step - 1})
	}
	if has(e.tx, members, e.place) {
		e.state.SteerFrom = key(members, e.place)
		e.steerMore()
	}
	return e.save()
}

// steerMore notifies as many members of lists as the budget allows.
func (e *Engine) steerMore() {
	from := e.state.SteerFrom
	if from == nil {
		return
	}
	e.state.SteerFrom = nil
	count, size := 0, 0
	for k, value := range e.tx.Scan(from, key(members, e.place+1)) {
		if *e.budget <= 0 || count == e.MaxDeletes || size > Work*stepBytes {
			e.state.SteerFrom = bytes.Clone(k)
			return
		}
		count, size = count+1, size+len(value)
		if c := readCell(value); c.kind == runs {
			e.steer(e.step(numberIn(k, members), memberIn(k), c))
			*e.budget--
		}
	}
}

func (e *Engine) steer(s Step) {
	if _, isHeld := e.tx.Get(heldKey(e.place, s)); !isHeld {
		e.out.Steer, e.out.Paused = append(e.out.Steer, s), e.paused()
	}
}

// sent returns the state of the top-level workflow: this one, or the one whose map it belongs to.
func (e *Engine) sent() *messages.WorkflowState {
	if e.state.Tree == e.place {
		return e.state
	}
	if e.whole == nil {
		e.whole = Load(e.tx, e.state.Tree)
	}
	return e.whole
}

func (e *Engine) paused() bool { return e.sent().Paused != 0 }

// pausedFor returns the total time that the workflow has been paused.
func (e *Engine) pausedFor() int64 {
	s := e.sent()
	if s.Paused != 0 {
		return s.Rested + e.now - s.Paused
	}
	return s.Rested
}

// markPendingOnResume records that the workflow has work to do when it resumes.
func (e *Engine) markPendingOnResume() { e.tx.Set(restingKey(e.state.Tree, e.place), nil) }

// hold holds a step until the workflow resumes. The step counts as running.
func (e *Engine) hold(s Step, input []byte) {
	e.values.Name(messages.References(input))
	e.keepDeferred(heldKey(e.place, s), input)
	e.keepSource(s)
	e.markPendingOnResume()
}

// unhold removes a held step and reports whether it was held.
func (e *Engine) unhold(s Step) (input []byte, held bool) {
	input, held = e.tx.Get(heldKey(e.place, s))
	if held {
		e.values.Unname(messages.References(input))
		e.tx.Delete(heldKey(e.place, s))
	}
	if len(input) == 0 {
		input = nil
	}
	return input, held
}

// release starts as many held steps as the budget allows.
func (e *Engine) release() {
	var some []Step
	for k := range all(e.tx, held, e.place) {
		if len(some) >= *e.budget {
			break
		}
		some = append(some, Step{numberIn(k, held), memberOf(k, held)})
	}
	for _, s := range some {
		input, _ := e.unhold(s)
		e.takeSource(s)
		e.begin(s, input)
	}
}

// Paused reports whether the workflow at a position is paused.
func Paused(view kv.View, place uint64) bool {
	s := Load(view, place)
	if s.Tree != place {
		s = Load(view, s.Tree)
	}
	return s.Paused != 0
}
