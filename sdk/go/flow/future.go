package flow

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

// A Future is the outcome of a call, a step, a timer or an event, for which a durable function can
// wait. It belongs to the function that created it. The zero Future is not usable.
type Future[T any] struct{ f *future }

// A Waitable is a [Future] of any type.
type Waitable interface{ future() *future }

func (f Future[T]) future() *future { return f.f }

// Wait waits until the future has completed, and returns its outcome. It can be called again. A failed
// call or step returns a [*RemoteError].
func (f Future[T]) Wait(d *Durable) (T, error) {
	if _, err := d.first(d.enter(), d.own(f), true); err != nil {
		var zero T
		return zero, err
	}
	return f.outcome()
}

func (f Future[T]) outcome() (out T, err error) {
	f.f.read = true
	if f.f.err != nil {
		return out, f.f.err
	}
	if answer, ok := f.f.answer.(*T); ok {
		return *answer, nil
	}
	err = decode(noBlobs{}, "the result", f.f.value, &out)
	return out, err
}

// Cancel cancels the future unless it has completed, and does not wait. A call or step completes when
// its code has stopped, and may still succeed.
func (f Future[T]) Cancel(d *Durable) {
	line := d.enter()
	d.cancel(d.own(f)[0], line)
}

type future struct {
	parent Parent
	line   string

	// A future has a request, is a wait for an event, or else is a timer.
	request *request
	step    func(*attempt) ([]byte, error)
	event   *eventWait

	done, read, cancelled bool
	at                    moment // when it has completed, or when a timer will
	value                 raw
	answer                any // a pointer to the decoded value of an event
	err                   error
}

func (f *future) isTimer() bool { return f.request == nil && f.event == nil }

// A moment orders the things that a wait can return: by Unix microseconds, rank and sequence.
type moment [3]int64

// The ranks.
const (
	rankOutcome = iota
	rankAnswer
	rankCancellation
	rankTimer
)

func (m moment) time() int64 { return m[0] }

func (m moment) before(other moment) bool { return slices.Compare(m[:], other[:]) < 0 }

// own returns the states of futures that must belong to d.
func (d *Durable) own(futures ...Waitable) []*future {
	states := make([]*future, len(futures))
	for i, w := range futures {
		if states[i] = w.future(); states[i] == nil || states[i].parent != Parent(d) {
			panic("flow: the Future is zero, or belongs to another call")
		}
	}
	return states
}

// After returns a future that completes when a duration has passed.
func (d *Durable) After(duration time.Duration) Future[None] {
	line := d.enter()
	return Future[None]{&future{parent: d, line: line, at: d.after(duration)}}
}

func (d *Durable) after(duration time.Duration) moment {
	d.timers++
	duration = max(duration, 0)
	return moment{d.turn.Time + duration.Microseconds() + int64(min(duration%time.Microsecond, 1)), rankTimer, d.timers}
}

// Sleep waits for a duration without occupying a worker. Its only error is [ErrCancelled].
func (d *Durable) Sleep(duration time.Duration) error {
	_, err := d.After(duration).Wait(d)
	return err
}

// First waits until one of the futures has completed, and returns the index of the earliest. The others
// continue, and an event among them consumes no answer. Its only error is [ErrCancelled], with the
// index -1. It panics without futures.
func (d *Durable) First(futures ...Waitable) (int, error) {
	if len(futures) == 0 {
		panic("flow: First needs at least one future")
	}
	return d.first(d.enter(), d.own(futures...), false)
}

// All waits until every future has completed, even if some fail, and joins their errors.
func (d *Durable) All(futures ...Waitable) error {
	line, all := d.enter(), d.own(futures...)
	if err := d.all(line, all); err != nil {
		return err
	}
	var errs []error
	for _, f := range all {
		f.read, errs = true, append(errs, f.err)
	}
	return errors.Join(errs...)
}

// Results is like [Durable.All] for futures of one type, and also returns their results in order. A
// future that has failed or is incomplete has the zero result.
func Results[T any](d *Durable, futures []Future[T]) ([]T, error) {
	line, all := d.enter(), make([]*future, len(futures))
	for i, f := range futures {
		all[i] = d.own(f)[0]
	}
	cancelled := d.all(line, all)
	results, errs := make([]T, len(futures)), make([]error, len(futures))
	for i, f := range futures {
		if f.f.done && (cancelled == nil || f.f.err == nil) {
			results[i], errs[i] = f.outcome()
		}
	}
	return results, cmp.Or(cancelled, errors.Join(errs...))
}

func (d *Durable) all(line string, futures []*future) error {
	for left := slices.Clone(futures); ; {
		if left = slices.DeleteFunc(left, func(f *future) bool { return f.done && !d.isCancelledBefore(f.at) }); len(left) == 0 {
			return nil
		}
		if _, err := d.first(line, left, false); err != nil {
			return err
		}
	}
}

func (d *Durable) isCancelledBefore(m moment) bool {
	return d.cancellation != nil && d.shields == 0 && d.cancellation.moment().before(m)
}

// first implements every wait. It returns what happened first, however late the function runs. Only
// Future.Wait may defer a cancellation, so a wait for several futures does not depend on their number.
func (d *Durable) first(line string, futures []*future, mayDefer bool) (int, error) {
	for listed := false; ; listed = true {
		best, at, unanswered := -1, moment{1<<63 - 1}, false
		mayBeStored := d.turn.UnreadAnswers // the node cannot know that for a new match
		for i, f := range futures {
			when, ready := f.at, f.done || f.isTimer() && f.at.time() <= d.turn.Time
			if !f.done && f.event != nil {
				listed = !d.skipMisfits(f.event) && listed
				when, ready = d.oldestAnswer(f.event)
				unanswered = unanswered || !ready
				mayBeStored = mayBeStored || !ready && f.event.Match != ""
			}
			if ready && when.before(at) {
				best, at = i, when
			}
		}
		cancels := d.isCancelledBefore(at)
		if cancels {
			at = d.cancellation.moment()
		}
		// The node delivers an answer only after a turn has listed its event.
		mayOvertake := unanswered && (mayBeStored && !listed || d.turn.NextAnswer != 0 && d.turn.NextAnswer <= at.time())
		switch ready := cancels || best >= 0; {
		case !ready || mayOvertake:
			d.block(line, futures, ready)
		case cancels:
			cancellation := *d.cancellation
			if err := d.interrupt(line, futures); !mayDefer || !d.deferCancellation(cancellation, futures[0]) {
				return -1, err
			}
			return 0, nil
		default:
			if f := futures[best]; !f.done && f.event != nil {
				d.consume(f)
			}
			futures[best].done = true
			return best, nil
		}
	}
}

// block ends the turn.
func (d *Durable) block(line string, futures []*future, postponed bool) {
	d.line, d.blocked, d.postponed = line, futures, postponed
	d.pause()
	d.blocked, d.postponed = nil, false
}

// interrupt delivers the call's cancellation to a wait, after the wait's children have ended.
func (d *Durable) interrupt(line string, futures []*future) error {
	err := &RemoteError{Type: ErrCancelled, Message: d.cancellation.Reason}
	d.cancellation, d.cancelled = nil, true
	for children := slices.Clone(futures); ; d.block(line, children, false) {
		if children = slices.DeleteFunc(children, func(f *future) bool { return f.done || f.request == nil }); len(children) == 0 {
			return err
		}
		for _, f := range children {
			d.cancel(f, line)
		}
	}
}

// deferCancellation moves the call's cancellation after the result of a wait's only child, and reports whether
// it did. It does so only once, or children that finish immediately could delay the cancellation forever.
func (d *Durable) deferCancellation(cancellation input, f *future) bool {
	if d.defers && !cancellation.isDeferred && f.request != nil && f.err == nil {
		cancellation.Time, cancellation.isDeferred = f.at.time(), true
		d.cancellation, d.cancelled = &cancellation, false
		return true
	}
	return false
}

func (d *Durable) cancel(f *future, line string) {
	switch {
	case f.done || f.cancelled || f.isTimer() && f.at.time() <= d.turn.Time:
	case f.request != nil:
		f.cancelled = true
		d.record(&request{Kind: "cancel", of: f.request}, line)
	default:
		f.done, f.at, f.err = true, d.after(0), ErrCancelled
	}
}
