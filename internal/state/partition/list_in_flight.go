package partition

import (
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/queues"
	"github.com/elasticcode/flow/messages"
)

// countInFlight counts a run's messages in the outbox. Their senders have ended, and the calls that they
// will create are not listed yet. The rest of a long outbox counts as one message, so that a client
// waiting for the run polls again.
func (l *listing) countInFlight() (n int) {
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

// runOf returns the run to which a message between partitions adds calls. It returns zero if there
// is none, or if a workflow keeps the run open anyway.
func runOf(c messages.Command) messages.CallID {
	if c.Type != messages.CommandArrive && c.Type != messages.CommandFanOut && c.Type != messages.CommandSendCall && c.Type != messages.CommandPublish {
		return messages.CallID{}
	}
	inner, err := c.Decode()
	if err != nil {
		return messages.CallID{}
	}
	if s, ok := inner.(*messages.SendCall); ok {
		return messages.CallIDFrom(s.GetCall().GetTracking())
	}
	if f, ok := inner.(*messages.FanOut); ok {
		return messages.CallIDFrom(queues.RunOf(f.GetPublish()))
	}
	if p, ok := inner.(*messages.Publish); ok {
		return messages.CallIDFrom(queues.RunOf(p))
	}
	return messages.CallIDFrom(inner.(*messages.Arrive).GetTracking())
}
