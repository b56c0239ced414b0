package workflow

import (
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// Alarm is a request to set or clear the timer of a part.
type Alarm struct {
	Part uint32
	At   int64 // microseconds
	Off  bool
}

func (e *Engine) alarm(n uint32) *messages.Alarm {
	value, ok := e.tx.Get(alarmKey(e.place, n))
	if !ok {
		return nil
	}
	a := new(messages.Alarm)
	decode(value, a)
	return a
}

func (e *Engine) setAlarm(n uint32, at int64) {
	e.keepAlarm(n, &messages.Alarm{At: at, Rested: e.pausedFor()})
}

func (e *Engine) keepAlarm(n uint32, a *messages.Alarm) {
	e.keep(alarmKey(e.place, n), encode(a))
	e.out.Alarms = append(e.out.Alarms, Alarm{Part: n, At: a.At})
}

func (e *Engine) dropAlarm(n uint32) {
	if a := e.alarm(n); a != nil {
		e.tx.Delete(alarmKey(e.place, n))
		e.out.Alarms = append(e.out.Alarms, Alarm{n, a.At, true})
	}
}

// Ring handles a part's timer, which may be stale.
func (e *Engine) Ring(part uint32) Out {
	e.ring(part)
	e.advance()
	return e.save()
}

func (e *Engine) ring(n uint32) {
	a := e.alarm(n)
	if a == nil || a.At > e.now || e.state.Over { // the alarm was cleared or reset
		return
	}
	if n != inherited && e.part(n).Kind == messages.PartKind_PART_SLEEP {
		e.tx.Delete(alarmKey(e.place, n))
		if s := (Step{Part: n}); e.take(s) {
			e.state.Ended++
			e.takeSource(s)
			e.waited(s, cell{kind: finishedCell, value: orNull(nil)})
		}
		return
	}
	switch late := e.pausedFor() - a.Rested; {
	case e.paused():
		e.markPendingOnResume() // checked again on resume
	case late > 0:
		e.keepAlarm(n, &messages.Alarm{At: a.At + late, Rested: e.pausedFor(), Limit: a.Limit})
	case n == inherited:
		e.end(nil, timedOut(e.Level, a.Limit))
	default:
		e.halt(n)
		e.Source = nil
		e.fails(Step{Part: n}, e.overdue(n))
	}
}

func timedOut(level uint32, milliseconds int64) *messages.Failure {
	return &messages.Failure{Type: "timeout", Message: storedtext.Timeout.At(level, tree.TimeText(time.Duration(milliseconds)*time.Millisecond))}
}

// overdue returns the failure for an expired timeout. The timeout applies to the part that follows
// it.
func (e *Engine) overdue(limit uint32) *messages.Failure {
	milliseconds := e.part(limit).Time
	f := timedOut(e.Level, milliseconds)
	if p := e.part(limit + 1); p.Kind == messages.PartKind_PART_EVENT && e.Level >= messages.LevelUnanswered {
		f.Message = storedtext.EventTimeout.At(e.Level, p.Event, tree.TimeText(time.Duration(milliseconds)*time.Millisecond))
	}
	return f
}

// halt stops everything that is running in an open part.
func (e *Engine) halt(n uint32) {
	end := e.part(n).End
	within := func(part uint32) bool { return n <= part && part < end }
	if list, i, in := e.around(Step{Part: n}); !in {
		if s := e.state.Step; s != 0 && within(s-1) {
			e.stops(Step{Part: s - 1})
			e.state.Step = 0
		}
	} else if value, ok := e.tx.Get(memberKey(e.place, list, i)); ok {
		if c := readCell(value); c.kind == runs && within(c.part) {
			e.stops(e.step(list, i, c))
			e.setCell(list, i, cell{kind: holds})
		}
	}
	e.clear(n, end)
}

// Alarms returns the deadlines of a workflow's parts.
func Alarms(view kv.View, place uint64) (set []Alarm) {
	for k, value := range all(view, alarms, place) {
		a := new(messages.Alarm)
		decode(value, a)
		set = append(set, Alarm{Part: numberIn(k, alarms), At: a.At})
	}
	return set
}
