package sink

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/sinks"
	"github.com/elasticcode/flow/messages"
)

// fakePartition is an in-memory partition. Proposals fail at random, before or after they are
// applied.
type fakePartition struct {
	mu       sync.Mutex
	machine  partition.Machine
	state    *kv.Map
	index    uint64
	rng      *rand.Rand
	carriers []*Carrier
}

func newPartition(t *testing.T, seed uint64) *fakePartition {
	p := &fakePartition{machine: partition.Machine{Group: 1, Supports: messages.FeatureLevel}, state: kv.NewMap(), rng: rand.New(rand.NewPCG(seed, 1))}
	p.do(t, &messages.SetFeatureLevel{Level: messages.FeatureLevel})
	p.do(t, &messages.ConfigureProcessor{Processor: "P", Name: "P", Commit: "c", Status: "running"})
	for _, socket := range []string{"A", "B"} {
		p.do(t, &messages.ConfigureSocket{Socket: socket, Name: "to." + socket, Processor: "P", Sinks: []string{"S"}})
	}
	p.do(t, &messages.Grant{Session: "n/1", Slot: "0", Processor: "P", Commit: "c", Window: 200, Node: "n"})
	return p
}

func (p *fakePartition) apply(m proto.Message) (messages.Result, error) {
	c, err := messages.NewCommand(m)
	if err != nil {
		return messages.Result{}, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.index++
	over := kv.NewOverlay(p.state)
	r, err := p.machine.Apply(over, p.index, time.Now().UnixMicro(), c)
	if err != nil {
		return r, err
	}
	p.state.Commit(over)
	for _, carrier := range p.carriers {
		carrier.Applied([]messages.Result{r})
	}
	return r, r.Reply.GetError().Err()
}

func (p *fakePartition) do(t *testing.T, m proto.Message) messages.Result {
	t.Helper()
	r, err := p.apply(m)
	if err != nil {
		t.Fatalf("%T: %v", m, err)
	}
	return r
}

func (p *fakePartition) View(f func(kv.View, uint64) error) error {
	p.mu.Lock()
	view := p.state.Clone()
	p.mu.Unlock()
	return f(view, 0)
}

func (p *fakePartition) chance(n int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.rng.IntN(n) == 0
}

func (p *fakePartition) Propose(ctx context.Context, m proto.Message) error {
	if ctx.Err() != nil || p.chance(6) {
		return errors.New("lost on the way there")
	}
	if _, err := p.apply(m); err != nil {
		return err
	}
	if p.chance(6) {
		return errors.New("lost on the way back")
	}
	return nil
}

func (p *fakePartition) Fetch(context.Context, messages.Reference) ([]byte, error) {
	return nil, errors.New("there are no large values")
}

// end runs a call to completion.
func (p *fakePartition) end(t *testing.T, socket, name string) {
	t.Helper()
	text := []byte(`"` + name + `"`)
	r := p.do(t, &messages.Enqueue{Id: messages.NewCallID(name, 1, 0).Bytes(), Socket: socket, Content: text, Arguments: messages.Only(text)})
	for _, e := range r.Effects {
		if s, ok := e.(*messages.Start); ok {
			p.do(t, &messages.Complete{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Outcome: messages.Outcome_OK, Result: text})
		}
	}
}

// place is a fake sink that fails at random, before or after storing calls.
type place struct {
	p       *fakePartition
	changed chan struct{}

	mu      sync.Mutex
	down    bool
	refuses string
	denies  string              // a socket whose calls fail
	most    int                 // calls that one write stores before it fails; if 0, there is no limit
	hangs   chan struct{}       // if not nil, writes block until it is closed and ignore their context
	tries   atomic.Int32        // number of writes that blocked
	got     map[string][]string // distinct calls by socket, in order of first arrival
}

func newPlace(p *fakePartition) *place {
	return &place{p: p, changed: make(chan struct{}), got: map[string][]string{}}
}

func (s *place) All() []*messages.Object {
	return []*messages.Object{{Id: "S", Name: "place", Kind: messages.Kind_KIND_SINK, Spec: &messages.Object_Sink{Sink: &messages.Sink{}}}}
}
func (s *place) Changed() <-chan struct{} { return s.changed }
func (s *place) Close() error             { return nil }

func (s *place) CheckOwner(string) error { return nil }

func (s *place) SecretVersion(string) uint64 { return 0 }

func (s *place) Call(context.Context, SocketCall) error { return errors.New("not a socket sink") }

func (s *place) Open(context.Context, *messages.Sink) (Target, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down {
		return nil, errors.New("connection\n\trefused")
	}
	return s, nil
}

func (s *place) Write(_ context.Context, calls []*messages.Call) error {
	if s.hangs != nil {
		s.tries.Add(1)
		<-s.hangs
	}
	if s.p.chance(6) {
		return errors.New("broken pipe")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, c := range calls {
		name := strings.Trim(string(c.Result), `"`)
		if name == s.refuses {
			return &Refusal{i, errors.New("not that one")}
		}
		if c.Socket == s.denies || i > 0 && i == s.most {
			return &PartialWrite{i, errors.New("denied")}
		}
		if !slices.Contains(s.got[c.Socket], name) {
			s.got[c.Socket] = append(s.got[c.Socket], name)
		}
	}
	if s.p.chance(6) {
		return errors.New("the answer was lost")
	}
	return nil
}

func (s *place) set(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

func (p *fakePartition) progress(t *testing.T) (all []*messages.SinkProgress) {
	t.Helper()
	if err := p.View(func(view kv.View, _ uint64) error { all = sinks.List(view, "S"); return nil }); err != nil {
		t.Fatal(err)
	}
	return all
}

// lead runs a carrier until stop is called, as a leader does.
func (p *fakePartition) lead(s Sinks) (stop func()) {
	c := NewCarrier(p, s, slog.New(slog.DiscardHandler))
	p.mu.Lock()
	p.carriers = append(p.carriers, c)
	p.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); c.Run(ctx) }()
	return func() { cancel(); <-done }
}

func TestCallsArriveInOrderDespiteFailures(t *testing.T) {
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			p := newPartition(t, seed)
			s := newPlace(p)
			s.most = int(seed % 4 * 20)
			want := map[string][]string{}
			stop := p.lead(s)
			for i := range 300 {
				socket := []string{"A", "B"}[i%2]
				p.end(t, socket, fmt.Sprint(i))
				want[socket] = append(want[socket], fmt.Sprint(i))
				time.Sleep(time.Millisecond) // on the fake clock
				if i%70 == 69 {              // change leaders while the old one may still be writing
					before := stop
					stop = p.lead(s)
					before()
				}
			}
			time.Sleep(10 * time.Minute)
			stop()
			for _, one := range p.progress(t) {
				if one.Behind != 0 || one.Missed != 0 || one.Arrived != int64(len(want[one.Socket])) || one.Error != "" {
					t.Errorf("seed %d: in the end: %v", seed, one)
				}
				if !slices.Equal(s.got[one.Socket], want[one.Socket]) {
					t.Errorf("seed %d: socket %s gave %v", seed, one.Socket, s.got[one.Socket])
				}
			}
		})
	}
}

func TestUnavailableSinkIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPartition(t, 1)
		s := newPlace(p)
		s.down = true
		stop := p.lead(s)
		defer stop()
		p.end(t, "A", "one")
		time.Sleep(time.Minute)
		if all := p.progress(t); all[0].Error != "connection refused" || all[0].Failing == 0 || all[0].Behind != 1 {
			t.Errorf("while it is down: %v", all)
		}
		s.set(func() { s.down = false })
		time.Sleep(time.Minute)
		if all := p.progress(t); all[0].Error != "" || all[0].Behind != 0 || all[0].Arrived != 1 {
			t.Errorf("when it is up again: %v", all)
		}
	})
}

func TestRejectedCallDoesNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPartition(t, 2)
		s := newPlace(p)
		s.refuses = "two"
		for _, name := range []string{"one", "two", "three"} {
			p.end(t, "A", name)
		}
		stop := p.lead(s)
		defer stop()
		time.Sleep(time.Minute)
		if all := p.progress(t); all[0].Arrived != 2 || all[0].Missed != 1 || all[0].Reason != "not that one" || all[0].Error != "" {
			t.Errorf("it is said: %v", all)
		}
		if got := s.got["A"]; !slices.Equal(got, []string{"one", "three"}) {
			t.Errorf("there are %v", got)
		}
	})
}

// rotating is a sink whose destination rejects calls that are signed with an outdated secret.
type rotating struct {
	*place
	current, opened atomic.Uint64 // versions of the secret
}

func (r *rotating) SecretVersion(string) uint64 { return r.current.Load() }

func (r *rotating) Open(context.Context, *messages.Sink) (Target, error) {
	r.opened.Store(r.current.Load())
	return r, nil
}

func (r *rotating) Write(context.Context, []*messages.Call) error {
	if r.opened.Load() != r.current.Load() {
		return &Refusal{0, errors.New("wrong signature")}
	}
	return nil
}

func TestSinkUsesAnUpdatedSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPartition(t, 5)
		s := &rotating{place: newPlace(p)}
		defer p.lead(s)()
		p.end(t, "A", "before")
		time.Sleep(time.Minute)
		s.current.Add(1)
		s.changed <- struct{}{}
		synctest.Wait()
		p.end(t, "A", "after")
		time.Sleep(time.Minute)
		if all := p.progress(t); all[0].Arrived != 2 || all[0].Missed != 0 {
			t.Errorf("after the update: %v", all)
		}
	})
}

// A file system whose server is down blocks writers, and a context cannot interrupt them.
func TestHungSinkDoesNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPartition(t, 3)
		s := newPlace(p)
		s.hangs = make(chan struct{})
		stop := p.lead(s)
		p.end(t, "A", "one")
		time.Sleep(10 * time.Minute)
		if all := p.progress(t); !strings.Contains(all[0].Error, "is not responding") || all[0].Behind != 1 {
			t.Errorf("while it hangs: %v", all)
		}
		began := time.Now()
		stop()
		if took := time.Since(began); took > 2*closeLimit {
			t.Errorf("another may lead only after %v", took)
		}
		if tries := s.tries.Load(); tries != 1 {
			t.Errorf("%d writes hang", tries)
		}
		stop = p.lead(s)
		defer stop()
		close(s.hangs)
		time.Sleep(10 * time.Minute)
		if all := p.progress(t); all[0].Error != "" || all[0].Behind != 0 || all[0].Arrived != 1 {
			t.Errorf("when it answers again: %v", all)
		}
	})
}

func TestAFailingSocketDoesNotBlockTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPartition(t, 4)
		s := newPlace(p)
		s.denies = "A"
		p.end(t, "A", "one")
		p.end(t, "B", "two")
		defer p.lead(s)()
		time.Sleep(10 * time.Minute)
		if all := p.progress(t); all[0].Behind != 1 || all[0].Error != "denied" || all[1].Arrived != 1 || all[1].Error != "" {
			t.Errorf("while A fails: %v", all)
		}
		s.set(func() { s.denies = "" })
		time.Sleep(time.Minute)
		if all := p.progress(t); all[0].Arrived != 1 || all[0].Missed != 0 || all[0].Failing != 0 {
			t.Errorf("after A has recovered: %v", all)
		}
	})
}

// A shipment has gaps where retention dropped calls. They count as missed exactly once.
func TestSplitCountsGapsAsMissed(t *testing.T) {
	all := []sinks.Shipment{
		{Socket: "A", From: 10, To: 16, Missed: 3, Calls: numbered(3), Numbers: []uint64{11, 13, 14}},
		{Socket: "B", From: 0, To: 1, Calls: numbered(1), Numbers: []uint64{0}},
	}
	for n, want := range []string{
		"rest A 10 [11 13 14] -3 rest B 0 [0] -0",
		"A 10-12 -1 rest A 12 [13 14] -2 rest B 0 [0] -0",
		"A 10-14 -2 rest A 14 [14] -1 rest B 0 [0] -0",
		"A 10-16 -3 rest B 0 [0] -0",
		"A 10-16 -3 B 0-1 -0",
	} {
		moves, rest := split(all, n)
		var got []string
		for _, m := range moves {
			got = append(got, fmt.Sprintf("%s %d-%d -%d", m.Socket, m.From, m.To, m.Missed))
		}
		for _, s := range rest {
			got = append(got, fmt.Sprintf("rest %s %d %v -%d", s.Socket, s.From, s.Numbers, s.Missed))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("after %d calls: got %q, want %q", n, got, want)
		}
	}
}

func TestSplitCountsSkippedCallsSeparately(t *testing.T) {
	moves, rest := split([]sinks.Shipment{{From: 10, To: 16, Missed: 1, Skipped: []uint64{10, 13, 15}, Calls: numbered(2), Numbers: []uint64{12, 14}}}, 1)
	if want := (&messages.SinkMove{From: 10, To: 13, Missed: 1, Skipped: 1, Reason: dropped}); !proto.Equal(moves[0], want) {
		t.Errorf("the first move is %v, want %v", moves[0], want)
	}
	if want := (&messages.SinkMove{From: 13, To: 16, Skipped: 2}); !proto.Equal(moved(rest[0]), want) {
		t.Errorf("the second move is %v, want %v", moved(rest[0]), want)
	}
}
