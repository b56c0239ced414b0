package workflow

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/messages"
)

// A paused workflow begins nothing. Steps that were to begin are held back, and so are
// the members of lists; maps' members that are workflows of their own ask the one whose
// tree they read. What was held back begins when the workflow goes on.

// Pause holds the workflow back. What is under way runs on.
func (e *Engine) Pause() Out {
	if e.state.Paused == 0 && !plant.On(plant.PauseForgotten) {
		e.state.Paused = e.now
	}
	return e.save()
}

// Resume lets it go on.
func (e *Engine) Resume() Out {
	if e.state.Paused != 0 {
		e.state.Rested += e.now - e.state.Paused
		e.state.Paused = 0
		drop(e.tx, key(resting, e.place), key(resting, e.place+1), func(k, _ []byte) {
			e.out.Wake = append(e.out.Wake, placeIn(k[len(resting)+8:]))
		})
	}
	return e.save()
}

// sent is how the workflow stands that was sent: this one, or that of which it is a
// map's member.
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

// rested is for how long it was paused until now.
func (e *Engine) rested() int64 {
	s := e.sent()
	if s.Paused != 0 {
		return s.Rested + e.now - s.Paused
	}
	return s.Rested
}

// restsToo notes that the workflow has something to do when it goes on.
func (e *Engine) restsToo() { e.tx.Set(restingKey(e.state.Tree, e.place), nil) }

// hold keeps a step back, which counts as under way.
func (e *Engine) hold(s Step, input []byte) {
	e.values.Name(messages.References(input))
	e.keep(heldKey(e.place, s), input)
	e.keepSource(s)
	e.restsToo()
}

// drops says whether a step was held back, and forgets it.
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

// release begins steps that were held back, as many as the command may.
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

// Paused says whether the workflow at a place is held back.
func Paused(view kv.View, place uint64) bool {
	s := Load(view, place)
	if s.Tree != place {
		s = Load(view, s.Tree)
	}
	return s.Paused != 0
}
