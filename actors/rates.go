package actors

import (
	"time"

	"github.com/elasticcode/flow/messages"
)

// rateSeconds is how many whole seconds a rate is the mean of.
const rateSeconds = 10

// rates counts the calls that ended, by socket, in a ring of seconds: those of a rate, and the one under way.
type rates [rateSeconds + 1]struct {
	second  int64          // since 1970
	sockets map[string]int // by id
}

// count notes a call that ended at a time, in microseconds since 1970.
func (r *rates) count(socket string, at int64) {
	second := max(at, 0) / time.Second.Microseconds()
	slot := &r[second%int64(len(r))]
	if slot.sockets == nil || slot.second != second {
		slot.second, slot.sockets = second, map[string]int{}
	}
	slot.sockets[socket]++
}

func (r *rates) tell(now int64) *messages.Rates {
	told := &messages.Rates{Sockets: map[string]float64{}}
	for _, slot := range r {
		if age := now/time.Second.Microseconds() - slot.second; age >= 1 && age <= rateSeconds {
			for socket, ended := range slot.sockets {
				told.Sockets[socket] += float64(ended)
			}
		}
	}
	for socket := range told.Sockets {
		told.Sockets[socket] /= rateSeconds
	}
	return told
}
