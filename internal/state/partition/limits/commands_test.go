package limits_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

func TestSweepKeepsToItsBudgetAndReachesEveryKey(t *testing.T) {
	w := newWorld(t, &declared{KeyRate: "1/h"})
	w.wantOrder(w.send("A", "a", "b", "c", "d", "e"), "a b c d e")
	w.Do(&messages.ConfigureLimits{Processor: "P", Limits: []*declared{{Name: "llm", PerTag: "tenant"}}})
	for budget := 1; budget <= 6; budget++ {
		state := w.State.Clone()
		for left := 5; left > 0; left -= budget {
			due := slices.Collect(timer.OfKinds(state, timer.LimitKeys))[0]
			timer.Drop(state, due)
			ctx := apply.New(state, Partition, w.Now, new(apply.Recent), nil)
			ctx.Begin()
			done := limits.SweepKeys(ctx, due, budget)
			ctx.FlushLimits()
			if keys := int(limit.Count(state)) - 1; done != min(left, budget) || keys != left-done || limit.All(state, "P")[0].Sweeping != (keys > 0) {
				t.Fatalf("with a budget of %d, a sweep of %d keys has handled %d and left %d", budget, left, done, keys)
			}
		}
	}
}

func TestDeclarationStartsOnlyTheWorkThatItNeeds(t *testing.T) {
	base := newWorld(t, &declared{Concurrency: 1})
	base.send("A", "a", "b")
	for d, want := range map[*declared][]timer.Kind{
		{Name: "llm", PerTag: "tenant", Concurrency: 1, RateLimit: "1/s"}:  nil,
		{Name: "llm", PerTag: "tenant", Concurrency: 1, KeyConcurrency: 1}: {timer.LimitKeys},
		{Name: "llm", PerTag: "region", Concurrency: 1}:                    {timer.LimitCalls},
		{Name: "other"}: {timer.LimitKeys, timer.LimitCalls},
	} {
		w := &World{T: t, State: base.State.Clone(), Now: base.Now}
		for range 2 {
			w.Do(&messages.ConfigureLimits{Processor: "P", Limits: []*declared{d}})
			var got []timer.Kind
			for due := range timer.OfKinds(w.State, timer.LimitKeys, timer.LimitCalls) {
				got = append(got, due.Kind)
			}
			if !slices.Equal(got, want) {
				t.Errorf("{%v} sets the timers %v, want %v", d, got, want)
			}
			w.Ticks()
			want = nil // a repetition changes nothing
		}
	}
}

func TestOverridesAreValidatedAndAccumulate(t *testing.T) {
	w, key := newWorld(t, &declared{KeyConcurrency: 9}), strings.Repeat("k", messages.MaxMailboxKey)
	w.Refuse(messages.Invalid, "ID", &messages.ConfigureLimits{})
	w.Refuse(messages.Invalid, "invalid", &override{Processor: "P", Name: "llm", Concurrency: Int32(-1)})
	w.Refuse(messages.Invalid, "invalid", &override{Processor: "P", Name: "llm", Key: new(key + "k")})
	for _, step := range []struct {
		change *override
		want   string
	}{{&override{Rate: new("1/s")}, "9 1/s false"}, {&override{Concurrency: Int32(2)}, "2 1/s false"}, {&override{Paused: new(true)}, "2 1/s true"}, {&override{Clear: true, Rate: new("2/s")}, "9 2/s false"}} {
		step.change.Key = &key
		w.set(step.change)
		_, keys := w.Limit("llm")
		if u := keys[0].Usage; fmt.Sprintf("%d %s %v", u.Concurrency, u.Rate, u.Paused) != step.want {
			t.Errorf("the key has {%v}, want %s", u, step.want)
		}
	}
	w.Declare()
	w.Refuse(messages.Unavailable, "llm", &override{Processor: "P", Name: "llm", Clear: true})
}

func TestPauseOfASnoozeOutlastsAnErasureButNotItsLimit(t *testing.T) {
	w := newWorld(t, &declared{})
	running := w.send("A", "a1", "a2", "a3")
	w.Ok(running[0])
	w.Answer(running[1], messages.Outcome_EXCEPTION, func(c *messages.Complete) { c.Snooze = &messages.Snooze{After: 9000, Pause: messages.PauseKey} })
	w.Do(&messages.EraseCalls{Ids: [][]byte{running[0].Call}})
	w.set(&override{Key: new("a"), Paused: new(true)})
	if _, keys := w.Limit("llm"); keys[0].Usage.PausedUntil != w.Now+9*Second {
		t.Errorf("the keys are %v", keys)
	}
	w.Declare()
	w.declare(&declared{})
	w.One(w.send("A", "a4"), "a4")

	w.Declare(&declared{Name: "llm"})
	w.set(&override{Paused: new(true)})
	w.WantStarted(w.send("A", "b1"))
	w.One(w.Declare(), "b1")
}

func TestDroppedLimitIsDeletedOnlyWithTheLastSocketOfItsProcessor(t *testing.T) {
	w := newWorld(t, &declared{})
	w.Socket("early", func(c *messages.ConfigureSocket) { c.Processor = "Q" })
	w.Do(&messages.ConfigureProcessor{Processor: "R"})
	// Q has only a socket, R only a configuration, and S only its limit.
	for _, m := range []*messages.ConfigureLimits{{Processor: "Q"}, {Processor: "R"}, {Processor: "S", Limits: []*declared{{Name: "db", KeyConcurrency: 1}}}} {
		w.Do(&messages.ConfigureLimits{Processor: m.Processor, Limits: []*declared{{Name: "db"}}})
		w.Do(m)
		if w.Ticks(); len(limit.All(w.State, m.Processor)) != 1 {
			t.Errorf("the limit of %s was deleted", m.Processor)
		}
		w.Do(&messages.ConfigureProcessor{Processor: m.Processor})
	}

	// A command sees the limits that an earlier one of its entry has declared.
	w.Entry(&messages.ConfigureLimits{Processor: "R", Limits: []*declared{{Name: "new"}}}, &messages.ConfigureLimits{Processor: "R"})
	if !limit.Load(w.State, limit.ID{Processor: "R", Name: "new"}).Dropped {
		t.Error("a new limit was not dropped")
	}
	w.Entry(&messages.ConfigureLimits{Processor: "R", Limits: []*declared{{Name: "last"}}}, &messages.RemoveProcessor{Processor: "R"})
	if w.Ticks(); len(limit.All(w.State, "R")) > 0 {
		t.Error("a new limit has outlived its processor")
	}

	ended := w.send("A", "a1")[0]
	w.Ok(ended)
	for _, k := range socket.All(w.State) {
		w.Do(&messages.RemoveSocket{Socket: k.ID})
	}
	w.Do(&messages.RemoveProcessor{Processor: "P"})
	w.Do(&messages.RemoveProcessor{Processor: "Q"})
	w.Ticks()
	if w.Do(&messages.EraseCalls{Ids: [][]byte{ended.Call}}); len(limit.All(w.State, "P")) > 0 {
		t.Error("the limit has outlived its processor")
	}
}
