package durable_test

import (
	"fmt"
	"math"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/offer"
)

// stepIn returns the first step that a command has leased.
func (w world) stepIn(r messages.Result) *messages.Start {
	w.T.Helper()
	for _, s := range Starts(r) {
		if s.Kind.IsStep() {
			return s
		}
	}
	w.T.Fatal("no step was leased")
	return nil
}

// firstStep starts the call f, and returns its first step.
func (w world) firstStep() *messages.Start {
	w.T.Helper()
	return w.stepIn(w.suspend(w.begin("f"), sends(step(1, "a"))))
}

// claimOf returns a slot's command for a step and the turn that it claims with a time.
func claimOf(s *messages.Start, time int64, changes *messages.Changes) *messages.CompleteBatch {
	first := CompleteOf(s)
	first.Result, first.Claim = []byte("7"), time
	second := CompleteOf(offer.Turn(s, first))
	second.Outcome, second.Result, second.Changes, second.Log = messages.Outcome_SUSPENDED, nil, changes, []byte("printed\n")
	return &messages.CompleteBatch{Completes: []*messages.Complete{first, second}}
}

func (w world) claim(m *messages.CompleteBatch, accepted bool) messages.Result {
	w.T.Helper()
	r := w.Do(m)
	replies := r.Reply.GetReplies().Replies
	want(w.T, "the claim is refused", replies[0].GetCompleted().ClaimRefused, !accepted)
	want(w.T, "the turn is stale", replies[1].GetCompleted().Stale, !accepted)
	return r
}

func TestSlotBuildsTheTurnThatThePartitionLeases(t *testing.T) {
	for name, w := range map[string]world{"commit": newWorld(t), "version": externalWorld(t)} {
		w.Socket("F", durably, func(c *messages.ConfigureSocket) { c.Timelimit, c.Retries = proto.Int64(77), proto.Int32(4) })
		s := w.firstStep()
		for n := uint32(2); n < 5; n++ {
			w.Later(1000)
			m := claimOf(s, w.Now-10, sends(step(n, "a")))
			r := w.claim(m, true)
			built, leased := offer.Turn(s, m.Completes[0]), Starts(r)[0]
			built.Turn.Turn.Inputs[0].Commit = leased.Turn.Turn.Inputs[0].Commit // only repairs read it
			if built.Order = leased.Order; !proto.Equal(built, leased) {
				t.Fatalf("%s: the slot runs {%v}, want {%v}", name, built, leased)
			}
			want(t, "attempt", leased.Attempt, n)
			want(t, "effects of a repeated command", len(w.Do(m).Effects), 0)
			s = w.stepIn(r)
		}
	}
}

func TestOnlyALoneStepOfTheCurrentCodeHasAnOffer(t *testing.T) {
	for name, lease := range map[string]func(w world) *messages.Start{
		"an earlier level": func(world) *messages.Start {
			w := worldAt(t, messages.LevelTurnClaims-1)
			return w.firstStep()
		},
		"parallel steps": func(w world) *messages.Start {
			return w.stepIn(w.suspend(w.begin("f"), sends(step(1, "a"), step(2, "b"))))
		},
		"an open child": func(w world) *messages.Start {
			w.suspend(w.begin("f"), sends(submit(1, "A"), submit(2, "A")))
			w.Ok(w.child("f", 1))
			return w.stepIn(w.suspend(w.leased(ID("f")), sends(step(3, "a"))))
		},
		"an older commit": func(w world) *messages.Start {
			first := w.begin("f")
			w.deploy("c2")
			return w.stepIn(w.suspend(first, sends(step(1, "a"))))
		},
		"a durable method": func(w world) *messages.Start {
			w.Method("pay", messages.FunctionKind_FUNCTION_DURABLE_METHOD)
			return w.stepIn(w.suspend(w.Invoke("pay", "ada", "f")[0], sends(step(1, "a"))))
		},
		"a second attempt": func(w world) *messages.Start { return w.stepIn(w.Answer(w.firstStep(), messages.Outcome_RELEASED)) },
	} {
		if s := lease(newWorld(t)); offer.Of(s) != nil {
			t.Errorf("%s: the step has an offer", name)
		}
	}
}

func TestRefusedClaimKeepsTheStepsResultAndNothingOfTheTurn(t *testing.T) {
	id := ID("f").Bytes()
	for name, disturb := range map[string]func(w world){
		"cancellation":   func(w world) { w.Cancel("f") },
		"pause":          func(w world) { w.Do(&messages.Steer{Workflow: id, Pause: true}) },
		"awaited answer": func(w world) { w.Do(answerOf("f", "go", "1", "1")) },
		"unread answer":  func(w world) { w.Do(answerOf("f", "other", "1", "1")) },
		"deadline":       func(w world) { w.Later(1000) },
		"deployment":     func(w world) { w.Do(versions("c2")) },
		"upgrade":        func(w world) { w.deploy("c2"); w.Do(&messages.Steer{Workflow: id, Upgrade: true}) },
		"rewind":         func(w world) { w.Do(&messages.RewindCall{Call: id, From: "a", Key: "k"}) },
		"closed window":  func(w world) { w.Grant("a/1", "s", 0) },
		"slot with other code": func(w world) {
			w.Do(&messages.Grant{Session: "a/1", Slot: "s", Processor: "P", Commit: "c2", Window: 1, Node: "a"})
		},
		"disk hold":        func(w world) { w.Do(&messages.SetDiskHold{On: true}) },
		"paused processor": func(w world) { c := versions("c1"); c.Status = "paused"; w.Do(c) },
	} {
		for _, window := range []uint32{1, 2} { // with 2, a woken parent is leased before the claim arrives
			t.Run(fmt.Sprint(name, "/", window), func(t *testing.T) {
				w, changes := newWorld(t), awaits("go")
				w.Grant("a/1", "s", window)
				changes.Requests, changes.Deadline = sends(step(1, "a")).Requests, w.Now+1000
				m := claimOf(w.stepIn(w.suspend(w.begin("f"), changes)), w.Now, &messages.Changes{Items: texts("1")})
				disturb(w)
				w.claim(m, false)
				want(t, "the step's state", w.GetID(w.childID("f", 1)).State, messages.CallState_FINISHED)
				w.Do(&messages.SetDiskHold{})
				w.Do(&messages.Steer{Workflow: id})
				w.deploy("c1")
				want(t, "the next attempt", w.leased(ID("f")).Attempt, 3)
				want(t, "the late turn is stale", w.Do(m.Completes[1]).Reply.GetCompleted().Stale, true)
				want(t, "items", w.items("f"), "")
			})
		}
	}
}

func TestClaimedTimeIsRecentAndNeverGoesBackwards(t *testing.T) {
	for _, test := range []struct {
		elapsed, age int64
		accepted     bool
	}{{100, 0, true}, {100, -1, false}, {100, 100, true}, {100, 101, false}, {1e6, 250_000, true}, {1e6, 250_001, false}} {
		w := newWorld(t)
		s := w.firstStep()
		w.Later(test.elapsed)
		w.claim(claimOf(s, w.Now-test.age, awaits("go")), test.accepted)
	}
}

func TestStepWithoutAPlainResultCannotClaim(t *testing.T) {
	for _, result := range [][]byte{[]byte("{"), BlobOf("x").Stored()} {
		w := newWorld(t)
		StoreBlobs(func(m proto.Message) *messages.Reply { return w.Do(m).Reply }, messages.BlobsIn(result))
		m := claimOf(w.firstStep(), w.Now, nil)
		m.Completes[0].Result = result
		w.claim(m, false)
	}
}

func TestRefusalUsesNoRetryAndEndsTheOffersOfItsRound(t *testing.T) {
	w, changes := newWorld(t), sends(step(2, "b"))
	changes.Items = texts("1")
	m := claimOf(w.firstStep(), w.Now+1, changes)
	w.claim(m, false)
	again := w.turn("f", "1 7")
	want(t, "failed attempts", again.Tries+again.Crashes+again.Lost, 0)
	m.Completes[1].Attempt = again.Attempt
	second := w.stepIn(w.Do(m.Completes[1]))
	want(t, "offer", offer.Of(second), nil)
	want(t, "the step's attempt", second.Attempt, 1)
	want(t, "items", w.items("f"), "1")
	want(t, "output", partition.Logs(w.State, ID("f"), 0)[0].Text, "printed\n")
	w.Ok(second)
	w.suspend(w.leased(ID("f")), &messages.Changes{ContinueAsNew: JSONArgs("1")})
	w.claim(claimOf(w.stepIn(w.suspend(w.turn("f"), sends(step(1, "a")))), w.Now, nil), true)
}

func TestUnusedOfferSkipsNoAttempt(t *testing.T) {
	for _, outcome := range []messages.Outcome{messages.Outcome_OK, messages.Outcome_EXCEPTION, messages.Outcome_TIMEOUT} {
		w := newWorld(t)
		w.Answer(w.firstStep(), outcome)
		want(t, "the attempt after "+outcome.String(), w.leased(ID("f")).Attempt, 2)
	}
}

func TestLostSlotMayHaveUsedTheReservedAttempt(t *testing.T) {
	w := newWorld(t)
	m := claimOf(w.firstStep(), w.Now, nil)
	w.Do(&messages.EndSession{Session: "a/1"})
	w.Ok(w.Grant("b/1", "s", 1)[0])
	want(t, "effects of the late claim", len(w.Do(m).Effects), 0)
	want(t, "attempt", w.turn("f", `1 "done"`).Attempt, 3)
}

func TestClaimedTurnIsRepeatedWithItsTimeAndInput(t *testing.T) {
	w := newWorld(t)
	m := claimOf(w.firstStep(), w.Now, nil)
	w.Later(500)
	claimed := w.One(Starts(w.Do(m.Completes[0])), "f")
	w.Cancel("f")
	w.Answer(claimed, messages.Outcome_CRASH)
	again := w.One(w.Grant("a/1", "s", 1), "f")
	want(t, "the same turn", proto.Equal(again.Turn.Turn, claimed.Turn.Turn) && !again.Claimed, true)
	w.suspend(again, nil)
	w.turn("f", "cancel")
}

func TestClaimReachesNeitherAForcedCallNorItsRerun(t *testing.T) {
	w := newWorld(t)
	second := w.stepIn(w.claim(claimOf(w.firstStep(), w.Now, sends(step(2, "b"))), true))
	w.Do(&messages.Cancel{Call: ID("f").Bytes(), Force: true})
	m := claimOf(second, w.Now, sends(step(3, "c")))
	w.claim(m, false)
	w.Is("f", messages.CallState_CANCELLED)
	w.Do(&messages.RerunCall{Call: EnqueueOf("F", "again"), Of: ID("f").Bytes(), FromTurn: 2})
	second = w.stepIn(w.suspend(w.turn("again", "1 7"), sends(step(2, "b"))))
	want(t, "effects of the old claim", len(w.Do(m).Effects), 0)
	w.claim(claimOf(second, w.Now, nil), true)
}

func TestRateLimitsAndAPausedSocketDelayNoClaimedTurn(t *testing.T) {
	w, limited := newWorld(t), versions("c1")
	first := w.begin("f")
	limited.Ratelimit = "1/h"
	w.Do(limited)
	s := w.stepIn(w.suspend(first, sends(step(1, "a"))))
	w.Socket("F", durably, LimitedTo("1/h"), func(c *messages.ConfigureSocket) { c.Paused = true })
	w.claim(claimOf(s, w.Now, sends(step(2, "b"))), true)
	want(t, "the next step's state", w.GetID(w.childID("f", 2)).State, messages.CallState_QUEUED)
}

func TestClaimDoesNotShortenASleep(t *testing.T) {
	w, changes := newWorld(t), sends(step(2, "b"))
	wakes := func() int64 { return journal.MustLoad(w.State, w.Get("f").Seq).Deadline }
	s, began := w.firstStep(), w.Now
	changes.Deadline = began + 1e6
	w.Later(300)
	s = w.stepIn(w.claim(claimOf(s, began, changes), true))
	want(t, "timer", wakes(), w.Now+1e6)
	want(t, "recorded deadline", w.journal("f").Turns[1].Deadline, changes.Deadline)

	w.Ok(s)
	changes.Requests[0] = step(3, "c")
	s = w.stepIn(w.suspend(w.leased(ID("f")), changes))
	want(t, "timer after an ordinary turn", wakes(), w.Now+1e6)

	w.Later(300)
	w.claim(claimOf(s, w.Now-300, &messages.Changes{Deadline: math.MaxInt64}), true)
	want(t, "the latest possible timer", wakes(), math.MaxInt64)
}

func TestStepsGoBeforeNewCalls(t *testing.T) {
	routed := externalWorld(t)
	routed.Do(versions(v1, v2))
	plain := newWorld(t)
	plain.Grant("a/1", "s", 1)
	for _, w := range []world{plain, routed} {
		first := w.begin("f")
		w.Send("F", "g")
		next, steps := Starts(w.suspend(first, sends(step(1, "a"))))[0], uint32(0)
		for ; next.Kind.IsStep() && steps < 100; steps++ {
			next = Starts(w.claim(claimOf(next, w.Now, sends(step(steps+2, "a"))), true))[1]
		}
		if steps < 15 || steps > 31 {
			t.Errorf("%d steps started before the next call, want 15 to 31", steps)
		}
	}
}

func TestOnlyTheStepsSlotIsOfferedTheNextAttempt(t *testing.T) {
	w := newWorld(t)
	w.firstStep()
	w.Grant("b/1", "s", 1)
	offered := func(session, call string, attempt uint32) bool {
		l, _ := slot.Load(w.State, slot.Name{Session: session, Slot: "s"})
		commit, ok := durable.OfferedCommit(w.State, l, ID(call), attempt)
		return ok && commit == "c1"
	}
	want(t, "the step's slot", offered("a/1", "f", 2), true)
	want(t, "another slot", offered("b/1", "f", 2), false)
	want(t, "another call", offered("a/1", "g", 2), false)
	want(t, "another attempt", offered("a/1", "f", 3), false)
	w.Send("A", "task")
	want(t, "a task", offered("a/1", "task", 1), false)
	ended := world{&World{T: t, State: w.State.Clone(), Now: w.Now}}
	ended.force("f")
	l, _ := slot.Load(ended.State, slot.Name{Session: "a/1", Slot: "s"})
	_, ok := durable.OfferedCommit(ended.State, l, ID("f"), 2)
	want(t, "a call that has ended", ok, false)
	w.Cancel("f")
	want(t, "after another lease", offered("a/1", "f", 2), false)
}

func TestTurnWithMoreRequestsOffersNothing(t *testing.T) {
	w, changes := newWorld(t), sends(step(1, "a"))
	changes.More = true
	want(t, "offer", offer.Of(w.stepIn(w.suspend(w.begin("f"), changes))), nil)
	want(t, "attempt", w.turn("f").Attempt, 2)
}

// The record of a claimed turn is written late. Whatever follows the claim in its command must see it.
func TestEveryOutcomeAfterAClaimSeesTheLease(t *testing.T) {
	const running, queued = messages.CallState_RUNNING, messages.CallState_QUEUED
	for name, c := range map[string]struct {
		change func(turn *messages.Complete)
		reply  messages.CallState // 0 for a rejection
		stored messages.CallState
	}{
		"the turn":        {func(*messages.Complete) {}, queued, queued},
		"a cost":          {func(turn *messages.Complete) { turn.Cost = new(int64(5)) }, queued, queued},
		"another attempt": {func(turn *messages.Complete) { turn.Attempt++ }, running, running},
		"another session": {func(turn *messages.Complete) { turn.Session = "b/1" }, running, running},
		"another slot":    {func(turn *messages.Complete) { turn.Slot = "t" }, running, running},
		"a restart": {func(turn *messages.Complete) {
			turn.Outcome, turn.Restart, turn.Changes = messages.Outcome_RELEASED, true, nil
		}, running, running},
		"a missing value": {func(turn *messages.Complete) {
			turn.Outcome, turn.Result = messages.Outcome_OK, messages.Reference{Size: 1 << 20}.Value()
		}, 0, running},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			m := claimOf(w.firstStep(), w.Now, sends(step(2, "a")))
			c.change(m.Completes[1])
			want(t, "reply", w.Do(m).Reply.GetReplies().Replies[1].GetCompleted().GetState(), c.reply)
			want(t, "stored state", w.Get("f").State, c.stored)
		})
	}
}
