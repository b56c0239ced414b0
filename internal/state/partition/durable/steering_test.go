package durable_test

import (
	"fmt"
	"strings"
	"testing"

	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func TestPauseRemovesACallFromTheQueue(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), awaits("go"))
	w.Do(&messages.Grant{Session: "a/1", Slot: "s", Processor: "P", Commit: "c1", Node: "a"}) // the slot takes no more calls
	w.Do(answerOf("f", "go", "1", "1"))
	w.pause("f")
	w.deploy("c1")
	w.wantSuspended("f")
	w.resume("f")
	w.turn("f", "go 1")
}

func TestRepeatedPauseOrResumeCountsOnce(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), awaits("go"))
	before := len(w.Get("f").Events)
	for _, steer := range []func(string){w.resume, w.pause, w.pause, w.resume, w.resume} {
		steer("f")
	}
	want(t, "new events", len(w.Get("f").Events)-before, 2)
}

func TestCallThatHasNotBegunNeedsNoUpgradeAndCanBeRerun(t *testing.T) {
	w := newWorld(t)
	e := EnqueueOf("F", "f")
	e.Delay = 1000
	w.Do(e)
	w.Do(&messages.Steer{Workflow: e.Id, Upgrade: true, Pause: true}) // an upgrade ignores Pause
	w.Cancel("f")
	w.Do(rerunOf("f", "g", 0))
	want(t, "turn", w.turn("g").Turn.Turn.Number, 1)
}

func TestFailedUpgradeLeavesAPausedCallOnItsCode(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), awaits("go"))
	w.pause("f")
	w.deploy("c2")
	w.upgrade("f")
	w.stall(w.turn("f"), "mismatch")
	w.wantSuspended("f")
	want(t, "commit", w.Get("f").Commit, "c1")
	w.wantPins("c1:1")
}

func TestUpgradeFailsIfTheCallEndsFirst(t *testing.T) {
	w := newWorld(t)
	s := w.begin("f")
	w.deploy("c2")
	w.upgrade("f")
	w.Ok(s)
	want(t, "error", w.journal("f").UpgradeError, "the call ended before it was upgraded")
	w.wantPins("")
}

func TestOversizedArgumentsOfTheNextRoundStallTheCall(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), &messages.Changes{ContinueAsNew: JSONArgs(fmt.Sprintf("%q", strings.Repeat("x", messages.MaxInline)))})
	w.wantStalled("f", "the arguments of continue_as_new are too large")
}
