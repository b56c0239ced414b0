package scenario

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

// stream is the ordered messages from one group to another.
type stream struct{ from, to *group }

var deliveryCommands = []command{
	{Usage: "delay FROM TO", Help: "Keeps the messages from one group to another in the sender's outbox.", Run: func(w *world, l *script.Line) {
		w.delayed[w.stream(l)] = true
	}},
	{Usage: "deliver FROM TO [count=N] [unacknowledged]", Run: deliverDelayed,
		Help: "Ends a delay, or delivers only N messages. If they are unacknowledged, the delay continues and they arrive again."},
}

func (w *world) stream(l *script.Line) stream {
	return stream{w.group(l.Words[0]), w.group(l.Words[1])}
}

func (s stream) pending() []outbox.Message {
	return slices.Collect(outbox.PendingTo(s.from.state, s.to.id))
}

func deliverDelayed(w *world, l *script.Line) {
	s := w.stream(l)
	pending := s.pending()
	count := l.Int("count", len(pending))
	switch {
	case !w.delayed[s]:
		l.Fatalf("the messages from %s to %s are not delayed", s.from, s.to)
	case count < 0 || count > len(pending):
		l.Fatalf("cannot deliver %d messages: the outbox has %d", count, len(pending))
	case l.Has("unacknowledged"):
		w.send(s, pending[:count])
	case l.Has("count"):
		w.send(s, pending[:count])
		w.acknowledge(s, pending[:count])
	default:
		delete(w.delayed, s)
	}
}

// deliverAll delivers the messages that are not delayed, and reports whether there were any.
func (w *world) deliverAll() (delivered bool) {
	for _, from := range w.groups {
		for _, to := range w.groups {
			s := stream{from, to}
			if pending := s.pending(); len(pending) > 0 && !w.delayed[s] && s != w.slowStream() && !w.isStopped(from) && !w.isStopped(to) {
				w.send(s, pending)
				w.acknowledge(s, pending)
				delivered = true
			}
		}
	}
	return delivered
}

func (w *world) send(s stream, batch []outbox.Message) {
	for _, m := range batch {
		d, _ := outbox.Pack(s.from.id, []outbox.Message{m})
		if refusal := w.apply(s.to, d).GetError(); refusal != nil {
			w.printf("%s refused %s from %s: %v", s.to, commandName(m.Command), s.from, refusal.Err())
		}
	}
}

func (w *world) acknowledge(s stream, batch []outbox.Message) {
	if len(batch) > 0 {
		w.must(s.from, &messages.Delivered{To: uint32(s.to.id), Seq: batch[len(batch)-1].Seq})
	}
}

func commandName(c messages.Command) string {
	m, err := c.Decode()
	script.Check(err)
	return string(proto.MessageName(m).Name())
}

// outboxFacts describes the delayed messages.
func outboxFacts(w *world) (facts []fact) {
	for _, from := range w.groups {
		for _, to := range w.groups {
			var names []string
			for _, m := range (stream{from, to}).pending() {
				names = append(names, commandName(m.Command))
			}
			if len(names) > 0 {
				facts = append(facts, fact{subject: fmt.Sprintf("outbox %s to %s", from, to), text: strings.Join(names, ", "), gone: "empty"})
			}
		}
	}
	return facts
}
