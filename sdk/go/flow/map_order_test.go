package flow

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// An intSet writes its members in the order of a map.
type intSet struct{ members map[int]bool }

func (s intSet) MarshalJSON() ([]byte, error) {
	return json.Marshal(slices.Collect(maps.Keys(s.members)))
}

func (s *intSet) UnmarshalJSON(text []byte) error {
	var members []int
	err := json.Unmarshal(text, &members)
	s.members = map[int]bool{}
	for _, m := range members {
		s.members[m] = true
	}
	return err
}

// A queue writes its members in their own order.
type queue struct{ members []int }

func (q queue) MarshalJSON() ([]byte, error)     { return json.Marshal(q.members) }
func (q *queue) UnmarshalJSON(text []byte) error { return json.Unmarshal(text, &q.members) }

func TestTheOrderOfAMapIsNoChange(t *testing.T) {
	type room struct {
		Sets  map[string][]*intSet
		Queue queue
		Plain []int
	}
	changes := map[string]func(*room){
		"nothing":       func(*room) {},
		"set":           func(r *room) { delete(r.Sets["a"][0].members, 12); r.Sets["a"][0].members[21] = true },
		"queue's order": func(r *room) { slices.Reverse(r.Queue.members) },
		"plain order":   func(r *room) { slices.Reverse(r.Plain) },
	}
	apply := func(r *room, _ *Tx, change string) (string, error) { changes[change](r); return "ran", nil }
	handlers := []Handler{HandleMethod("t.Room.write", apply), HandleMethod("t.Room.read", apply, ReadOnly()), HandleActor[room](nil, nil)}
	for _, h := range []*methodHost{newMethodHost(t, handlers[:2]...), newMethodHost(t, handlers...)} {
		for i := range 50 {
			for change := range changes {
				id := fmt.Sprint(change, i)
				h.states[id] = aheadState{tag: "t", state: raw(`{"Sets":{"a":[[1,2,3,4,5,12]]},"Queue":[1,2],"Plain":[1,2],"Newer":true}`)}
				got := h.run("t.Room.read", id, change)
				if isChange := change != "nothing"; change != "set" && (got == "read_only") != isChange {
					t.Fatalf("a reader that changed %s: got %s", change, got)
				}
				if h.run("t.Room.write", id, "nothing"); h.last.State != nil {
					t.Fatalf("a reader that changed %s has left %s", change, h.last.State)
				}
				if h.run("t.Room.write", id, change); (h.last.State != nil) != (change != "nothing") || !strings.Contains(string(h.states[id].state), "Newer") {
					t.Fatalf("a writer that changed %s stored %s", change, h.last.State)
				}
			}
		}
		if h.warnings() != "[]" {
			t.Errorf("got the warnings %s", h.warnings())
		}
	}
}
