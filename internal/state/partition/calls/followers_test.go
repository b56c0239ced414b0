package calls_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func TestFollowersShareTheOutcomeAndFireNoPlugs(t *testing.T) {
	w := NewWorld(t)
	w.Socket("B")
	w.Socket("A", KeyedBy(&messages.KeyRules{Busy: messages.BusyJoin}), func(c *messages.ConfigureSocket) {
		c.Plugs = []*messages.PlugTo{{Plug: "p", Type: messages.ResultPlug, Target: "B", Partition: uint32(Partition)}}
	}, Keeping(&messages.Retention{Calls: 1}))
	w.Grant("n/1", "s", 4)
	leader := w.One(w.SendKeyed("A", "k", "leader", "left"), "leader")
	for i := range 40 { // more than end with their leader
		w.SendKeyed("A", "k", fmt.Sprint(i))
	}
	wantCause(w, "0", partition.Follower)
	w.Cancel("left")
	effects := append(w.Ok(leader).Effects, w.Ticks()...)
	ended := EffectsOf[*messages.Ended](effects)
	if last := ended[len(ended)-1].Call; len(ended) != 41 || string(last.Result) != `"done"` || messages.CallIDFrom(last.Leader) != ID("leader") {
		t.Errorf("%d calls ended, the last as %v", len(ended), last)
	}
	w.One(EffectsOf[*messages.Start](effects), "done")
	wantNoKeys(w)
}

func TestNewestFollowerReplacesACancelledLeader(t *testing.T) {
	w := keyedWorld(t, &messages.KeyRules{Busy: messages.BusyJoin})
	w.Grant("n/1", "s", 4)
	a := w.One(w.SendKeyed("A", "k", "a", "b", "c"), "a")
	w.Cancel("a")
	w.WantStarted(w.SendKeyed("A", "k", "d"))
	w.Answer(w.One(Starts(w.Ok(a)), "c"), messages.Outcome_BAD_RESULT)
	for _, name := range []string{"b", "c", "d"} {
		if c := w.Is(name, IsFailed); c.Error.Type != "bad_result" {
			t.Errorf("call %s failed with %v", name, c.Error)
		}
	}
	wantNoKeys(w)
}

func TestReplaceCancelsMoreCallsThanOneCommandCan(t *testing.T) {
	w := keyedWorld(t, &messages.KeyRules{Concurrency: 1})
	w.SendKeyed("A", "other", "bystander")
	const old = 2*apply.MaxWork + 10
	for i := range old {
		w.SendKeyed("A", "k", fmt.Sprint(i))
	}
	w.Socket("A", KeyedBy(&messages.KeyRules{Busy: messages.BusyReplace}))
	w.Grant("n/1", "s", 4)
	w.SendKeyed("A", "k", "newest")
	w.Ticks()
	for i := range old {
		w.Is(fmt.Sprint(i), IsCancelled)
	}
	w.Is("bystander", IsRunning)
	w.Is("newest", IsQueued)
}

func TestReplaceCancelsTheOpenCalls(t *testing.T) {
	w := keyedWorld(t, &messages.KeyRules{Busy: messages.BusyReplace})
	w.Grant("n/1", "s", 4)
	a := w.One(w.SendKeyed("A", "k", "a", "b", "c"), "a")
	w.Is("a", IsCancelled)
	w.Is("b", IsCancelled)
	w.One(Starts(w.Ok(a)), "c")
}

func TestDebounceRunsTheNewestCall(t *testing.T) {
	w := keyedWorld(t, &messages.KeyRules{Debounce: 3000, MaxWait: 5000})
	w.Grant("n/1", "s", 4)
	for _, name := range []string{"a", "b"} {
		w.WantStarted(append(w.SendKeyed("A", "k", name), w.After(2*Second)...))
	}
	w.SendKeyed("A", "k", "c")
	wantCause(w, "c", "debounce")
	c := w.One(w.After(Second), "c") // max_wait
	w.SendKeyed("A", "k", "d", "e")
	w.Ok(c)
	w.Is("a", IsFinished)
	w.Is("b", IsFinished)
	w.Cancel("e")
	w.WantStarted(w.After(3*Second - 1))
	w.Ok(w.One(w.After(1), "d"))
	wantNoKeys(w)
}

func TestCacheReusesResultsOfTheSameCodeAndArguments(t *testing.T) {
	w := keyedWorld(t, &messages.KeyRules{Cache: 10_000})
	w.Grant("n/1", "s", 4)
	send := func(name, value string) messages.Result {
		e := EnqueueOf("A", name)
		e.Arguments = JSONArgs(value)
		return w.Do(e)
	}
	w.Answer(w.One(Starts(send("failed", "1")), "1"), messages.Outcome_BAD_RESULT)
	first := w.One(Starts(send("first", "1")), "1")
	w.WantStarted(Starts(send("joined", "1")))
	large := w.Put(LargeText("result"))
	w.Answer(first, messages.Outcome_OK, func(c *messages.Complete) { c.Result = large })
	if r := send("hit", "1"); r.Reply.GetEnqueued().State != IsFinished || !slices.Equal(w.Get("hit").Result, large) {
		t.Errorf("reply = %v", r.Reply)
	}
	w.Ok(w.One(Starts(send("other", "2")), "2"))
	w.After(10 * Second)
	wantNoKeys(w)
	w.Ok(w.One(Starts(send("expired", "1")), "1"))
	w.Do(&messages.ConfigureProcessor{Processor: "P", Commit: "c2", Status: "running"})
	if state := send("new code", "1").Reply.GetEnqueued().State; state != IsQueued {
		t.Errorf("the call on new code is %s", state)
	}
}

func TestRollbackDoesNotReuseAResultOfTheNewerCode(t *testing.T) {
	w := keyedWorld(t, &messages.KeyRules{Cache: 10_000})
	w.Send("A", "a")
	w.Do(&messages.ConfigureProcessor{Processor: "P", Commit: "c2", Status: "running"})
	w.Ok(w.One(Starts(w.Do(&messages.Grant{Session: "n/1", Slot: "s", Processor: "P", Commit: "c2", Window: 1, Node: "n"})), "a"))
	w.Do(&messages.ConfigureProcessor{Processor: "P", Commit: "c1", Status: "running"})
	same := EnqueueOf("A", "same")
	same.Arguments = JSONArgs(`"a"`)
	equal(t, "state", w.Do(same).Reply.GetEnqueued().State, IsQueued)
}
