package workflow

import "github.com/elasticcode/flow/messages"

// A step records the call that produced its input. Within a command that call is Engine.Source. If
// the value waits for a later command (in a list, a sleep, an event or a pause), its source is
// stored with it.

func sourceKey(place uint64, s Step) []byte { return key(sources, place, s.Part, s.Member) }

func (e *Engine) keepSource(s Step) {
	if len(e.Source) > 0 {
		e.keep(sourceKey(e.place, s), e.Source)
	}
}

// keepEvaluationSource is keepSource for a hidden step. The key is deleted when the step ends or is
// stopped, so the workflow need not scan for it later.
func (e *Engine) keepEvaluationSource(s Step) {
	if e.Level < messages.LevelPointReads {
		e.keepSource(s)
	} else if len(e.Source) > 0 {
		e.tx.Set(sourceKey(e.place, s), e.Source)
	}
}

// dropEvaluationSource deletes the source of a step that is stopped, if the step is hidden.
func (e *Engine) dropEvaluationSource(s Step) {
	if e.Level >= messages.LevelPointReads && e.hidden(s.Part) {
		e.tx.Delete(sourceKey(e.place, s))
	}
}

// recallSource restores the source that was stored for a part.
func (e *Engine) recallSource(s Step) {
	source, _ := e.tx.Get(sourceKey(e.place, s))
	e.Source = append([]byte(nil), source...)
}

// takeSource is recallSource for a part that needs its source only once.
func (e *Engine) takeSource(s Step) {
	if e.recallSource(s); e.Source != nil {
		e.tx.Delete(sourceKey(e.place, s))
	}
}
