package durable_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

func step(number uint32, name string) *messages.Request {
	return &messages.Request{Kind: messages.RequestKind_REQUEST_STEP, Number: number, Target: name, Digest: submit(number, name).Digest, Awaited: true}
}

func texts(items ...string) (all [][]byte) {
	for _, item := range items {
		all = append(all, []byte(item))
	}
	return all
}

// emit appends items as the numbered command of an attempt, and reports whether the lease was valid.
func (w world) emit(s *messages.Start, number uint64, items ...string) bool {
	w.T.Helper()
	result := w.Do(&messages.AppendItems{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Number: number, Items: texts(items...)})
	return !result.Reply.GetCompleted().Stale
}

func (w world) items(name string) string {
	w.T.Helper()
	page, err := partition.Items(w.State, &messages.ItemsRequest{Id: ID(name).String()})
	if err != nil {
		w.T.Fatal(err)
	}
	return strings.Join(page.Items, " ")
}

func TestStepStartNamesItsParentsRequest(t *testing.T) {
	w := newWorld(t)
	first := w.begin("f")
	w.suspend(first, sends(step(1, "download")))
	w.Waits("f", "waiting for step download")
	s := w.child("f", 1)
	wanted := &messages.StepStart{Parent: ID("f").Bytes(), Kind: messages.FunctionKind_FUNCTION_DURABLE, Request: 1, Name: "download"}
	if !s.Kind.IsStep() || !proto.Equal(s.Turn.Step, wanted) || !proto.Equal(s.Arguments, first.Arguments) || s.Function != first.Function {
		t.Fatalf("the step starts with %v", s)
	}
	want(t, "turn", s.Turn.Turn.Number, 2)
	want(t, "tag", s.Turn.Tag, first.Attempt)
	want(t, "recorded attempt", s.Turn.History[0].Attempt, first.Attempt)
	w.Ok(s)
	w.Commit(w.turn("f", `1 "done"`), &messages.Changes{})
	w.wantPins("")
}

func TestRetryNowReachesAStepBehindManyOpenChildren(t *testing.T) {
	w := newWorld(t)
	var delayed []*messages.Request
	for i := range uint32(messages.MaxRequests) {
		r := submit(i+1, "A")
		r.Delay, r.Ordinal = 3_600_000, i
		delayed = append(delayed, r)
	}
	changes := sends(delayed...)
	changes.More = true
	w.suspend(w.begin("f"), changes)
	const last = messages.MaxRequests + 1
	charge := step(last, "charge")
	charge.Policy = &messages.StepPolicy{Retries: proto.Uint32(1), Retrydelay: proto.Int64(60_000)}
	w.suspend(w.leased(ID("f")), sends(charge))
	w.Answer(w.child("f", last), messages.Outcome_EXCEPTION)
	want(t, "state in the delay", w.GetID(w.childID("f", last)).State, messages.CallState_QUEUED)
	w.Do(&messages.RetryNow{Call: ID("f").Bytes()})
	want(t, "state after the request", w.GetID(w.childID("f", last)).State, messages.CallState_RUNNING)
}

func TestRoundOfVersionOneCannotRunSteps(t *testing.T) {
	w := worldAt(t, messages.LevelReplay2-1)
	changes := sends(step(1, "a"))
	changes.Items = texts("1")
	w.suspend(w.begin("f"), changes)
	want(t, "outcome", w.leased(ID("f")).Turn.Turn.Inputs[0].State, messages.CallState_FAILED)
	want(t, "items", w.items("f"), "")
}

func TestStepIgnoresTheSettingsOfItsFunction(t *testing.T) {
	w := newWorld(t)
	w.Socket("F", durably, func(c *messages.ConfigureSocket) {
		c.Ratelimit, c.Timelimit, c.Keys = "1/h", proto.Int64(5), &messages.KeyRules{Concurrency: 1}
		c.Plugs = []*messages.PlugTo{{Plug: "p", Name: "p", Type: messages.ResultPlug, Target: "A", Partition: uint32(Partition)}}
	})
	retried := step(2, "b")
	retried.Policy = &messages.StepPolicy{Retries: proto.Uint32(1), Timelimit: proto.Int64(70)}
	w.suspend(w.begin("f"), sends(step(1, "a"), retried))
	want(t, "default limit", w.child("f", 1).Timelimit, 0)
	want(t, "own limit", w.child("f", 2).Timelimit, 70)
	w.fail(w.child("f", 2))
	want(t, "attempt", w.child("f", 2).Attempt, 2)
	w.Ok(w.child("f", 1))
	want(t, "calls of the plug's target", partition.Count(w.State, "A").Running, 0)
}

func TestStepsPreferTheParentsSlotAndThenItsNode(t *testing.T) {
	w := newWorld(t)
	first := w.begin("f")
	w.Grant("b/1", "s", 1)
	w.Grant("a/1", "t", 1)
	var got []string
	for _, s := range Starts(w.suspend(first, sends(step(1, "a"), step(2, "a"), step(3, "a")))) {
		got = append(got, fmt.Sprint(s.Session, s.Slot, len(s.Turn.History)))
	}
	want(t, "slots and histories", fmt.Sprint(got), "[a/1s0 a/1t1 b/1s1]")
}

func TestFailedReplayOfAStepStallsItsParentUntilItIsResumed(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(step(1, "a"), step(2, "b")))
	w.stall(w.child("f", 1), "turn 1: differs")
	w.stall(w.child("f", 2), "turn 1: differs")
	want(t, "reason", w.Get("f").Stalled, "step a: turn 1: differs")
	want(t, "cause", w.GetID(w.childID("f", 2)).Cause, partition.Stalled)
	w.Do(&messages.Steer{Workflow: ID("f").Bytes()})
	want(t, "retries used", w.child("f", 1).Tries+w.child("f", 2).Tries, 0)
}

func TestStepThatStallsDuringATurnIsTriedAgainAfterIt(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(step(1, "a"), step(2, "b")))
	w.Ok(w.child("f", 1))
	w.stall(w.child("f", 2), "differs")
	w.suspend(w.turn("f", `1 "done"`), nil)
	w.stall(w.child("f", 2), "differs")
	want(t, "reason", w.Get("f").Stalled, "step b: differs")
	w.Do(&messages.Cancel{Call: ID("f").Bytes(), Force: true})
	want(t, "state", w.GetID(w.childID("f", 2)).State, messages.CallState_CANCELLED)
}

func TestUpgradeMovesAWaitingStepToTheNewCode(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(step(1, "a")))
	w.deploy("c2")
	want(t, "pinned commit", w.child("f", 1).Commit, "c1")
	w.stall(w.child("f", 1), "differs")
	w.Do(&messages.Steer{Workflow: ID("f").Bytes(), Upgrade: true})
	w.suspend(w.turn("f"), nil)
	want(t, "upgraded commit", w.child("f", 1).Commit, "c2")
}

func TestStepOfAnEndedRoundNeitherRunsNorEmits(t *testing.T) {
	w := newWorld(t)
	changes := sends(step(1, "a"))
	changes.ContinueAsNew = JSONArgs("1")
	starts := Starts(w.suspend(w.begin("f"), changes))
	s := starts[slices.IndexFunc(starts, func(s *messages.Start) bool { return s.Kind.IsStep() })]
	want(t, "has a turn", s.Turn != nil, false)
	want(t, "emitted", w.emit(s, 1, "1"), false)
	w.stall(s, "")
	want(t, "state", w.GetID(messages.CallIDFrom(s.Call)).State, messages.CallState_CANCELLED)
}

func TestUnseenFailureOfAStepIsNoDeadLetter(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(step(1, "a")))
	w.fail(w.child("f", 1))
	w.Commit(w.turn("f", "1 boom"), &messages.Changes{Orphans: refs(1)})
	want(t, "dead letters", partition.Kept(w.State).Dead, 0)
}

func TestStepsContinueWhileTheirSocketDrains(t *testing.T) {
	w := newWorld(t)
	first := w.begin("f")
	w.Do(&messages.RemoveSocket{Socket: "F"})
	w.suspend(first, sends(step(1, "a")))
	w.Ok(w.child("f", 1))
	w.Commit(w.turn("f", `1 "done"`), &messages.Changes{})
	_, there := partition.SocketHeld(w.State, messages.StepSocket("F"))
	want(t, "the socket of the steps exists", there, false)

	w.Socket("F", durably)
	w.suspend(w.begin("g"), sends(step(1, "a")))
	running := w.child("g", 1)
	w.Do(&messages.RemoveSocket{Socket: "F", Force: true})
	w.Answer(running, messages.Outcome_RELEASED)
	_, there = partition.SocketHeld(w.State, messages.StepSocket("F"))
	want(t, "the socket of the steps exists", there, false)
}

func TestTurnsAndStepsShareOneStream(t *testing.T) {
	w := newWorld(t)
	w.Socket("F", durably, func(c *messages.ConfigureSocket) {
		c.Plugs = []*messages.PlugTo{{Plug: "p", Name: "p", Type: messages.ItemPlug, Target: "A", Partition: uint32(Partition)}}
	})
	first := w.begin("f")
	changes := sends(step(1, "a"), step(2, "b"))
	changes.Items = texts("0")
	w.suspend(first, changes)
	w.suspend(first, changes) // a repeated command
	a, b := w.child("f", 1), w.child("f", 2)
	w.emit(a, 1, "1")
	w.emit(b, 1, "2")
	w.emit(a, 1, "1") // a repeated command
	w.Answer(a, messages.Outcome_RELEASED)
	want(t, "an earlier attempt emitted", w.emit(a, 2, "9"), false)
	w.emit(w.child("f", 1), 1, "3")
	w.Ok(w.child("f", 1))
	w.Ok(b)
	w.suspend(w.turn("f", `1 "done"`), nil)
	w.suspend(w.turn("f", `2 "done"`), &messages.Changes{Items: texts("4"), ContinueAsNew: JSONArgs("1")})
	w.end(w.turn("f"), messages.Outcome_EXCEPTION, &messages.Changes{Items: texts("5")})
	want(t, "items", w.items("f"), "0 1 2 3 4 5")
	want(t, "count", w.Get("f").Items, 6)
	want(t, "calls of the plug's target", partition.Count(w.State, "A").Running, 6)
}

func TestTurnWithInvalidItemsStallsAndEmitsNothing(t *testing.T) {
	conditions.Skip(t, "the error states the size of the items", conditions.Large)
	for reason, items := range map[string][][]byte{
		"an item is not JSON": texts("1", "{"),
		"4097 items":          slices.Repeat(texts("1"), messages.MaxTurnItems+1),
		"262147 bytes":        texts("1", `"`+strings.Repeat("x", messages.MaxInline)+`"`),
	} {
		w := newWorld(t)
		w.suspend(w.begin("f"), &messages.Changes{Items: items})
		if got := w.Get("f").Stalled; !strings.Contains(got, reason) || w.items("f") != "" {
			t.Errorf("the call is stalled with %q, want %q and no items", got, reason)
		}
	}
}
