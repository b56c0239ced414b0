package flow_test

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flowtest"
)

func TestAMethodCommitsAllOrNothing(t *testing.T) {
	t.Parallel()
	const (
		act, peek flow.Method[string, int] = "t.Stock.act", "t.Stock.peek"
		tick                               = flow.Method[none, none]("t.Stock.tick")
		child                              = flow.Socket[any, none]("t.child")
	)
	var children atomic.Int32
	run := func(s *Stock, tx *flow.Tx, what string) (int, error) {
		if what == "read" {
			return s.Held, nil
		}
		s.Held++
		switch child.Submit(tx, tx.ActorID()); what {
		case "fail":
			return 0, ErrDeclined
		case "panic":
			panic("broken")
		case "unencodable":
			child.Submit(tx, func() {})
		case "remind":
			tx.RemindEvery(tick, time.Hour)
		case "delete":
			tx.DeleteState()
		}
		return s.Held, nil
	}
	n, ctx := flowtest.Start(t, flow.HandleMethod(act, run), flow.HandleMethod(peek, run, flow.ReadOnly()),
		flow.HandleMethod(tick, func(s *Stock, tx *flow.Tx, _ none) (none, error) {
			if s.Held += 10; s.Held > 30 {
				tx.CancelReminder(tick)
			}
			return none{}, nil
		}, flow.Expire(24*time.Hour)),
		flow.HandleTask(child, func(context.Context, any) (none, error) { children.Add(1); return none{}, nil })), t.Context()
	equal(t, must(peek.Run(ctx, n.Client, "a", "read")), 0) // the class has now reached its partition
	post(t, n, "Actors/Set", map[string]any{"class": "t.Stock", "actorId": "a", "state": `{"held": 1, "newer": [1.0]}`})
	equal(t, must(peek.Run(ctx, n.Client, "a", "read")), 1)
	is(t, errorOf(act.Run(ctx, n.Client, "a", "fail")), ErrDeclined)
	is(t, errorOf(act.Run(ctx, n.Client, "a", "panic")), flow.ErrPanic)
	is(t, errorOf(act.Run(ctx, n.Client, "a", "unencodable")), flow.ErrBadResult)
	is(t, errorOf(peek.Run(ctx, n.Client, "a", "write")), flow.ErrorType("read_only"))
	equal(t, must(act.Run(ctx, n.Client, "a", "remind")), 2)
	n.Advance(10 * time.Hour)
	equal(t, children.Load(), 1)
	equal(t, post(t, n, "Actors/Get", map[string]any{"class": "t.Stock", "actorId": "a"})["state"], any(`{"Held":32,"newer":[1.0]}`))
	must(act.Run(ctx, n.Client, "a", "delete"))
	equal(t, must(act.Run(ctx, n.Client, "a", "read")), 0)
	post(t, n, "Actors/Set", map[string]any{"class": "t.Stock", "actorId": "a", "state": `{"Held": "many"}`})
	is(t, errorOf(act.Run(ctx, n.Client, "a", "read")), flow.ErrBadValue, "state", "Held")
}

func TestAStoredMapAgreesWithAGoMap(t *testing.T) {
	t.Parallel()
	type key struct {
		Score int
		Name  string
	}
	const stored, play = flow.StoredMap[key, []int]("ranking"), flow.Method[uint64, none]("t.Board.play")
	compare := func(a, b key) int { return cmp.Or(cmp.Compare(a.Score, b.Score), cmp.Compare(a.Name, b.Name)) }
	var committed atomic.Value
	committed.Store(map[key]int{})
	n := flowtest.Start(t, flow.HandleMethod(play, func(_ *struct{}, tx *flow.Tx, seed uint64) (none, error) {
		r, model := rand.New(rand.NewPCG(seed, 1)), maps.Clone(committed.Load().(map[key]int))
		pick := func() *key { return &key{r.IntN(600) - 300, []string{"", "a", "é", "a\"b"}[r.IntN(4)]} }
		for i := range 500 {
			switch k := *pick(); r.IntN(10) {
			case 0:
				stored.Delete(tx, k)
				delete(model, k)
			case 1:
				v, ok, err := stored.Get(tx, k)
				if want, has := model[k]; err != nil || ok != has || ok && v[0] != want {
					t.Errorf("seed %d: %v is %v, want %d: %v", seed, k, v, want, err)
				} else if ok {
					v[0], model[k] = -i, -i
				}
			default:
				stored.Set(tx, k, []int{i})
				model[k] = i
			}
		}
		for _, q := range []flow.Range[key]{{Start: pick(), Limit: 7}, {Stop: pick(), Reverse: true, Limit: 7}, {Start: pick(), Stop: pick()}, {Reverse: seed%2 == 0}} {
			keys := slices.SortedFunc(maps.Keys(model), compare)
			if q.Reverse {
				slices.Reverse(keys)
			}
			var got, want []flow.Entry[key, []int]
			for _, k := range keys {
				if (q.Start == nil || compare(k, *q.Start) >= 0) && (q.Stop == nil || compare(k, *q.Stop) < 0) && (q.Limit == 0 || len(want) < q.Limit) {
					want = append(want, flow.Entry[key, []int]{Key: k, Value: []int{model[k]}})
				}
			}
			for e, err := range stored.Range(tx, q) {
				got = append(got, must(e, err))
			}
			equal(t, got, want)
		}
		if seed == 3 {
			return none{}, ErrDeclined
		}
		committed.Store(model)
		return none{}, nil
	}))
	for seed := range uint64(9) {
		if _, err := play.Run(t.Context(), n.Client, "weekly", seed); (err != nil) != (seed == 3) {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	if size := len(committed.Load().(map[key]int)); size <= 1000 {
		t.Errorf("%d entries fit in one page", size)
	}
}

func TestWatchersGetCommittedNotifications(t *testing.T) {
	t.Parallel()
	const say = flow.Method[string, none]("t.Room.say")
	n, ctx := flowtest.Start(t, flow.HandleMethod(say, func(_ *Stock, tx *flow.Tx, text string) (none, error) {
		if text != "delete" {
			tx.Notify(text)
		}
		switch text {
		case "field":
			flow.StoredMap[int, int]("Held").Set(tx, 1, 1)
		case "long key":
			flow.StoredMap[string, int]("m").Set(tx, strings.Repeat("k", 513), 1)
		case "reset":
			tx.DeleteState()
			flow.StoredMap[int, int]("m").Set(tx, 1, 1)
		case "delete", "farewell":
			tx.DeleteState()
		}
		return none{}, nil
	})), t.Context()
	must(say.Run(ctx, n.Client, "a", "early"))
	w := must(flow.Watch[string](ctx, n.Client, "t.Room", "a", ""))
	must(say.Run(ctx, n.Client, "a", "one"))
	is(t, errorOf(say.Run(ctx, n.Client, "a", "field")), flow.ErrBadValue, "new name")
	is(t, errorOf(say.Run(ctx, n.Client, "a", "long key")), flow.ErrBadResult, "limit 512")
	is(t, errorOf(say.Run(ctx, n.Client, "a", "reset")), flow.ErrBadResult, "would be lost")
	is(t, errorOf(say.Run(ctx, n.Client, "a", "farewell")), flow.ErrBadResult, "would reach nobody")
	must(say.Run(ctx, n.Client, "a", "two"))
	equal(t, must(w.Next(ctx)), "one")
	equal(t, must(must(flow.Watch[string](ctx, n.Client, "t.Room", "a", w.Offset())).Next(ctx)), "two")
	equal(t, must(must(flow.Watch[string](ctx, n.Client, "t.Room", "a", "0")).Next(ctx)), "early")
	must(say.Run(ctx, n.Client, "a", "delete"))
	is(t, errorOf(flow.Watch[string](ctx, n.Client, "t.Room", "a", w.Offset())), flow.ErrGone)
}

func TestMethodsThatRunAheadKeepTheirOrder(t *testing.T) {
	t.Parallel()
	const take, outside = flow.Method[int, int]("t.Limiter.take"), flow.Socket[int, int]("t.outside")
	var early, sent atomic.Int32
	queued := make(chan struct{})
	n, ctx := flowtest.Start(t, flow.HandleTask(outside, func(_ context.Context, i int) (int, error) { sent.Add(1); return i, nil }),
		flow.HandleMethod(take, func(s *Stock, tx *flow.Tx, i int) (_ int, err error) {
			<-queued
			switch s.Held++; i % 10 {
			case 3:
				err = ErrDeclined
			case 5:
				panic("broken")
			case 7:
				if _, err = outside.Enqueue(tx, flow.ThisCall(tx).Client(), i); err != nil {
					early.Add(1)
				}
			}
			return s.Held, err
		}, flow.RunAhead())), t.Context()
	var calls []*flow.Call[int]
	for i := range 100 {
		calls = append(calls, must(take.Enqueue(ctx, n.Client, "a", i)))
	}
	close(queued)
	want := 0
	for _, call := range calls {
		if got, err := call.Result(ctx); !errors.Is(err, ErrDeclined) && !errors.Is(err, flow.ErrPanic) {
			want++
			equal(t, must(got, err), want)
		}
	}
	n.Advance(0)
	equal(t, want, 80)
	equal(t, sent.Load(), 10)
	t.Logf("%d methods were repeated because they sent a request too early", early.Load())
}
