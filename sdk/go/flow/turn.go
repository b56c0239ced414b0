package flow

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// Stored journals depend on the rules in this file and in future.go, so a change needs a new version.
const replayVersion = 3

// runtimeName is the release of Go, such as "go 1.24".
var runtimeName = "go " + strings.Join(strings.SplitN(strings.TrimPrefix(runtime.Version(), "go")+".", ".", 3)[:2], ".")

// runnerSuffix follows the runtime of a round that has started at feature level 16 or later.
const runnerSuffix = ", runner 2"

// A turn is a new or a recorded turn of the worker protocol.
type turn struct {
	Number, Tag, Attempt, Version int
	Rewinds                       int
	Time, Deadline                int64
	Seed, Runtime                 string
	CallID                        string `json:"call_id"`
	More, Upgrade, Matches        bool
	ShouldContinue                bool  `json:"should_continue"`
	UnreadAnswers                 bool  `json:"unread_answers"`
	NextAnswer                    int64 `json:"next_answer"`
	RecordsPatches                bool  `json:"records_patches"`
	AskAgain                      bool  `json:"ask_again"`
	ListsAwaited                  bool  `json:"lists_awaited"`
	Patches, Awaited              []string
	Accepted, Discarded           []int
	Inputs                        []input
	Requests                      []request
	History                       []turn
}

type input struct {
	Kind, State, Event, Ask, Reason string
	Match                           string
	Number, Request                 int
	Time, Order                     int64
	Value                           raw
	Error                           *failure
	QuestionHash                    string `json:"question_hash"`
	AskAgain                        bool   `json:"ask_again"`

	isDeferred bool // a cancellation that one wait has left to the next
}

func (in *input) moment() moment {
	switch in.Kind {
	case "event":
		return moment{in.Time, rankAnswer, in.Order}
	case "cancel":
		return moment{in.Time, rankCancellation}
	}
	return moment{in.Time, rankOutcome, int64(in.Number)}
}

// An ending is the outcome of a function that has returned or panicked.
type ending struct {
	response wire.Response
	changes  changes // of its actor
	escaped  int     // the request whose failure it has returned
	snoozed  bool
}

// newDurable returns a function that is ready for its first turn.
func newDurable(id string, f *function, a *attempt) (*Durable, error) {
	d := &Durable{id: id, seed: a.context.Turn.Seed, rewinds: a.context.Turn.Rewinds, version: max(a.context.Turn.Version, 1), function: f, strict: a.isStrict(),
		defers:   strings.HasSuffix(a.context.Turn.Runtime, runnerSuffix),
		ordinals: map[string]int{}, open: map[int]*future{}, answers: map[string][]input{}, tags: callTags{sent: a.context.sentTags}}
	if f.lifecycle != nil {
		if err := d.loadActivated(a); err != nil {
			return nil, err
		}
	}
	d.start(func() {
		d.instance.retain()
		defer d.instance.release(false) // the function's deferred calls can outlast an eviction
		r, state := a.runner, any(nil)
		in, err := f.input(noBlobs{}, a.call.Arguments)
		if err == nil && f.state != nil && d.actor == nil {
			d.actor, err = loadActor(noBlobs{}, r.app, f, &a.context)
		}
		if d.actor != nil {
			state = d.actor.state.value
		}
		a = nil // frees its history
		var out any
		if err == nil {
			out, err = f.run(d, state, in)
		}
		d.conclude(d.commit(out, err, r.hello.MaxResult))
	}, func(err error) { d.conclude(nil, err) })
	return d, nil
}

// commit encodes the result and the state of a function that has returned.
func (d *Durable) commit(out any, err error, limit int) ([]byte, error) {
	for _, f := range d.failed {
		if err == nil && f.request == nil && !f.read {
			err = f.err
		}
	}
	if err == nil && d.actor != nil {
		if d.actor.state.mustNotChange = d.continuation != nil; d.continuation != nil && d.instance != nil {
			d.actor.state.loaded = d.instance.current // the next round activates the state again
		}
		if err = d.actor.commit(d.blobs()); err == nil && d.continuation != nil && d.actor.hasChanged() {
			err = rejectf(ErrBadResult, "a method cannot continue as new after it has changed its actor; those changes are committed only with a result")
		}
	}
	if err != nil || d.continuation != nil {
		return nil, err
	}
	return encode(d.blobs(), "the result", out, limit)
}

// conclude records how the function has ended. The round ends after its steps have.
func (d *Durable) conclude(result []byte, err error) {
	end := &ending{response: responseOf(result, err), snoozed: err != nil && errors.As(err, new(snoozeError))}
	var remote *RemoteError
	switch {
	case d.cancelled && errors.Is(err, ErrCancelled):
		end.response = wire.Response{Outcome: wire.Cancelled}
	case errors.As(err, &remote):
		end.escaped = remote.request
	case err != nil:
	case d.continuation != nil:
		end.response.Outcome = wire.Suspended
	case d.actor != nil:
		end.changes = d.actor.changes
	}
	d.end = end
	for len(d.owed) > 0 {
		d.replyOnce(d.owed[0], nil, fmt.Errorf("%w: the function ended without a reply", ErrUnanswered))
	}
	if d.openSteps > 0 {
		sent := slices.SortedFunc(maps.Values(d.open), func(a, b *future) int { return a.request.Number - b.request.Number })
		for _, f := range append(sent, d.unsent...) {
			if f.step != nil {
				d.cancel(f, f.line)
			}
		}
	}
}

// advance delivers a turn's inputs, and runs the function until it waits for something else.
func (d *Durable) advance(t turn) error {
	if err := d.checkReplayedAnswers(&t); err != nil {
		return err
	}
	d.checks.begin(&t)
	for _, in := range t.Inputs {
		d.deliver(in)
	}
	t.Inputs, t.Requests, t.History = nil, nil, nil
	d.turn, d.items, d.itemBytes, d.replies, d.misfits, d.patches, d.tags.changes = t, nil, 0, nil, nil, nil, nil
	if d.end == nil && d.misused() == nil {
		d.resume()
	}
	if d.misused() == nil && d.checks.conflict != "" {
		return d.mismatch("", d.checks.conflict)
	}
	if d.misused() == nil && len(t.Accepted) > 0 {
		if err := d.checkAcceptedMatches(); err != nil {
			return err
		}
	}
	if d.misused() == nil && d.end != nil && d.end.snoozed {
		return stallf(errForbidden, "Snooze cannot be used in a durable function; sleep with d.Sleep, or snooze in a step")
	}
	return d.misused()
}

// misused returns a stall if another goroutine has used d, which may be nil.
func (d *Durable) misused() error {
	if d == nil || d.misuse.Load() == nil {
		return nil
	}
	return stallf(errForbidden, "%s: a step or another goroutine used the *flow.Durable; for concurrency, submit calls or steps, and wait with First or All", *d.misuse.Load())
}

func (d *Durable) deliver(in input) {
	switch f := d.open[in.Request]; {
	case in.Kind == "event":
		d.answers[in.topic()] = append(d.answers[in.topic()], in)
	case in.Kind == "cancel":
		d.cancellation = &in
	case f != nil:
		delete(d.open, in.Request)
		if f.step != nil {
			d.openSteps--
		}
		if f.done, f.at, f.value, f.step = true, in.moment(), in.Value, nil; in.State != "FINISHED" {
			err := in.Error.remote(in.State)
			if f.err, err.request = err, in.Request; in.State != "CANCELLED" {
				d.failed = append(d.failed, f)
			}
		}
	}
}

// markSent gives a request its number, and frees its values.
func (d *Durable) markSent(f *future, number int) {
	f.request.setNumber(number)
	f.request.Args, f.request.input, d.lastRequest = nil, nil, max(d.lastRequest, number)
	if kind := f.request.Kind; kind != "cancel" && kind != "answer" && kind != "answer_match" && kind != "publish" {
		d.open[number] = f
	}
}

// nextTimer returns the earliest time at which a timer ends the wait, or 0.
func (d *Durable) nextTimer() (at int64) {
	for _, f := range d.blocked {
		if f.isTimer() && !f.done && (at == 0 || f.at.time() < at) {
			at = f.at.time()
		}
	}
	return at
}

func (d *Durable) deadline() int64 {
	if d.postponed {
		return d.turn.Time
	}
	return d.nextTimer()
}

// respond returns the response for a new turn, and whether the round continues after it.
func (d *Durable) respond() (response wire.Response, continues bool) {
	t := turnChanges{Runtime: runtimeName, Version: d.version, Items: d.items, Replies: d.replies, Discarded: d.misfits, Accepted: d.checks.takeAccepted()}
	if d.defers {
		t.Runtime += runnerSuffix
	}
	d.describePatches(&t)
	requests, c := d.takeRequests(), changes{}
	t.More = len(d.unsent) > 0
	if continues = d.end == nil || d.openSteps > 0 || t.More; continues {
		response.Outcome = wire.Suspended
		d.describeWait(&t)
	} else {
		response, c = d.end.response, d.end.changes
		d.describeEnd(&t)
	}
	c.Requests = requests
	response.Changes = marshalTurn(&c, &t)
	return response, continues
}

// takeRequests returns the oldest unsent requests that fit in a turn.
func (d *Durable) takeRequests() (taken []*request) {
	size := 0
	for _, f := range d.unsent {
		if size += sizeOf(f.request.Args); len(taken) == maxRequests || len(taken) > 0 && size > maxStored {
			break
		}
		r := f.request
		if r.Args != nil { // markSent frees them
			copied := *r
			r = &copied
		}
		r.Awaited = slices.Contains(d.blocked, f)
		r.setNumber(d.lastRequest + 1)
		d.markSent(f, r.Number)
		taken = append(taken, r)
	}
	d.unsent = slices.Delete(d.unsent, 0, len(taken))
	return taken
}

func (d *Durable) describeWait(t *turnChanges) {
	t.Deadline, t.Line = d.deadline(), d.line
	for _, f := range d.blocked {
		switch {
		case f.done:
		case f.request != nil && f.request.Number > 0 && len(t.Waits) < maxWaits:
			t.Waits = append(t.Waits, f.request.Number)
		case f.event != nil && len(d.answers[f.event.topic()]) == 0 && len(t.Awaits) < maxAwaits:
			f.event.Until, f.event.Schema = d.nextTimer(), f.event.answerSchema()
			t.Awaits = append(t.Awaits, f.event.awaited)
		}
	}
}

func (d *Durable) describeEnd(t *turnChanges) {
	if t.Escaped = d.end.escaped; d.end.response.Outcome == wire.Suspended {
		t.ContinueAsNew = d.continuation
	}
	for _, f := range d.failed {
		if !f.read && f.request != nil {
			t.Orphans = append(t.Orphans, f.request.Number)
		}
	}
	for _, answers := range d.answers {
		for _, in := range answers {
			t.Unread = append(t.Unread, in.Number)
		}
	}
	if d.cancellation != nil {
		t.Unread = append(t.Unread, d.cancellation.Number)
	}
	slices.Sort(t.Orphans)
	slices.Sort(t.Unread)
}

// replay runs a recorded turn, and returns a stall unless the function decides as it did then.
func (d *Durable) replay(t turn, anyDeadline bool) error {
	d.ranBy = 0
	if err := d.advance(t); err != nil {
		return err
	}
	var missing *request
	for _, recorded := range t.Requests {
		if i := slices.IndexFunc(d.unsent, func(f *future) bool { return f.request.identity == recorded.identity }); i >= 0 {
			d.markSent(d.unsent[i], recorded.Number)
			copy(d.unsent[1:], d.unsent[:i])
			d.unsent = d.unsent[1:]
		} else {
			missing = cmp.Or(missing, &recorded)
		}
	}
	left := func(deadline int64) any {
		if deadline == 0 {
			return "unlimited"
		}
		return time.Duration(deadline-t.Time) * time.Microsecond
	}
	switch {
	case missing != nil || len(d.unsent) > 0 && !t.More:
		return d.otherRequests(missing)
	case d.end != nil && d.openSteps == 0 && !t.More:
		return d.mismatch("", "the function ended during the replay, but the original run was still waiting at this point")
	case d.deadline() != t.Deadline && t.Deadline >= 0 && !anyDeadline:
		return d.mismatch("", fmt.Sprintf("a sleep or timeout changed: the time left is %v, but was %v in the original run", left(d.deadline()), left(t.Deadline)))
	}
	return nil
}

// otherRequests explains a replay that has not made a recorded request, or has made an extra one.
func (d *Durable) otherRequests(missing *request) error {
	const hint = "; if the function waits in a loop over a map, sort the keys, and take times and random values from the *flow.Durable"
	if len(d.unsent) == 0 {
		return d.mismatch(missing.Line, missing.label()+" is recorded, but was not requested")
	}
	made := d.unsent[0].request
	if missing == nil {
		return d.mismatch(made.Line, made.label()+" was requested, but is not recorded")
	}
	for _, f := range d.unsent {
		if f.request.label() == missing.label() {
			return d.mismatch(f.line, missing.label()+" has other arguments than recorded"+hint)
		}
	}
	return d.mismatch(made.Line, fmt.Sprintf("%s was requested, but %s (%s) is recorded%s", made.label(), missing.label(), missing.Line, hint))
}

func (d *Durable) mismatch(line, reason string) error {
	if d.end != nil && d.end.response.Message != "" {
		reason += "; the function failed with: " + d.end.response.Message
	}
	return stallf(errMismatch, "turn %d, %s: %s", d.turn.Number, cmp.Or(line, d.line, d.function.name), reason)
}
