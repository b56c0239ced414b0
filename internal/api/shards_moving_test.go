package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// newMovingCarts returns a class with some actors, whose move waits for finishMove.
func newMovingCarts(t *testing.T, actors int) shardedShop {
	s := newShardedCarts(t, 1)
	s.expect("Operations/Import", importOf(actors, 1), 200)
	s.MovesHeld = true
	s.raise()
	return s
}

func importOf(actors, value int) string {
	var all []string
	for i := range actors {
		all = append(all, fmt.Sprintf(`{"actorId": "cart %d", "state": "{\"n\":%d}"}`, i, value))
	}
	return fmt.Sprintf(`{"class": "shop.Cart", "actors": [%s]}`, strings.Join(all, ", "))
}

func (s shardedShop) finishMove() {
	s.Mu.Lock()
	s.MovesHeld = false
	s.Mu.Unlock()
	s.Change(1, &messages.Tick{})
}

func TestAnImportWaitsForAMove(t *testing.T) {
	s := newMovingCarts(t, 6)
	imports := func() (n int) {
		for _, m := range s.Proposed {
			if _, ok := m.(*messages.ImportActors); ok {
				n++
			}
		}
		return n
	}
	before, done := imports(), make(chan string)
	go func() {
		status, _, text := s.Post("Operations/Import", importOf(24, 1))
		done <- fmt.Sprint(status, " ", strings.Count(text, "IMPORT_CREATED"))
	}()
	s.Eventually("the import repeats a refused command", func() bool { return imports() > before+3 })
	s.finishMove()
	select {
	case got := <-done:
		if got != "200 18" {
			t.Errorf("got the status and the number of new actors %s", got)
		}
	case <-time.After(time.Minute):
		t.Fatal("the import has not ended")
	}
}

// The first scan reads the new owners before the move, and the former owner after it.
func TestAnErasureOfAClassFindsTheActorsThatMoveDuringItsScan(t *testing.T) {
	const request = `{"class": "shop.Cart", "reason": "T-1", "dryRun": true}`
	s := newMovingCarts(t, 12)
	before := map[uint32]kv.View{}
	s.OnQuery = func(q *messages.QueryRequest, view kv.View) (kv.View, error) {
		before[q.Group] = view.(*kv.Map).Clone()
		return view, nil
	}
	s.expect("Tasks/Erase", request, 200, `"actors":12`)
	s.finishMove()
	scanned := map[uint32]bool{}
	s.OnQuery = func(q *messages.QueryRequest, view kv.View) (kv.View, error) {
		isEarly := len(scanned) == 0
		if q.GetActorData() != nil {
			isEarly, scanned[q.Group] = q.Group != 1 && !scanned[q.Group], true
		}
		if isEarly {
			return before[q.Group], nil
		}
		return view, nil
	}
	s.expect("Tasks/Erase", request, 200, `"actors":12`)
}

func TestTheListOfShardsSaysHowLongAnActorHasBeenHeldBack(t *testing.T) {
	s := newShardedCarts(t, 1)
	s.expect("Tasks/Submit", fmt.Sprintf(`{"socket": "shop.Cart.add", "data": %q}`, fmt.Sprintf("[%q]", actorAt(2))), 200)
	s.raise()
	for range 20 { // each takes at least a millisecond
		s.Change(1, &messages.Tick{})
	}
	s.expect("Objects/ListShards", `{"processor": "shop"}`, 200, actorAt(2), `"heldBackFor":`)
}

// Otherwise a single election would make a long move look stuck.
func TestAMoveHasNoIdleTimeWhileItsFormerOwnerIsUnreachable(t *testing.T) {
	for lost, wantsIdle := range map[uint32]bool{1: false, 2: true} {
		s := newMovingCarts(t, 6)
		s.OnQuery = func(q *messages.QueryRequest, view kv.View) (kv.View, error) {
			if q.Group == lost {
				return nil, messages.Errorf(messages.Unavailable, "query", "", "no quorum")
			}
			return view, nil
		}
		for range 20 { // each takes at least a millisecond, and none moves an actor
			s.Change(3, &messages.Tick{})
		}
		_, _, text := s.Post("Objects/ListShards", `{"processor": "shop"}`)
		if !strings.Contains(text, `"movingFrom":[1]`) || strings.Contains(text, `"idle":`) != wantsIdle {
			t.Errorf("without partition %d: %s", lost, text)
		}
	}
}
