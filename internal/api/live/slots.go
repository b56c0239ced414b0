package live

import (
	"context"
	"slices"
)

// slots limits the concurrent runs of one processor's views, so that writers keep half of its slots.
type slots struct {
	running int
	waiting []chan struct{} // oldest first
}

// takeSlot waits until a view may run on a processor with the given number of slots. It fails if ctx ends first.
func (h *Hub) takeSlot(ctx context.Context, processor string, total uint32) (release func(), ok bool) {
	limit, turn := max(int(total)/2, 1), make(chan struct{})
	var s *slots
	h.locked(func() {
		if s = h.slots[processor]; s == nil {
			s = new(slots)
			h.slots[processor] = s
		}
		s.waiting = append(s.waiting, turn)
		s.admit(limit)
	})
	release = func() {
		h.locked(func() {
			if at := slices.Index(s.waiting, turn); at >= 0 {
				s.waiting = slices.Delete(s.waiting, at, at+1)
			} else {
				s.running--
			}
			if s.admit(limit); s.running == 0 {
				delete(h.slots, processor)
			}
		})
	}
	select {
	case <-turn:
		return release, true
	case <-ctx.Done():
		release()
		return nil, false
	}
}

func (s *slots) admit(limit int) {
	for ; s.running < limit && len(s.waiting) > 0; s.running++ {
		close(s.waiting[0])
		s.waiting = s.waiting[1:]
	}
}
