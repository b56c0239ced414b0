package sink

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// reliablePartition applies every proposal, and records the errors that a sink reports.
type reliablePartition struct {
	*fakePartition
	reported []string
}

func (p *reliablePartition) Propose(_ context.Context, m proto.Message) error {
	for _, move := range m.(*messages.MoveSink).Moves {
		if move.Error != "" {
			p.reported = append(p.reported, move.Error)
		}
	}
	_, err := p.apply(m)
	return err
}

// scriptedSink is a sink whose writes call a function.
type scriptedSink struct {
	*place
	write  func(context.Context, []*messages.Call) error
	opened int
}

func (s *scriptedSink) Open(context.Context, *messages.Sink) (Target, error) {
	s.opened++
	return s, nil
}

func (s *scriptedSink) Write(ctx context.Context, calls []*messages.Call) error {
	return s.write(ctx, calls)
}

// exportForAnHour runs a carrier on the fake clock. It returns the errors that were stored, and the
// number of connections.
func exportForAnHour(t *testing.T, p *fakePartition, write func(context.Context, []*messages.Call) error) (reported []string, connections int) {
	reliable, s := &reliablePartition{fakePartition: p}, &scriptedSink{place: newPlace(p), write: write}
	c := NewCarrier(reliable, s, slog.New(slog.DiscardHandler))
	p.carriers = append(p.carriers, c)
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	c.Run(ctx)
	return reliable.reported, s.opened
}

func (p *fakePartition) wantProgress(t *testing.T, want string) {
	t.Helper()
	var got []string
	for _, s := range p.progress(t) {
		got = append(got, strings.TrimSpace(fmt.Sprintf("%s: %d arrived, %d missed, %d behind %s", s.Socket, s.Arrived, s.Missed, s.Behind, s.Error)))
	}
	if strings.Join(got, "; ") != want {
		t.Errorf("got progress %q, want %q", got, want)
	}
}

func resultsOf(calls []*messages.Call) (results string) {
	for _, c := range calls {
		results += strings.Trim(string(c.Result), `"`)
	}
	return results
}

func TestLateSuccessDoesNotConfirmLaterCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPartition(t, 1)
		p.end(t, "A", "1")
		var writes []string
		reported, connections := exportForAnHour(t, p, func(_ context.Context, calls []*messages.Call) error {
			if writes = append(writes, resultsOf(calls)); len(writes) == 1 {
				p.end(t, "A", "2")
				time.Sleep(writeLimit * 3 / 2)
			}
			return nil
		})
		if !slices.Equal(writes, []string{"1", "12"}) || connections != 1 || !slices.Equal(reported, []string{"timed out after 1m0s: " + errUnresponsive.Error()}) {
			t.Errorf("wrote %q on %d connections, and reported %q", writes, connections, reported)
		}
		p.wantProgress(t, "A: 2 arrived, 0 missed, 0 behind; B: 0 arrived, 0 missed, 0 behind")
	})
}

func TestSlowSinkContinuesWithANewDeadlineAndNoError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPartition(t, 1)
		for i := range 8 {
			p.end(t, "A", fmt.Sprint(i))
		}
		var stored []*messages.Call
		reported, connections := exportForAnHour(t, p, func(ctx context.Context, calls []*messages.Call) error {
			return redact(writeEach(ctx, calls, func(ctx context.Context, c *messages.Call) (bool, error) {
				time.Sleep(writeOneLimit - time.Second)
				stored = append(stored, c)
				return false, ctx.Err()
			}), "export") // a password that is part of the text of errTimeUsed
		})
		if resultsOf(stored) != "01234567" || connections != 1 || len(reported) > 0 {
			t.Errorf("stored %s on %d connections, and reported %q", resultsOf(stored), connections, reported)
		}
		p.wantProgress(t, "A: 8 arrived, 0 missed, 0 behind; B: 0 arrived, 0 missed, 0 behind")
	})
}

func TestRetriesBackOffUntilTheSinkAdvancesAndStoreAnEqualErrorOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPartition(t, 1)
		p.end(t, "A", "1")
		p.end(t, "A", "2")
		var pauses []int64
		last, down := time.Now(), errors.New("down")
		reported, _ := exportForAnHour(t, p, func(context.Context, []*messages.Call) error {
			pauses, last = append(pauses, time.Since(last).Milliseconds()), time.Now()
			switch len(pauses) {
			case 10:
				return &PartialWrite{1, down}
			case 12:
				return nil
			}
			return down
		})
		if want := []int64{0, 100, 200, 400, 800, 1600, 3200, 6400, 10000, 10000, 100, 200}; !slices.Equal(pauses, want) {
			t.Errorf("got pauses of %v ms, want %v", pauses, want)
		}
		if len(reported) != 2 { // the first failure, and the one with progress
			t.Errorf("reported %q", reported)
		}
		p.wantProgress(t, "A: 2 arrived, 0 missed, 0 behind; B: 0 arrived, 0 missed, 0 behind")
	})
}

func TestBacklogOfSeveralBatchesIsWrittenWithoutPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPartition(t, 1)
		for i := range maxCalls/2 + 1 {
			p.end(t, "A", fmt.Sprint("a", i))
			p.end(t, "B", fmt.Sprint("b", i))
		}
		var sizes []int
		start := time.Now()
		exportForAnHour(t, p, func(_ context.Context, calls []*messages.Call) error {
			if sizes = append(sizes, len(calls)); time.Since(start) > 0 {
				t.Errorf("batch %d waited %v", len(sizes), time.Since(start))
			}
			return nil
		})
		if !slices.Equal(sizes, []int{maxCalls, 2}) {
			t.Errorf("the batches have %v calls", sizes)
		}
		p.wantProgress(t, "A: 251 arrived, 0 missed, 0 behind; B: 251 arrived, 0 missed, 0 behind")
	})
}

func TestRejectedCallIsCountedForItsOwnSocket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPartition(t, 1)
		for _, name := range []string{"A1", "B1", "B2"} {
			p.end(t, name[:1], name)
		}
		var writes []string
		exportForAnHour(t, p, func(_ context.Context, calls []*messages.Call) error {
			if writes = append(writes, resultsOf(calls)); len(writes) == 1 {
				return &Refusal{1, errors.New("invalid")}
			}
			return nil
		})
		if !slices.Equal(writes, []string{"A1B1B2", "B2"}) {
			t.Errorf("wrote %q", writes)
		}
		p.wantProgress(t, "A: 1 arrived, 0 missed, 0 behind; B: 1 arrived, 1 missed, 0 behind")
	})
}

func TestIdleSinkAddsNothingToTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPartition(t, 1)
		p.end(t, "A", "1")
		before := p.index
		exportForAnHour(t, p, func(context.Context, []*messages.Call) error { return nil })
		if entries := p.index - before; entries != 1 {
			t.Errorf("exporting one call took %d log entries", entries)
		}
	})
}
