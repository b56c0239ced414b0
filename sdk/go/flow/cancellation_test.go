package flow

import (
	"errors"
	"testing"
	"time"
)

func TestAFinishedChildDefersTheCancellationOnce(t *testing.T) {
	for name, c := range map[string]struct {
		defers bool
		state  string
		want   int // the wait that returns ErrCancelled
	}{
		"finished":               {true, "FINISHED", 1},
		"cancelled":              {true, "CANCELLED", 0},
		"started below level 16": {false, "FINISHED", 0},
	} {
		d := &Durable{version: replayVersion, defers: c.defers, ordinals: map[string]int{}, open: map[int]*future{}}
		var children []Future[int]
		for number := range 3 {
			d.open[number+1] = &future{parent: d, request: &request{Kind: "call"}}
			children = append(children, Future[int]{d.open[number+1]})
		}
		got := -1
		d.start(func() {
			for i, child := range children {
				if result, err := child.Wait(d); errors.Is(err, ErrCancelled) {
					got = i
					_ = d.Sleep(time.Hour)
				} else if again, err := child.Wait(d); result != 7 || again != 7 {
					t.Errorf("%s: child %d returned %d, and then %d: %v", name, i, result, again, err)
				}
			}
		}, func(err error) { t.Error(err) })
		for i, in := range []input{
			{Kind: "cancel"},
			{Request: 1, State: c.state, Value: raw("7"), Error: &failure{Type: "cancelled"}},
			{Request: 2, State: "FINISHED", Value: raw("7")},
		} {
			in.Number, in.Time = i+1, int64(i+1)
			if err := d.advance(turn{Number: i + 1, Time: in.Time, Inputs: []input{in}}); err != nil {
				t.Fatal(err)
			}
		}
		if got != c.want {
			t.Errorf("%s: wait %d was cancelled, want %d", name, got, c.want)
		}
	}
}
