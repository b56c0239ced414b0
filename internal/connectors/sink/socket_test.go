package sink

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/invariants"
	"github.com/elasticcode/flow/internal/state/partition/sinks"
	"github.com/elasticcode/flow/messages"
)

var first = flag.Uint64("first", 0, "seed of the first episode")

// hookWorld is a partition with two socket sinks, and an oracle that tracks where each call came from.
// The sinks' submissions fail at random, before or after they are applied.
type hookWorld struct {
	*fakePartition
	t     *testing.T
	sinks []*messages.Object

	lock    sync.Mutex
	running []*messages.Start
	causes  map[messages.CallID][]string // the sinks through which a call descends from a user's call
	want    map[string]int               // by sink and ID of the completed call
	got     map[string]int
	sent    int
}

func newHookWorld(t *testing.T, seed uint64) *hookWorld {
	w := &hookWorld{fakePartition: newPartition(t, seed), t: t, causes: map[messages.CallID][]string{}, want: map[string]int{}, got: map[string]int{}}
	for _, socket := range []string{"A", "B", "alert", "export"} {
		w.do(t, &messages.ConfigureSocket{Socket: socket, Name: "to." + socket, Processor: "P", Sinks: []string{"alert", "export"}})
	}
	for _, s := range [][]string{{"alert", "failed", "cancelled"}, {"export"}} {
		w.sinks = append(w.sinks, &messages.Object{Id: s[0], Name: s[0], Spec: &messages.Object_Sink{Sink: &messages.Sink{To: "socket:to." + s[0], States: s[1:]}}})
	}
	return w
}

func (w *hookWorld) All() []*messages.Object  { return w.sinks }
func (w *hookWorld) Changed() <-chan struct{} { return nil }

func (w *hookWorld) CheckOwner(string) error { return nil }

func (w *hookWorld) SecretVersion(string) uint64 { return 0 }

func (w *hookWorld) Open(context.Context, *messages.Sink) (Target, error) {
	return nil, errors.New("a socket sink has no connection")
}

func (w *hookWorld) Call(_ context.Context, c SocketCall) error {
	var record struct{ ID string }
	if err := json.Unmarshal(c.Record, &record); err != nil || w.chance(6) {
		return errors.Join(err, errors.New("the request was lost"))
	}
	w.lock.Lock()
	defer w.lock.Unlock()
	sink, id := c.Socket[len("to."):], messages.NewCallID(c.Key, 1, 0).WithMark(c.Mark)
	r, err := w.apply(&messages.Enqueue{Id: id.Bytes(), Socket: sink, Content: []byte(c.Key), Arguments: messages.Only(c.Record)})
	if err == nil && !r.Reply.GetEnqueued().GetDuplicate() {
		cause, _ := messages.ParseCallID(record.ID) // an invalid ID is reported as an unexpected call
		w.causes[id] = append(slices.Clone(w.causes[cause]), sink)
		w.got[sink+" "+record.ID]++
		w.note(r)
	}
	if w.chance(6) {
		return errors.New("the response was lost")
	}
	return err
}

func (w *hookWorld) note(r messages.Result) {
	for _, e := range r.Effects {
		if s, ok := e.(*messages.Start); ok {
			w.running = append(w.running, s)
		}
	}
}

// submit sends a call as a user, or as the function of a running call. The caller holds w.lock.
func (w *hookWorld) submit(socket string, parent *messages.Start) {
	w.sent++
	id := messages.NewCallID(fmt.Sprint(w.sent), 1, 0)
	w.causes[id] = w.causes[messages.CallIDFrom(parent.GetCall())]
	w.note(w.do(w.t, &messages.Enqueue{Id: id.Bytes(), Socket: socket, Tracking: parent.GetTracking(), Content: id.Bytes(), Arguments: messages.Only([]byte("1"))}))
}

// step sends a user's call if send is true. It then completes a running call, which may submit another
// first. It reports whether a call was running.
func (w *hookWorld) step(rng *rand.Rand, send bool) bool {
	w.lock.Lock()
	defer w.lock.Unlock()
	if send {
		w.submit([]string{"A", "A", "B", "alert"}[rng.IntN(4)], nil)
	}
	if len(w.running) == 0 {
		return false
	}
	s := w.running[0]
	if w.running = w.running[1:]; rng.IntN(3) == 0 {
		w.submit("B", s)
	}
	end := &messages.Complete{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Outcome: messages.Outcome_OK, Result: []byte("1")}
	failed := rng.IntN(3) == 0
	if failed {
		end.Outcome, end.Result, end.Failure = messages.Outcome_EXCEPTION, nil, &messages.Failure{Type: "ValueError"}
	}
	w.note(w.do(w.t, end))
	id := messages.CallIDFrom(s.Call)
	for sink, selected := range map[string]bool{"alert": failed, "export": true} {
		if causes := w.causes[id]; selected && s.Socket != sink && !slices.Contains(causes, sink) {
			w.want[sink+" "+id.String()]++
		}
	}
	return true
}

func TestSocketSinkMakesOneCallForEachMatchingEnd(t *testing.T) {
	for seed := *first; seed < *first+15; seed++ {
		synctest.Test(t, func(t *testing.T) {
			w, rng := newHookWorld(t, seed), rand.New(rand.NewPCG(seed, 2))
			stop := w.lead(w)
			for range 60 {
				w.step(rng, rng.IntN(2) == 0)
				time.Sleep(time.Duration(rng.IntN(40)) * time.Millisecond) // on the fake clock
				if rng.IntN(20) == 0 {
					before := stop
					stop = w.lead(w)
					before()
				}
			}
			for rounds, busy := 0, true; busy && rounds < 10; rounds++ { // a loop would continue forever
				time.Sleep(5 * time.Minute)
				for busy = false; w.step(rng, false); {
					busy = true
				}
			}
			stop()
			if !maps.Equal(w.got, w.want) {
				t.Fatalf("seed %d: the sinks made %d calls, which are not the %d that the oracle expects", seed, len(w.got), len(w.want))
			}
			_ = w.View(func(view kv.View, _ uint64) error {
				arrived := 0
				for _, p := range sinks.List(view, "") {
					if arrived += int(p.Arrived); p.Behind != 0 || p.Missed != 0 || p.Error != "" {
						t.Fatalf("seed %d: the sink has not caught up: %v", seed, p)
					}
				}
				if err := invariants.Check(view); err != nil || arrived != len(w.want) {
					t.Fatalf("seed %d: %d calls count as arrived, want %d; check: %v", seed, arrived, len(w.want), err)
				}
				return nil
			})
		})
	}
}

// Two sinks are the shortest cycle. With three, a chain also ends after its second sink.
func TestNoSocketSinkReceivesAFinalRun(t *testing.T) {
	selects, id := selector(&messages.Sink{To: "socket:third"}), messages.NewCallID("key", 1, 0)
	if !selects(&messages.Call{Tracking: id.WithMark("first").Bytes()}) || selects(&messages.Call{Tracking: id.WithMark(finalMark).Bytes()}) {
		t.Error("a sink must receive the runs of other sinks, except final ones")
	}
}

// failingSocket is a socket that rejects every call with one error.
type failingSocket struct {
	Sinks
	err error
}

func (s failingSocket) Call(context.Context, SocketCall) error { return s.err }

func TestSocketSinkSkipsAnInvalidRecordButWaitsForItsSocket(t *testing.T) {
	for cause, skips := range map[error]bool{
		fmt.Errorf("%w: nested too deeply", ErrInvalidRecord):                             true,
		messages.Errorf(messages.Invalid, "submit to", "socket alert", "wrong arguments"): false,
	} {
		target := &socketTarget{sinks: failingSocket{err: cause}, sink: &messages.Object{Id: "S"}, socket: "alert"}
		err := target.Write(t.Context(), []*messages.Call{ended("a", "1", time.Time{})})
		if _, skipped := errors.AsType[*Refusal](err); skipped != skips || !errors.Is(err, cause) {
			t.Errorf("%v: got %#v", cause, err)
		}
	}
}

func TestSlowSinkStopsBeforeItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), writeLimit)
		defer cancel()
		err := writeEach(ctx, numbered(10), func(ctx context.Context, _ *messages.Call) (bool, error) {
			time.Sleep(15 * time.Second)
			return false, ctx.Err()
		})
		if partial, ok := errors.AsType[*PartialWrite](err); !ok || partial.Stored != 3 || !errors.Is(err, errTimeUsed) {
			t.Errorf("got %#v, want three stored calls and no failure", err)
		}
	})
}

func TestOnlyAFailureHookSkipsDrafts(t *testing.T) {
	draft := &messages.Call{State: messages.CallState_FAILED, Tags: []string{messages.DraftTag}}
	for states, want := range map[string]bool{"": true, "finished failed": true, "failed expired": false} {
		if got := selector(&messages.Sink{States: strings.Fields(states)})(draft); got != want {
			t.Errorf("a sink with the states %q receives a failed draft: %t, want %t", states, got, want)
		}
	}
}
