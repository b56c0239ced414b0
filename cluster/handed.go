package cluster

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/conc/batch"
	"github.com/elasticcode/flow/messages"
)

// callsHere answers calls that another node hands to this one together, as the
// leader of their partitions.
func (r *Router) callsHere(ctx context.Context, _ messages.NodeID, asked *peer.Asked) {
	bodies := asked.Bodies()
	var all []*handed // by partition, of which there are few
	places := make([]func(), len(bodies))
	for i, body := range bodies {
		q := new(messages.CallRequest)
		if err := messages.Decode(body, q); err != nil {
			asked.Answer(i, nil, unreadable(kindCall, err))
			continue
		}
		places[i] = handedTo(ctx, &all, q.GetEnqueue(), len(bodies)).add(i, q.GetEnqueue())
	}
	asked.OnGone(func(i int) {
		if places[i] != nil {
			places[i]()
		}
	})
	var others sync.WaitGroup
	panics := make(chan any, len(all))
	defer func() {
		others.Wait()
		if len(panics) > 0 {
			panic(<-panics) // here it fails what was asked, and not the node
		}
	}()
	for n, h := range all {
		if n == len(all)-1 {
			r.takeHanded(h, asked)
			break
		}
		others.Go(func() {
			defer func() {
				if p := recover(); p != nil {
					panics <- fmt.Sprintf("%v\n%s", p, debug.Stack())
				}
			}()
			r.takeHanded(h, asked)
		})
	}
}

// handed is calls of one partition that came together.
type handed struct {
	ctx     context.Context // ends with the last of them, if one was given up
	end     context.CancelFunc
	group   messages.GroupID
	calls   []*messages.Enqueue
	numbers []int    // of those, in what came together
	gone    chan int // buffered for all of them

	mu      sync.Mutex
	settled batch.Answers // by their number in calls: answered, or given up
	givenUp bool          // one of them
}

// handedTo finds where a call belongs, among calls that are at most so many.
func handedTo(ctx context.Context, all *[]*handed, m *messages.Enqueue, most int) *handed {
	group := messages.CallIDFrom(m.GetId()).Partition()
	for _, h := range *all {
		if h.group == group {
			return h
		}
	}
	h := &handed{group: group, gone: make(chan int, most)}
	h.ctx, h.end = context.WithCancel(ctx)
	*all = append(*all, h)
	return h
}

// add gives what to do when nobody waits for the call any more.
func (h *handed) add(number int, m *messages.Enqueue) (gone func()) {
	i := h.settled.Add()
	h.calls, h.numbers = append(h.calls, m), append(h.numbers, number)
	return func() {
		h.gone <- i
		h.settle(i, true)
	}
}

// settle notes that a call was answered, or that nobody waits for that. After the last
// nothing is waited for: on a disk that stands still the log takes no call, and as long
// as it does not, nobody looks who has gone. When none was given up, whoever waited
// knows that they all have their answers.
func (h *handed) settle(i int, givenUp bool) {
	h.mu.Lock()
	if h.settled.Give(i) {
		h.givenUp = h.givenUp || givenUp
	}
	end := h.settled.Left() == 0 && h.givenUp
	h.mu.Unlock()
	if end {
		h.end()
	}
}

func (r *Router) takeHanded(h *handed, asked *peer.Asked) {
	defer h.end()
	if _, err := r.led(h.group); err != nil {
		for _, i := range h.numbers {
			asked.Answer(i, nil, err)
		}
		return
	}
	r.config.Waiters.Calls(h.ctx, h.calls, h.gone, func(i int, answer *messages.CallResponse, err error) {
		asked.Answer(h.numbers[i], answer, err)
		h.settle(i, false)
	})
}
