package apitest

import (
	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/messages"
)

// Remember gives what takes the state of all groups back to what it is now, which is quicker than another network. Both
// wait for the calls that run. Indexes and time go on.
func (w *world) Remember() (rewind func()) {
	w.Workers.Wait()
	w.Mu.Lock()
	defer w.Mu.Unlock()
	states := map[messages.GroupID]*kv.Map{}
	for id, g := range w.Groups {
		states[id] = copyOf(g.state)
	}
	return func() {
		w.Workers.Wait()
		w.Mu.Lock()
		defer w.Mu.Unlock()
		for id, g := range w.Groups {
			g.state = copyOf(states[id])
			g.index++
		}
		close(w.changed)
		w.changed = make(chan struct{})
	}
}

func copyOf(state *kv.Map) *kv.Map {
	copied := kv.NewMap()
	for key, value := range state.Scan(nil, nil) {
		copied.Set(key, value)
	}
	return copied
}
