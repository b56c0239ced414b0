package apitest

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Remember returns a function that restores all groups to their current state, which is faster than
// creating a new network. Both wait for running calls. Indexes and time keep advancing.
func (w *world) Remember() (rewind func()) {
	w.Workers.Wait()
	w.Mu.Lock()
	defer w.Mu.Unlock()
	states := map[messages.GroupID]*kv.Map{}
	for id, g := range w.Groups {
		states[id] = g.state.Clone()
	}
	return func() {
		w.Workers.Wait()
		w.Mu.Lock()
		defer w.Mu.Unlock()
		for id, g := range w.Groups {
			g.state = states[id].Clone()
			g.index++
		}
		close(w.changed)
		w.changed = make(chan struct{})
	}
}
