package ingest

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

// withPositions returns a batch whose position is the number of messages that were read.
func withPositions(all ...broker.Message) broker.Batch {
	return broker.Batch{Messages: all, Position: func(n int) []byte { return []byte(strconv.Itoa(n)) }}
}

func TestConsecutiveValidMessagesShareABatch(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		wantError(t, w.stream("kafka", "remote.f").store(t.Context(), withPositions(body("1"), body("2"), body("{"), body("4"))), nil)
		equal(t, "commands", len(w.commands), 1)
		items := w.commands[0].Items
		equal(t, "items", len(items), 3)
		equal(t, "calls in the first batch", len(items[0].Batch.Arguments), 2)
		equal(t, "partition", callID(items[0]).Partition(), remote)
		equal(t, "content", messages.CallIDFrom(items[0].Batch.Content), callID(items[0]))
		equal(t, "two batches share an ID", callID(items[0]) == callID(items[2]), false)
	})
}

func TestFullBatchIsNotExtended(t *testing.T) {
	c := command{Ingest: &messages.Ingest{}}
	for _, size := range []int{messages.MaxBatch - 1, 1, 1} {
		c.add(&messages.IngestItem{Batch: &messages.EnqueueBatch{Arguments: make([]*messages.Arguments, size)}})
	}
	equal(t, "batches", len(c.Items), 2)
	equal(t, "calls in the first batch", len(c.Items[0].Batch.Arguments), messages.MaxBatch)
}

func TestEachCommandHasThePositionAfterItsOwnMessages(t *testing.T) {
	third := jsonString(maxCommandBytes / 3)
	for _, test := range []struct {
		connection, target string
		message            broker.Message
	}{
		{"kafka", "app.f", body(third)},
		{"kafka", "queue:events", body(third)},
		{"sql", "*", row("app.f", "[]", "{}", `{"tags":[`+third+`]}`)},
	} {
		inWorld(t, func(t *testing.T, w *world) {
			batch := withPositions(slices.Repeat([]broker.Message{test.message}, 5)...)
			batch.Missed = 9
			wantError(t, w.stream(test.connection, test.target).store(t.Context(), batch), nil)
			var got []string
			for _, c := range w.commands {
				got = append(got, fmt.Sprintf("%s missed %d", c.Position, c.Missed))
				equal(t, "the command fits", proto.Size(c) <= maxCommandBytes, true)
			}
			equal(t, "positions", strings.Join(got, ", "), "2 missed 9, 4 missed 0, 5 missed 0")
		})
	}
}

func TestLargeValueIsSentByReference(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		text := jsonString(messages.MaxInline)
		w.step(w.stream("kafka", "app.f"), body(text))
		equal(t, "large values", len(w.large), 1)
		equal(t, "value", string(w.large[0].Text), text)
		equal(t, "argument", formatArguments(w.commands[0].Items[0]), string(w.large[0].Value()))
	})
}

func TestEmptyBatchIsStoredOnlyForANewPositionOrStart(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := w.stream("kafka", "app.f")
		stored := func(batch broker.Batch) bool {
			w.commands = nil
			wantError(t, s.store(t.Context(), batch), nil)
			return len(w.commands) > 0
		}
		equal(t, "new position", stored(withPositions()), true)
		equal(t, "same position", stored(withPositions()), false)
		equal(t, "no position", stored(broker.Batch{}), false)
		s.plan.Starts++
		equal(t, "new start", stored(withPositions()), true)
		equal(t, "same start", stored(withPositions()), false)
	})
}

func TestCommandIsRetriedOnlyIfItCanSucceed(t *testing.T) {
	for _, test := range []struct {
		fault, want error
		cancelled   bool
		took        time.Duration
	}{
		{fault: messages.Unavailable, took: (1+2+4+8+16+32)*firstRetry + 2*lastRetry},
		{fault: messages.Unavailable, cancelled: true, want: messages.Unavailable},
		{fault: messages.Conflict, want: broker.ErrReopen},
		{fault: messages.NotFound, want: broker.ErrReopen},
		{fault: messages.Invalid, want: messages.Invalid},
	} {
		inWorld(t, func(t *testing.T, w *world) {
			s, start := w.stream("kafka", "app.f"), time.Now()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if test.cancelled {
				cancel()
			}
			w.fail("store", 8, test.fault)
			wantError(t, s.store(ctx, withPositions(body("1"))), test.want)
			equal(t, "time", time.Since(start), test.took)
			equal(t, "reported as failing", s.status.stuck, test.took > 0)
		})
	}
}

func TestStreamReconnectsUnlessTheReplicaShowsItsCommand(t *testing.T) {
	for name, change := range map[string]func(*messages.SourceState){
		"another sequence": func(s *messages.SourceState) { s.Sequence-- },
		"another writer":   func(s *messages.SourceState) { s.Writer++ },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				s := w.stream("kafka", "app.f")
				w.before["state"] = func() error {
					state := &messages.SourceState{Sequence: 1, Writer: w.commands[0].Writer}
					change(state)
					w.setState(s.id, state)
					return nil
				}
				large := body(jsonString(maxCommandBytes / 3))
				wantError(t, s.store(t.Context(), withPositions(large, large, large)), broker.ErrReopen)
				equal(t, "commands", len(w.commands), 1)
			})
		})
	}
}
