package partitiontest

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/invariants"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// aging lists the timers that delete data by its age, which a downtime must not increase.
var aging = []timer.Kind{timer.Sweep, timer.Forget, timer.Clear, timer.ActorExpiry, timer.DropUpload, timer.CompactMetrics}

var digits = regexp.MustCompile(`\d+`)

// withDowntime inserts a downtime where no work waits for a timer, so the outcome must be the same.
// Elsewhere timers fire early, and it only requires that no data is lost.
func (s *Scenario) withDowntime(random *rand.Rand) {
	steps := s.steps()
	if len(steps) == 0 {
		return
	}
	keepsData(s.fork(s.State, s.Now))
	first := len(steps)/2 + random.IntN(len(steps)-len(steps)/2)
	keepsData(s.fork(steps[first].After, steps[first].Now))
	if slices.ContainsFunc(steps, usesCalendar) {
		return
	}
	for !idle(steps[first]) { // the first step is idle
		first--
	}
	since := steps[first].Now
	r := s.fork(steps[first].Before, since)
	r.Suspend()
	fireTimers(r)
	leaders := leaderIDs{}
	tolerance := conditions.Tolerance(func(f conditions.Field, want, got any) bool {
		// The ID of a relayed call depends on when it was received.
		if f.Is("Call.leader") || f.Is("Call.waiting") && strings.HasPrefix(want.(string), "follows call ") {
			return true
		}
		if f.Is("note", "waiting", "message", "reason") { // these can contain dates
			return digits.ReplaceAllString(leaders.inText(want.(string)), "") == digits.ReplaceAllString(got.(string), "")
		}
		if f.Is("BlobPlacement.ticket") {
			return r.SameTime(f, int64(want.(uint64)), int64(got.(uint64)))
		}
		return f.Is("Call.started", "Event.time") && want.(int64) <= got.(int64) || // a start is computed from the end and the duration
			r.SameTime(f, want, got) || isEditTag(want) && isEditTag(got)
	})
	for _, step := range steps[first:] {
		r.MoveTo(step)
		commands := s.commandsFor(r, step)
		for _, m := range commands {
			if report, ok := m.(*messages.EndedStep); ok {
				leaders.redirect(report, step.Before, r.State)
			}
			conditions.Rewrite(m, func(f conditions.Field, value any) any {
				if f.Is("BlobPlacement.ticket") {
					return uint64(r.Delayed(int64(value.(uint64))))
				}
				if f.Is("Answer.since") && isOpenSince(r, value.(int64)) {
					return value // the wait began before the downtime, possibly in the same microsecond
				}
				if at, ok := value.(int64); ok && at >= since && at < 2*since {
					return r.Delayed(at)
				}
				return value
			})
		}
		results := r.Apply(commands...)
		if at, _ := partition.NextTimer(step.After); at > step.Now { // compacting metrics can need more ticks
			results[0].Effects = append(results[0].Effects, fireTimers(r)...)
		}
		tolerance.Results(step, results)
	}
	s.sameCalls(r, tolerance)
}

// leaderIDs maps the baseline's leaders of relayed calls to those of a replay. A call that is received after
// the downtime has another leader.
type leaderIDs map[messages.CallID]messages.CallID

// redirect makes the report of a relayed call's leader come from the leader that the call has in the replay.
func (l leaderIDs) redirect(report *messages.EndedStep, baseline, replay kv.View) {
	follower := messages.CallIDFrom(report.Relay)
	was, is := leaderOf(baseline, follower), leaderOf(replay, follower)
	if !was.IsZero() && !is.IsZero() && was == messages.CallIDFrom(report.Call) {
		l[was], report.Call = is, is.Bytes()
	}
}

// inText replaces the baseline's leaders in a text.
func (l leaderIDs) inText(text string) string {
	for was, is := range l {
		text = strings.ReplaceAll(text, was.String(), is.String())
	}
	return text
}

// leaderOf returns the leader of a stored call, or the zero ID.
func leaderOf(view kv.View, id messages.CallID) messages.CallID {
	place, ok := call.Find(view, id)
	if !ok {
		return messages.CallID{}
	}
	return messages.CallIDFrom(call.At(view, place).Leader)
}

// isOpenSince reports whether a call has waited for an answer since the given time.
func isOpenSince(r *conditions.Replica, since int64) bool {
	return slices.ContainsFunc(records(r.State), func(rec *call.Record) bool {
		c, _ := partition.GetCall(r.State, rec.ID(), true, r.Now)
		return slices.ContainsFunc(c.GetAwaits(), func(w *messages.Awaited) bool { return w.Since == since })
	})
}

// usesCalendar reports whether a step's outcome depends on the date, as the ID of a schedule's call does.
func usesCalendar(s conditions.Step) (found bool) {
	for _, m := range s.Commands() {
		conditions.Rewrite(m, func(f conditions.Field, value any) any {
			if id, ok := value.([]byte); ok && f.Is("id", "first") {
				_, timed := messages.CallIDFrom(id).Milliseconds()
				found = found || timed
			}
			found = found || f.Is("FireSchedule.socket", "ChangeSchedule.socket", "ClockGap.since", "ClockGap.ahead")
			return value
		})
	}
	return found
}

// idle reports whether only retention depends on the time that passes before a step.
func idle(s conditions.Step) bool {
	for w := range s.Before.Writes() {
		if conditions.HasPrefix(w.Key, "L/", "K/k/", "U/", "g/q/", "B/n") { // rates, waits at gates, and the tickets of blobs
			return false
		}
	}
	if slices.ContainsFunc(records(s.Before), func(rec *call.Record) bool { return rec.Expires != 0 || rec.TurnOffered }) {
		return false
	}
	return !slices.ContainsFunc(timer.All(s.Before), func(t timer.Timer) bool { return t.At <= s.Now || !slices.Contains(aging, t.Kind) })
}

// keepsData requires that a downtime deletes no call, result, remembered ID, dead letter, arrival,
// actor state, map entry, upload or blob.
func keepsData(r *conditions.Replica) {
	if tooLarge(r.State) {
		return
	}
	for range 10 { // retention pauses between its batches
		r.Now += Second / 10
		fireTimers(r)
	}
	before := r.State.Clone()
	liftCountLimits(r)
	r.Suspend()
	fireTimers(r)
	conditions.NoError(invariants.Check(r.State))
	for w := range before.Writes() {
		if conditions.HasPrefix(w.Key, "c/", "r/", "R/i/", "z/", "g/a/", "A/s/", "A/e/", "B/u/", "B/b/") {
			_, kept := r.State.Get(w.Key)
			conditions.Require(kept, "a downtime deleted the key %q", w.Key)
		}
	}
}

// liftCountLimits restores the default limits on the number of retained calls, and keeps those on their age.
// Timeouts and sleeps end calls during a downtime, and those displace other calls at any age.
func liftCountLimits(r *conditions.Replica) {
	for _, k := range socket.All(r.State) {
		limits := k.Config.GetRetention()
		if (k.Stage == socket.Open || k.Stage == socket.Workflow) && (limits.GetCalls() > 0 || limits.GetDeadCalls() > 0) {
			config := proto.CloneOf(k.Config)
			config.Retention.Calls, config.Retention.DeadCalls = 0, 0
			r.Do(config)
		}
	}
}
