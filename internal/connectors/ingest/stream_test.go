package ingest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

func TestMessagesAreAcknowledgedOnlyAfterTheyAreStored(t *testing.T) {
	for _, test := range []struct {
		operation  string // fails on the given attempt
		attempt    int
		operations string
	}{
		{"connection", 1, "[]"},
		{"state", 1, "[]"},
		{"subscribe", 1, "[subscribe]"},
		{"fetch", 1, "[subscribe fetch close]"},
		{"store", 1, "[subscribe fetch store close]"},
		{"state", 2, "[subscribe fetch store close]"},
		{"ack", 1, "[subscribe fetch store ack close]"},
		{"state", 3, "[subscribe fetch store ack close]"},
		{"lag", 1, "[subscribe fetch store ack lag close]"},
		{"fetch", 3, "[subscribe fetch store ack lag fetch fetch close]"},
	} {
		t.Run(fmt.Sprint(test.operation, test.attempt), func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				s := w.stream("kafka", "app.f")
				w.unread = []broker.Message{body("1")}
				w.before[test.operation] = func() error {
					if w.count(test.operation) == test.attempt {
						return messages.Invalid
					}
					return nil
				}
				wantError(t, s.session(t.Context()), messages.Invalid)
				equal(t, "operations", fmt.Sprint(w.history("subscribe", "fetch", "store", "ack", "lag", "close")), test.operations)
			})
		})
	}
}

func TestStoredPositionAppliesOnlyToTheSameStart(t *testing.T) {
	for _, test := range []struct {
		starts   uint64 // of the stored position; the model has 1
		position string
		want     error
	}{{0, "", nil}, {1, "42", nil}, {2, "", broker.ErrReopen}} {
		inWorld(t, func(t *testing.T, w *world) {
			s := w.stream("kafka", "app.f")
			s.plan.Starts = 1
			w.setState(s.id, &messages.SourceState{Position: []byte("42"), Starts: test.starts})
			_, err := s.subscribe(t.Context())
			wantError(t, err, test.want)
			equal(t, "position", string(w.subscription.Position), test.position)
		})
	}
}

func TestStreamReconnectsWithBackoff(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := w.stream("kafka", "app.f")
		w.fail("subscribe", 8, errInjected)
		w.advance(time.Second)
		since := time.Now().UnixMicro()
		stop := w.start(s.run)
		w.advance((1+2+4+8+16+32)*firstRetry + 2*lastRetry - 1)
		equal(t, "attempts", w.count("subscribe"), 8)
		wantCondition(t, s, failing(errInjected))
		equal(t, "failing since", reportOf(s).Since, since)
		w.advance(1 + fetchWait)
		wantCondition(t, s, running)
		equal(t, "warnings", strings.Count(w.log.String(), "source has stopped reading"), 1)

		// A successful step has reset the backoff.
		w.fail("fetch", 1, errInjected)
		w.advance(fetchWait)
		equal(t, "lag of a failing source", reportOf(s).Lag, nil)
		w.advance(firstRetry + fetchWait)
		wantCondition(t, s, running)
		equal(t, "the lag is known again", reportOf(s).Lag != nil, true)

		// Neither a request to reconnect nor a shutdown is a failure.
		w.fail("fetch", 1, broker.ErrReopen)
		w.advance(fetchWait + firstRetry)
		equal(t, "attempts", w.count("subscribe"), 11)
		wantCondition(t, s, running)
		stop()
		wantCondition(t, s, running)
	})
}

func TestUnreadableModelIsReported(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := newStream(w.runner(), w.addSource("orders", "kafka", "app.f"), nil)
		w.fail("model", 1, errInjected)
		w.start(s.run)
		wantCondition(t, s, failing(errInjected))
	})
}

func TestPausedNetworkDoesNotConnect(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.pauseNetwork(true)
		s := w.stream("kafka", "app.f")
		w.start(s.run)
		w.advance(time.Minute)
		wantCondition(t, s, condition{state: messages.SourcePaused, reason: "the network is paused"})
		equal(t, "connections", w.count("subscribe"), 0)
		w.pauseNetwork(false)
		w.advance(3 * firstRetry)
		equal(t, "connections after resuming", w.count("subscribe"), 1)
	})
}

func TestUserOrDeadLettersPauseASource(t *testing.T) {
	const limit = messages.MaxInvalidInRow
	for name, test := range map[string]struct {
		paused  bool
		invalid int64
		resumes uint64
		fetches int
		stuck   bool
	}{
		"paused by a user": {paused: true},
		"below the limit":  {invalid: limit - 1, fetches: 1},
		"at the limit":     {invalid: limit, stuck: true},
		"resumed":          {invalid: limit, resumes: 1, fetches: limit},
	} {
		inWorld(t, func(t *testing.T, w *world) {
			s := w.stream("kafka", "app.f")
			s.plan.Paused, s.plan.Resumes, s.state.Invalid = test.paused, test.resumes, test.invalid
			w.step(s)
			equal(t, name+": limit", w.request.Limit, test.fetches)
			equal(t, name+": paused", reportOf(s).State == messages.SourcePaused, test.fetches == 0)
			equal(t, name+": stuck", s.status.stuck, test.stuck)
		})
	}
}

func TestLagIsMeasuredRegularlyAndSoonAfterTheLastMessage(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := w.stream("kafka", "app.f")
		for i, step := range []struct {
			after          time.Duration
			idle, measured bool
		}{
			{0, true, true},
			{2 * time.Second, true, false},
			{0, false, false},
			{0, true, true},
			{2 * time.Second, true, false},
			{lagInterval, false, true},
			{lagInterval - 1, false, false},
			{1, false, true},
			{time.Second - 2*fetchWait, true, false},
			{0, true, true},
		} {
			w.advance(step.after)
			w.operations = nil
			if step.idle {
				w.step(s)
			} else {
				equal(t, "pause after a message", w.step(s, body("1")), 0)
			}
			equal(t, fmt.Sprint("measured in step ", i), w.count("lag") > 0, step.measured)
		}
	})
}
