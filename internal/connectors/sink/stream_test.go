package sink

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// recorder is the configuration of one sink, and records what a carrier does with it.
type recorder struct {
	mu      sync.Mutex
	to      string // empty if the sink is deleted
	changed chan struct{}
	events  []string
	batches [][]*messages.Call
	write   func() error // runs during the next write

	isDenied atomic.Bool // the sink's owner has lost access
}

func newRecorder(to string) *recorder { return &recorder{to: to, changed: make(chan struct{})} }

func (r *recorder) configure(to string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.changed)
	r.to, r.changed = to, make(chan struct{})
}

// take waits until the carrier is idle, and returns the distinct events since the last call. A lost
// proposal repeats a write.
func (r *recorder) take() string {
	time.Sleep(10 * time.Minute)
	r.mu.Lock()
	defer r.mu.Unlock()
	defer func() { r.events = nil }()
	return strings.Join(slices.Compact(r.events), ", ")
}

func (r *recorder) record(event string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, event)
}

func (r *recorder) All() []*messages.Object {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.to == "" {
		return nil
	}
	return []*messages.Object{{Id: "S", Spec: &messages.Object_Sink{Sink: &messages.Sink{To: r.to}}}}
}

func (r *recorder) CheckOwner(string) error {
	if r.isDenied.Load() {
		return errors.New("the owner is disabled")
	}
	return nil
}

func (r *recorder) SecretVersion(string) uint64 { return 0 }

func (r *recorder) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}

func (r *recorder) Call(context.Context, SocketCall) error { return errors.New("not a socket sink") }

func (r *recorder) Open(_ context.Context, s *messages.Sink) (Target, error) {
	r.record("open " + s.To)
	return recordedTarget{r, s.To}, nil
}

type recordedTarget struct {
	*recorder
	address string
}

func (t recordedTarget) Close() error { t.record("close " + t.address); return nil }

func (t recordedTarget) Write(_ context.Context, calls []*messages.Call) error {
	t.record(fmt.Sprintf("%.10s to %s", calls[0].Result, t.address))
	t.mu.Lock()
	write := t.write
	t.batches, t.write = append(t.batches, calls), nil
	t.mu.Unlock()
	if write != nil {
		return write()
	}
	return nil
}

func (r *recorder) duringNextWrite(write func() error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.write = write
}

func (r *recorder) expect(t *testing.T, want string) {
	t.Helper()
	if got := r.take(); got != want {
		t.Fatalf("got events %q, want %q", got, want)
	}
}

func TestCallsGoOnlyToTheCurrentAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, r := newPartition(t, 1), newRecorder("old")
		defer p.lead(r)()
		p.end(t, "A", "1")
		r.expect(t, `open old, "1" to old`)
		r.configure("old")
		p.end(t, "A", "2")
		r.expect(t, `"2" to old`)
		r.configure("new")
		r.expect(t, `close old`)
		p.end(t, "A", "3")
		r.expect(t, `open new, "3" to new`)
		r.configure("")
		r.expect(t, `close new`)
		p.end(t, "A", "4")
		r.expect(t, ``)
	})
}

func TestCallsWaitWhileTheOwnerHasNoAccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, r := newPartition(t, 1), newRecorder("out")
		defer p.lead(r)()
		p.end(t, "A", "1")
		r.expect(t, `open out, "1" to out`)
		r.isDenied.Store(true)
		p.end(t, "A", "2")
		r.expect(t, `close out`)
		r.isDenied.Store(false)
		r.expect(t, `open out, "2" to out`)
	})
}

// A failed connection can have unread replies, which would confirm calls that were never stored.
func TestAFailedConnectionIsNotUsedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, r := newPartition(t, 1), newRecorder("db")
		stop := p.lead(r)
		r.duringNextWrite(func() error { return errors.New("failed") })
		p.end(t, "A", "1")
		r.expect(t, `open db, "1" to db, close db, open db, "1" to db`)

		r.duringNextWrite(func() error { time.Sleep(2 * writeLimit); return errors.New("failed late") })
		p.end(t, "A", "2")
		r.expect(t, `"2" to db, close db, open db, "2" to db`)

		r.duringNextWrite(func() error { time.Sleep(15 * time.Minute); return nil })
		p.end(t, "A", "3")
		r.expect(t, `"3" to db`)
		stop()
		r.expect(t, `close db`)
	})
}

// watchedPartition lets a test act after each read, and serves large values.
type watchedPartition struct {
	*fakePartition
	afterView func()
	values    map[messages.Reference][]byte
}

func (p watchedPartition) View(f func(kv.View, uint64) error) error {
	defer p.afterView()
	return p.fakePartition.View(f)
}

func (p watchedPartition) Fetch(_ context.Context, r messages.Reference) ([]byte, error) {
	if text, ok := p.values[r]; ok {
		return text, nil
	}
	return nil, errors.New("unavailable")
}

func TestACallThatEndsWhileItsSocketLooksEmptyIsWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPartition(t, 1)
		s := &stream{sink: &messages.Object{Id: "S"}, news: make(chan struct{}, 1), waiting: map[string]int{}}
		hear := func() { s.markPending(slices.Values([]string{"A"})) }
		s.Carrier = NewCarrier(watchedPartition{fakePartition: p, afterView: sync.OnceFunc(func() { p.end(t, "A", "late"); hear() })}, nil, nil)
		hear()
		s.markPending(slices.Values([]string{"B"}))
		if first, _ := s.next(); len(first) != 0 {
			t.Fatalf("the first read found %v", first)
		}
		if second, _ := s.next(); len(second) != 1 || !slices.Equal(s.order, []string{"A"}) {
			t.Errorf("the second read found %v, and the stream polls %v", second, s.order)
		}
	})
}

func TestBatchesAreLimitedAndSocketsTakeTurns(t *testing.T) {
	for name, test := range map[string]struct{ calls, size, limit int }{
		"calls": {maxCalls + 1, 0, maxCalls},
		"bytes": {150, 16 << 10, maxBytes / (32 << 10)}, // A call's argument and its result have this size each.
	} {
		synctest.Test(t, func(t *testing.T) {
			p, r := newPartition(t, 1), newRecorder("db")
			for i := range test.calls {
				p.end(t, "A", fmt.Sprint(i, strings.Repeat("x", test.size)))
			}
			p.end(t, "B", "other")
			defer p.lead(r)()
			r.take()
			if first, second := r.batches[0], r.batches[1]; len(first) != test.limit || first[len(first)-1].Socket != "A" || second[0].Socket != "B" {
				t.Errorf("%s: the first batch has %d calls, want %d; the second starts with socket %s", name, len(first), test.limit, second[0].Socket)
			}
		})
	}
}

func TestLargeValuesAreWrittenWholeOrNotAtAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, text := newRecorder("db"), []byte(`"large"`)
		reference := messages.ReferenceTo(text)
		p := watchedPartition{values: map[messages.Reference][]byte{}}
		s := &stream{Carrier: NewCarrier(p, r, slog.New(slog.DiscardHandler)), sink: r.All()[0]}
		c := ended("a", "1", time.Unix(1, 0))
		c.Result, c.Output = reference.Value(), reference.Value()
		c.Arguments = &messages.Arguments{Positional: [][]byte{reference.Value()}, Named: []*messages.NamedValue{{Name: "n", Value: reference.Value()}}}
		if err := s.write(t.Context(), []*messages.Call{c}); err == nil || len(r.batches) > 0 {
			t.Errorf("a call with an unreadable value was written: %v", err)
		}
		p.values[reference] = text
		if err := s.write(t.Context(), []*messages.Call{c}); err != nil || strings.Count(string(line(r.batches[0][0])), `"large"`) != 4 {
			t.Errorf("wrote %s: %v", line(c), err)
		}
	})
}
