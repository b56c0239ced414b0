package partition

import (
	"github.com/elasticcode/flow/internal/outbox"
	"github.com/elasticcode/flow/messages"
)

// underWay counts the messages of a run that leave this partition: the calls that sent them
// have ended, and those that they will be are in no list yet. Of a long outbox the rest counts
// as one: whoever waits for the run looks again.
func (l *listing) underWay() (n int) {
	if l.run.IsZero() || !l.states.has(messages.CallState_RECEIVED) || l.sight != nil {
		return 0
	}
	examined := 0
	for m := range outbox.Pending(l.view) {
		if examined++; examined > maxExamined {
			return n + 1
		}
		if runOf(m.Command) == l.run {
			n++
		}
	}
	return n
}

// runOf is the run to which a message between partitions adds calls; zero: to none, or to one
// that a workflow holds open meanwhile.
func runOf(c messages.Command) messages.CallID {
	if c.Type != messages.CommandArrive && c.Type != messages.CommandFanOut {
		return messages.CallID{}
	}
	inner, err := c.Decode()
	if err != nil {
		return messages.CallID{}
	}
	if f, ok := inner.(*messages.FanOut); ok {
		return messages.CallIDFrom(f.GetPublish().GetId())
	}
	return messages.CallIDFrom(inner.(*messages.Arrive).GetTracking())
}
