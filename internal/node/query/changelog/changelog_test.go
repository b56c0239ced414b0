package changelog

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// changing returns the results of an entry. The actor 0 stands for all.
func changing(actors ...byte) []messages.Result {
	var effects []proto.Message
	for _, a := range actors {
		e := new(messages.Notified)
		if a != 0 {
			e.Actor = messages.CallID{a}.Bytes()
		}
		effects = append(effects, e)
	}
	return []messages.Result{{Effects: effects}}
}

func describe(c *messages.ChangedActors) string {
	var actors []int
	for _, id := range c.Actors {
		actors = append(actors, int(id[0]))
	}
	return fmt.Sprint(actors, " all=", c.All, " through=", c.Through)
}

func TestLogReportsEachChangeOrAll(t *testing.T) {
	l := new(Log)
	expect := func(after, applied uint64, want string) {
		t.Helper()
		if got := describe(l.Await(t.Context(), &messages.ChangesQuery{After: after}, applied)); got != want {
			t.Errorf("after %d: got %s, want %s", after, got, want)
		}
	}
	l.Applied(1, changing(7))
	expect(0, 1, "[] all=true through=1") // the log had no reader yet
	l.Applied(2, changing(7, 8))
	l.Applied(3, changing(7))
	l.Applied(4, changing())
	expect(1, 4, "[7 8] all=false through=4")
	expect(2, 4, "[7] all=false through=4")
	expect(3, 4, "[] all=false through=4")
	expect(6, 4, "[] all=false through=6") // the reader comes from a replica that is ahead
	expect(4, 9, "[] all=true through=9")  // a snapshot
	l.Applied(10, changing(8))
	expect(4, 10, "[] all=true through=10")
	l.Applied(11, changing(8, 0, 7))
	expect(10, 11, "[] all=true through=11")
	expect(11, 11, "[] all=false through=11")
	for i := range uint64(maxChanges + 1) {
		l.Applied(12+i, changing(9))
	}
	expect(11, 0, fmt.Sprint("[] all=true through=", 12+maxChanges))
	expect(11+maxChanges, 0, fmt.Sprint("[9] all=false through=", 12+maxChanges))
}

func TestQueryWaitsOnlyForAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, began := new(Log), time.Now()
		time.AfterFunc(time.Second/2, func() { l.Applied(1, changing()) })
		time.AfterFunc(time.Second, func() { l.Applied(2, changing(7)) })
		if got := describe(l.Await(t.Context(), &messages.ChangesQuery{Timeout: 60_000}, 0)); got != "[7] all=false through=2" || time.Since(began) != time.Second {
			t.Errorf("got %s after %v", got, time.Since(began))
		}
		if l.Await(t.Context(), &messages.ChangesQuery{After: 2, Timeout: 60_000}, 2); time.Since(began) != time.Second+MaxWait {
			t.Errorf("the queries have waited for %v", time.Since(began))
		}
	})
}

func TestAQueryForWatchersIgnoresChangesOfTheStateAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, began := new(Log), time.Now()
		l.Await(t.Context(), &messages.ChangesQuery{}, 0) // a list without readers stays empty
		time.AfterFunc(time.Second/2, func() {
			for i := range uint64(maxChanges + 1) { // they must not displace the watchers' changes
				l.Applied(1+i, []messages.Result{{Effects: []proto.Message{&messages.Notified{Actor: messages.CallID{7}.Bytes(), StateOnly: true}}}})
			}
		})
		time.AfterFunc(time.Second, func() { l.Applied(maxChanges+2, changing(8)) })
		got := describe(l.Await(t.Context(), &messages.ChangesQuery{Timeout: 60_000, ForWatchers: true}, 0))
		if got != fmt.Sprint("[8] all=false through=", maxChanges+2) || time.Since(began) != time.Second {
			t.Errorf("got %s after %v", got, time.Since(began))
		}
		if got := describe(l.Await(t.Context(), &messages.ChangesQuery{After: maxChanges}, 0)); got != fmt.Sprint("[7 8] all=false through=", maxChanges+2) {
			t.Errorf("a query for views got %s", got)
		}
	})
}
