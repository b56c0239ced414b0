package leader

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

func TestOnlyShortMethodsOfABusyActorAreHeld(t *testing.T) {
	const method, ms = messages.FunctionKind_FUNCTION_METHOD, time.Millisecond
	ended := func(kind messages.FunctionKind, waited, ran time.Duration) *messages.Ended {
		return &messages.Ended{Call: &messages.Call{Kind: kind, MailboxKey: "a", Started: waited.Microseconds(), Finished: (waited + ran).Microseconds()}}
	}
	next := &messages.Start{Kind: method, ActorId: "a"}
	for name, c := range map[string]struct {
		effects []proto.Message
		want    time.Duration
	}{
		"backlog":             {[]proto.Message{ended(method, 15*ms, ms), next}, 2 * ms},
		"with a notification": {[]proto.Message{&messages.Notified{}, next, ended(method, 15*ms, ms)}, 2 * ms},
		"long backlog":        {[]proto.Message{ended(method, time.Hour, ms), next}, maxHold},
		"short backlog":       {[]proto.Message{ended(method, 7*ms, 0), next}, 0},
		"slow method":         {[]proto.Message{ended(method, time.Hour, 6*ms), next}, 0},
		"last method":         {[]proto.Message{ended(method, time.Hour, ms)}, 0},
		"another actor":       {[]proto.Message{ended(method, time.Hour, ms), &messages.Start{Kind: method, ActorId: "b"}}, 0},
		"task":                {[]proto.Message{ended(0, time.Hour, ms), next}, 0},
		"several results":     {[]proto.Message{ended(method, time.Hour, ms), next, ended(method, time.Hour, ms)}, 0},
		"no result":           {[]proto.Message{next, next}, 0},
	} {
		if got := holdFor(c.effects); got != c.want {
			t.Errorf("%s: held for %s, want %s", name, got, c.want)
		}
	}
}

// notified lists the calls whose results have arrived.
type notified []*messages.Call

func (n *notified) tell(c *messages.Call) bool {
	*n = append(*n, c)
	return true
}

func TestHeldResultsArriveTogetherAndInOrder(t *testing.T) {
	for name, end := range map[string]func(*waiters){
		"at the earliest limit": func(*waiters) { synctest.Sleep(minHold) },
		"with another result":   func(w *waiters) { w.wake(&messages.Call{Id: messages.NewCallID("other", 1, 0).Bytes()}, 0) },
		"when the leader stops": func(w *waiters) { w.close(true) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &waiters{leading: true, byCall: map[messages.CallID][]listener{}}
				var got, want notified
				for i := range 3 {
					id := messages.NewCallID(fmt.Sprint(i), 1, 0)
					if err := w.registerAll("run", []messages.CallID{id}, func(int) listener { return &got }); err != nil {
						t.Fatal(err)
					}
					want = append(want, &messages.Call{Id: id.Bytes()})
				}
				for i, hold := range []time.Duration{maxHold, minHold, maxHold} {
					w.wake(want[i], hold)
				}
				arrived := func() notified {
					synctest.Wait()
					w.mu.Lock() // the timer appends under this lock
					defer w.mu.Unlock()
					return slices.Clone(got)
				}
				if n := len(arrived()); n > 0 {
					t.Fatalf("%d results were not held", n)
				}
				if end(w); !slices.Equal(arrived(), want) {
					t.Errorf("got %v, want %v", arrived(), want)
				}
			})
		})
	}
}

func TestTheResultOfALoneWaiterIsNotHeld(t *testing.T) {
	w := &waiters{leading: true, byCall: map[messages.CallID][]listener{}}
	id := messages.NewCallID("a", 1, 0)
	one, err := w.register("run", id)
	if w.wake(&messages.Call{Id: id.Bytes()}, time.Hour); err != nil || len(one.end) == 0 {
		t.Errorf("the waiter has no result: %v", err)
	}
}
