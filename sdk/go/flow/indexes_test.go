package flow_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flowtest"
)

type member struct {
	Email string `json:"email,omitempty"`
	Score int    `json:"score,omitempty"`
	Note  string
}

func TestActorsAreFoundByTheirIndexes(t *testing.T) {
	t.Parallel()
	const put, rank = flow.Method[member, none]("t.Member.put"), flow.Method[none, int]("t.Member.rank")
	n, ctx := flowtest.Start(t,
		flow.HandleMethod(put, func(m *member, _ *flow.Tx, to member) (none, error) { *m = to; return none{}, nil }, flow.Unique("email")),
		flow.HandleMethod(rank, func(m *member, tx *flow.Tx, _ none) (rank int, _ error) {
			for _, err := range flow.FindActors[member](tx, flow.ThisCall(tx).Client(), "t.Member", flow.Lookup{Field: "score", Start: m.Score}) {
				if rank++; err != nil {
					return 0, err
				}
			}
			return rank, nil
		}, flow.Index("score"))), t.Context()
	find := func(l flow.Lookup) (ids []string) {
		for e, err := range flow.FindActors[member](ctx, n.Client, "t.Member", l) {
			ids = append(ids, must(e, err).Key)
			equal(t, e.Value.Note, e.Key)
		}
		return ids
	}

	var all sync.WaitGroup
	var winners atomic.Int32
	for i := range 100 {
		all.Add(1)
		go func() {
			defer all.Done()
			id := fmt.Sprint(i)
			_, err := put.Run(ctx, n.Client, id, member{"ada@example.com", i, id})
			if err == nil {
				winners.Add(1)
				return
			}
			is(t, err, flow.ErrNotUnique, "email")
			must(put.Run(ctx, n.Client, id, member{"", i, id}))
		}()
	}
	all.Wait()
	must(put.Run(ctx, n.Client, "last", member{"", 100, "last"}))
	equal(t, winners.Load(), 1)
	equal(t, len(find(flow.Lookup{Field: "email", Equals: "ada@example.com"})), 1)
	equal(t, len(find(flow.Lookup{Field: "score"})), 101)
	equal(t, find(flow.Lookup{Field: "score", Equals: 0}), []string{"0"}) // its state omits the field
	equal(t, find(flow.Lookup{Field: "score", Start: 9, Stop: 12, Reverse: true, Limit: 2}), []string{"11", "10"})
	equal(t, must(rank.Run(ctx, n.Client, "98", none{})), 3)
	failures := 0
	for _, err := range flow.FindActors[member](ctx, n.Client, "t.Member", flow.Lookup{Field: "Note", Equals: "1"}) {
		is(t, err, flow.ErrInvalid, "email, score")
		failures++
	}
	equal(t, failures, 1)
}

func TestAnIndexComparesTimesByValue(t *testing.T) {
	t.Parallel()
	type booking struct{ At time.Time }
	const book = flow.Method[time.Time, none]("t.Booking.book")
	n, ctx := flowtest.Start(t, flow.HandleMethod(book, func(b *booking, _ *flow.Tx, at time.Time) (none, error) { b.At = at; return none{}, nil }, flow.Unique("At"))), t.Context()
	early := time.Date(2027, 2, 1, 1, 0, 0, 0, time.FixedZone("", 5*3600)) // its text sorts after the later one
	must(book.Run(ctx, n.Client, "early", early))
	must(book.Run(ctx, n.Client, "late", early.Add(time.Hour).UTC()))
	is(t, errorOf(book.Run(ctx, n.Client, "same", early.UTC())), flow.ErrNotUnique, "At")
	for want, lookup := range map[string]flow.Lookup{"early late ": {Field: "At"}, "early ": {Field: "At", Equals: early.UTC()}, "late ": {Field: "At", Start: early.Add(time.Minute)}} {
		got := ""
		for e, err := range flow.FindActors[booking](ctx, n.Client, "t.Booking", lookup) {
			got += must(e, err).Key + " "
		}
		equal(t, got, want)
	}
}
