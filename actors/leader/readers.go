package leader

import (
	"sync"
	"sync/atomic"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

// readers has the requests that wait for a call's next items. Every replica wakes its own readers,
// whether or not it leads.
type readers struct {
	count  atomic.Int64 // lets most log entries skip the lock
	mu     sync.Mutex
	byCall map[messages.CallID]map[chan struct{}]bool
}

// WatchItems returns a channel that receives a value when this replica applies new items or the end of
// one of the calls. An ID can also be that of an actor, as in messages.Notified. The caller must call stop.
func (p *Partition) WatchItems(ids ...messages.CallID) (changed <-chan struct{}, stop func()) {
	r, signal := &p.readers, make(chan struct{}, 1)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byCall == nil {
		r.byCall = map[messages.CallID]map[chan struct{}]bool{}
	}
	for _, id := range ids {
		if r.byCall[id] == nil {
			r.byCall[id] = map[chan struct{}]bool{}
		}
		r.byCall[id][signal] = true
	}
	r.count.Add(1)
	return signal, func() { r.remove(signal, ids) }
}

func (r *readers) remove(signal chan struct{}, ids []messages.CallID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, id := range ids {
		if delete(r.byCall[id], signal); len(r.byCall[id]) == 0 {
			delete(r.byCall, id)
		}
	}
	r.count.Add(-1)
}

// applied wakes the readers of the calls that a log entry has changed.
func (r *readers) applied(results []messages.Result) {
	if r.count.Load() == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range results {
		for _, effect := range results[i].Effects {
			switch e := effect.(type) {
			case *messages.ItemsAdded:
				r.wake(e.Call)
			case *messages.Notified:
				r.wake(e.Actor)
			case *messages.Ended:
				r.wake(e.Call.Id)
			}
		}
	}
}

func (r *readers) wake(id []byte) {
	for signal := range r.byCall[messages.CallIDFrom(id)] {
		wake.Up(signal)
	}
}
