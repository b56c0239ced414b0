package durable_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/messages"
)

func rerunOf(old, name string, from uint32) *messages.RerunCall {
	return &messages.RerunCall{Call: &messages.Enqueue{Id: ID(name).Bytes(), Owner: "ada", Content: []byte(name)}, Of: ID(old).Bytes(), FromTurn: from}
}

func (w world) raise(s *messages.Start, escaped uint32) {
	w.T.Helper()
	w.end(s, messages.Outcome_EXCEPTION, &messages.Changes{Escaped: escaped})
}

// recorded describes the requests of each earlier turn as NUMBER=ORIGINAL NUMBER.
func recorded(s *messages.Start) string {
	var turns []string
	for _, t := range s.Turn.History {
		var requests []string
		for _, r := range t.Requests {
			for original := uint32(1); original < 9; original++ {
				if bytes.Equal(r.Digest, submit(original, "A").Digest) {
					requests = append(requests, fmt.Sprintf("%d=%d", r.Number, original))
				}
			}
		}
		if t.More {
			requests = append(requests, "more")
		}
		turns = append(turns, strings.Join(requests, " "))
	}
	return strings.Join(turns, "; ")
}

// failInSecondStep runs a call whose first child finishes and whose second child fails it.
func (w world) failInSecondStep() {
	w.T.Helper()
	w.suspend(w.begin("f"), sends(submit(1, "A")))
	w.Ok(w.child("f", 1))
	w.suspend(w.turn("f", `1 "done"`), sends(submit(2, "A")))
	w.fail(w.child("f", 2))
	w.raise(w.turn("f", "2 boom"), 2)
}

func TestRerunRepeatsTheTurnOfTheFailedRequest(t *testing.T) {
	w := newWorld(t)
	w.failInSecondStep()
	w.deploy("c2")
	w.Later(Second)
	w.Do(rerunOf("f", "g", 0))
	s := w.turn("g", `1 "done"`)
	want(t, "turn", fmt.Sprintf("%s, %s, %d, %s", recorded(s), s.Commit, s.Turn.Tag, s.Arguments.Positional), `1=1, c2, 0, ["f"]`)
	want(t, "time", s.Turn.Turn.Time, w.Now)
	want(t, "seed", bytes.Equal(s.Turn.Seed, messages.Seed(ID("f"), 0)), true)
	want(t, "links", w.journal("f").Again+w.journal("g").RerunOf, ID("g").String()+ID("f").String())
	w.suspend(s, sends(submit(2, "A")))
	w.child("g", 2)

	want(t, "duplicate", w.Do(rerunOf("f", "g", 0)).Reply.GetEnqueued().Duplicate, true)
	w.Refuse(messages.Conflict, "already rerun", rerunOf("f", "h", 0))
	w.Refuse(messages.Invalid, "turn 4 does not exist", rerunOf("f", "h", 4))
	same := rerunOf("f", "h", 1)
	same.SameCode = true
	w.Do(same)
	want(t, "turn", recorded(w.turn("h"))+w.turn("h").Commit, "c1")
}

func TestRerunRepeatsOnlyTheRequestsThatDidNotSucceed(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(submit(1, "A"), submit(2, "A"), submit(3, "A"), submit(4, "A")))
	w.Ok(w.child("f", 2))
	w.suspend(w.turn("f", `2 "done"`), nil)
	w.fail(w.child("f", 1))
	third := w.child("f", 3)
	w.suspend(w.turn("f", "1 boom"), sends(cancelOf(5, 3))) // as a task group does
	w.Ok(third)
	w.raise(w.turn("f", "3 cancelled"), 1)
	w.Refuse(messages.Conflict, "calls that this call started are still in progress", rerunOf("f", "g", 0))

	w.Ok(w.child("f", 4))
	w.Do(rerunOf("f", "g", 0))
	s := w.turn("g", `2 "done"`)
	want(t, "history", recorded(s), "1=2 2=4 more; more")
	want(t, "recorded input", fmt.Sprint(describe(s.Turn.History[1].Inputs)), `[1 "done"]`)
}

func TestRerunAfterCompensationNeedsATurn(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), awaits("go"))
	w.Refuse(messages.Conflict, "still running", rerunOf("f", "g", 0))
	w.Do(answerOf("f", "go", "1", "1"))
	w.suspend(w.turn("f", "go 1"), sends(submit(1, "A")))
	w.fail(w.child("f", 1))
	w.suspend(w.turn("f", "1 boom"), sends(submit(2, "A")))
	w.Ok(w.child("f", 2))
	w.raise(w.turn("f", `2 "done"`), 1)
	w.Refuse(messages.Conflict, "after the function failed or was cancelled, it made more calls (in turn 3)", rerunOf("f", "g", 0))

	w.Do(rerunOf("f", "g", 2))
	want(t, "turn", w.turn("g", "go 1").Turn.Turn.Number, 2)
	w.Do(rerunOf("f", "h", 3))
	want(t, "history", recorded(w.turn("h", "1 boom")), "; 1=1")
}

func TestRerunOfACancelledCallContinuesBeforeTheCancellation(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), &messages.Changes{ContinueAsNew: JSONArgs(`"second round"`)})
	w.suspend(w.turn("f"), sends(submit(1, "A")))
	child := w.child("f", 1)
	w.force("f")
	w.Ok(child)
	w.Do(rerunOf("f", "g", 0))
	s := w.turn("g")
	want(t, "turn", fmt.Sprintf("%s %d %s", recorded(s), s.Turn.Round, s.Arguments.Positional), `more 1 ["second round"]`)

	w.Ok(s)
	w.Refuse(messages.Invalid, "has finished", rerunOf("g", "h", 0))
	w.Finish("A", "plain")
	w.Refuse(messages.Invalid, "not durable", rerunOf("plain", "h", 0))
	w.wantNothingAfterRetention()
}

func TestRedriveIsARerun(t *testing.T) {
	w := newWorld(t)
	w.failInSecondStep()
	w.Do(&messages.RedriveDead{Ids: [][]byte{ID("f").Bytes()}})
	w.WantDead()
	want(t, "history", recorded(w.turnOf(dead.RedrivenID(ID("f"), Partition), `1 "done"`)), "1=1")
}

func TestRedriveWithEditedArgumentsStartsAgain(t *testing.T) {
	w := newWorld(t)
	w.failInSecondStep()
	w.Do(&messages.EditDead{Id: ID("f").Bytes(), Arguments: JSONArgs("1")})
	w.Do(&messages.RedriveDead{Ids: [][]byte{ID("f").Bytes()}})
	want(t, "turn", w.turnOf(dead.RedrivenID(ID("f"), Partition)).Turn.Turn.Number, 1)
}
