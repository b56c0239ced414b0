package limit

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
)

type waitingCall struct {
	Entry
	key   string
	queue uint64
}

// Each step reloads the limit, and compares it with a plain list of calls.
func TestUnblockedKeysOfferTheirFirstCallsInTurn(t *testing.T) {
	for seed := range uint64(20) {
		r, store, id := rand.New(rand.NewPCG(seed, 0)), kv.NewMap(), ID{"p", "l"}
		(&Limit{ID: id, Number: 1}).Save(store)
		var waiting []waitingCall
		var turns []string // unblocked keys with calls, longest waiting first
		for step := uint64(1); step < 100 || len(waiting) > 0; step++ {
			l := Load(store, id)
			k := l.LoadKey(store, fmt.Sprint(r.IntN(4)))
			ofKey := func(c waitingCall) bool { return c.key == k.Name }
			if len(waiting) == 0 || step < 100 && r.IntN(3) > 0 {
				e := Entry{Priority: r.Int32N(3) - 1, Order: step}
				waiting = append(waiting, waitingCall{e, k.Name, l.Push(store, k, Route{Socket: r.Uint32N(2)}, e, 1)})
			} else {
				i := r.IntN(len(waiting))
				k = l.LoadKey(store, waiting[i].key)
				l.Remove(store, k, waiting[i].queue, waiting[i].Entry, 1)
				waiting = slices.Delete(waiting, i, i+1)
			}
			idle := !slices.ContainsFunc(waiting, ofKey)
			if k.Paused = !idle && r.IntN(4) == 0; k.Paused || idle {
				turns = slices.DeleteFunc(turns, func(name string) bool { return name == k.Name })
			} else if !slices.Contains(turns, k.Name) {
				turns = append(turns, k.Name)
			}
			l.UpdateOffers(store, k)
			k.Save(store)
			l.Save(store)
			if len(l.Queues) > 2 || len(k.Lanes) > 2 {
				t.Fatalf("seed %d, step %d: two routes have %d queues and %d lanes", seed, step, len(l.Queues), len(k.Lanes))
			}
			if err := compareOffers(store, Load(store, id), waiting, turns); err != nil {
				t.Fatalf("seed %d, step %d: %v", seed, step, err)
			}
		}
		if l := Load(store, id); len(l.Queues) > 0 || Count(store) != 1 {
			t.Fatalf("seed %d: an idle limit has %d queues and %d store keys", seed, len(l.Queues), Count(store))
		}
	}
}

func compareOffers(view kv.View, l *Limit, waiting []waitingCall, turns []string) error {
	if l.Waiting != uint64(len(waiting)) || l.Ready() != (len(turns) > 0) {
		return fmt.Errorf("%d calls wait and Ready is %t, want %d calls and the turns %v", l.Waiting, l.Ready(), len(waiting), turns)
	}
	byPriority := func(a, b Entry) int { return cmp.Compare(b.Priority, a.Priority) }
	for _, q := range l.Queues {
		var want []Entry
		for _, name := range turns {
			var lane []Entry
			for _, c := range waiting {
				if c.key == name && c.queue == q.Number {
					lane = append(lane, c.Entry)
				}
			}
			if lane == nil {
				continue
			}
			slices.SortStableFunc(lane, byPriority)
			k := l.LoadKey(view, name)
			if got := slices.Collect(k.Calls(view, q.Number)); !slices.Equal(got, lane) {
				return fmt.Errorf("key %s has %v, want %v", name, got, lane)
			}
			for first := range k.Calls(view, q.Number) { // a reader can stop early
				want = append(want, Entry{first.Priority, k.Ticket, name})
				break
			}
		}
		slices.SortStableFunc(want, byPriority)
		if got := slices.Collect(l.Offers(view, q)); !slices.Equal(got, want) {
			return fmt.Errorf("the offers are %v, want %v", got, want)
		}
	}
	return nil
}

func TestDamagedListsStopTheReplica(t *testing.T) {
	store, first := kv.NewMap(), Entry{Order: 1}
	for i, c := range []struct {
		use  func()
		want string
	}{
		{func() { new(Key).Lane(1) }, "has no call in queue 1"},
		{func() { new(Limit).Queue(1) }, "has no queue 1"},
		{func() { new(List).remove(store, listName{}, first) }, "does not have the entry"},
		{func() { (&List{1, first}).remove(store, listName{}, Entry{Order: 2}) }, "does not have the entry"},
		{func() { (&List{2, first}).remove(store, listName{}, first) }, "but has none"},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, c.want) {
					t.Errorf("the panic is %s, want %q", got, c.want)
				}
			}()
			c.use()
		})
	}
}
