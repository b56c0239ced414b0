package archive

import (
	"fmt"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
)

// Group is a group's state together with the log entries that follow it.
type Group interface {
	View(read func(kv.View) error) error
	// Next applies the next entry and reports whether there was one.
	Next() (bool, error)
}

// Misfit is a message stream on which the states of two groups disagree.
type Misfit struct {
	From, To messages.GroupID
	// Unsent is how many messages the receiver has applied that the sender has no record of. The
	// sender would reuse their numbers, and the receiver would drop the new messages as duplicates.
	Unsent uint64
	// Lost is how many messages the sender has dropped that the receiver has not applied.
	Lost uint64
}

func (m Misfit) String() string {
	if m.Unsent > 0 {
		return fmt.Sprintf("%s has applied %d messages that %s has no record of sending", m.To.Name(), m.Unsent, m.From.Name())
	}
	return fmt.Sprintf("%s lacks %d messages that %s has sent and deleted", m.To.Name(), m.Lost, m.From.Name())
}

// Fit applies log entries to the groups, which are numbered from 0, until their states are
// consistent. It returns the streams that still disagree when the logs are exhausted.
//
// The states were read at different times. One group may have applied a message that an older state
// has not sent yet, or lack a message that a newer state has already dropped. Whatever a state
// knows about another group happened there earlier, so it is in that group's log if the log extends
// past the last state. No group advances further than necessary.
func Fit(groups []Group) ([]Misfit, error) {
	f := fitting{groups: groups, streams: make([]streams, len(groups)), ended: make([]bool, len(groups))}
	for i := range groups {
		if err := f.read(i); err != nil {
			return nil, err
		}
	}
	for !plant.On(plant.StatesAsRead) {
		moved := false
		var left []Misfit
		for from := range groups {
			for to := range groups {
				m := f.misfit(from, to)
				behind := from
				if m.Lost > 0 {
					behind = to
				}
				switch {
				case m.Unsent == 0 && m.Lost == 0:
					continue
				case f.ended[behind]:
					left = append(left, m)
					continue
				}
				if err := f.next(behind); err != nil {
					return nil, err
				}
				moved = true
			}
		}
		if !moved {
			return left, nil
		}
	}
	return nil, nil
}

type fitting struct {
	groups  []Group
	streams []streams
	ended   []bool // no entry is left
}

// streams holds a group's message counters for each other group.
type streams struct{ sent, dropped, applied []uint64 }

func (f *fitting) misfit(from, to int) Misfit {
	m := Misfit{From: messages.GroupID(from), To: messages.GroupID(to)}
	applied := f.streams[to].applied[from]
	if sent := f.streams[from].sent[to]; applied > sent {
		m.Unsent = applied - sent
	} else if dropped := f.streams[from].dropped[to]; dropped > applied {
		m.Lost = dropped - applied
	}
	return m
}

func (f *fitting) next(i int) error {
	more, err := f.groups[i].Next()
	if err != nil || !more {
		f.ended[i] = true
		return err
	}
	return f.read(i)
}

func (f *fitting) read(i int) error {
	n := len(f.groups)
	s := streams{make([]uint64, n), make([]uint64, n), make([]uint64, n)}
	err := f.groups[i].View(func(view kv.View) error {
		for other := range n {
			id := messages.GroupID(other)
			s.sent[other], s.dropped[other], s.applied[other] = outbox.Last(view, id), outbox.AcknowledgedTo(view, id), outbox.AppliedFrom(view, id)
		}
		return nil
	})
	f.streams[i] = s
	return err
}
