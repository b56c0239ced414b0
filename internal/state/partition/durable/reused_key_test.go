package durable_test

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// A failed child is retained for 30 days, but its finished parent for only 7.
func TestReusedKeyRunsItsChildrenAgain(t *testing.T) {
	for _, request := range []*messages.Request{step(1, "a"), submit(1, "A")} {
		for outcome, distinct := range map[messages.Outcome]int{messages.Outcome_OK: 1, messages.Outcome_BAD_RESULT: 3} {
			w, ids := newWorld(t), map[messages.CallID]bool{}
			for range 3 {
				w.suspend(w.begin("f"), sends(request))
				ids[w.childID("f", 1)] = true
				w.Answer(w.child("f", 1), outcome)
				w.end(w.leased(ID("f")), messages.Outcome_OK, &messages.Changes{})
				w.After(9 * day)
			}
			want(t, "IDs after "+outcome.String(), len(ids), distinct)
		}
	}
}

func TestReusedKeyOfAMethodSendsItsCallAgain(t *testing.T) {
	w := newWorld(t)
	w.Method("add", messages.FunctionKind_FUNCTION_METHOD)
	for range 2 {
		sent := Starts(w.Commit(w.Invoke("add", "ada", "m")[0], sends(submit(1, "A"))))
		want(t, "calls sent", len(sent), 1)
		w.fail(sent[0])
		w.After(9 * day)
	}
}

func TestMessageFromAnotherPartitionIsADeadLetterIfItsIDIsInUse(t *testing.T) {
	id := ID("child").Bytes()
	kinds := map[string]func(parent []byte) proto.Message{
		"method": func(parent []byte) proto.Message {
			return &messages.SendCall{Call: &messages.Enqueue{Id: id, Socket: "A", Parent: parent, Tracking: parent, Arguments: JSONArgs("1")}}
		},
		"plug": func(parent []byte) proto.Message {
			return &messages.Arrive{Id: id, Socket: "A", Parent: parent, Tracking: parent, Value: []byte("1")}
		},
		"queue": func(parent []byte) proto.Message {
			return &messages.FanOut{Publish: &messages.Publish{Id: parent, Arguments: JSONArgs("1")}, Copies: []*messages.Copy{{Id: id, Socket: "A"}}}
		},
	}
	inUse := []string{idempotency.ReasonIDInUse, idempotency.ReasonIDInUse}
	for name, c := range map[string]struct {
		key                     string
		after                   int64
		older, dropped, deleted bool
		dead                    []string
	}{
		"stored":               {key: "k", after: 2 * day, dead: inUse},
		"first delivered late": {key: "k", after: day / 2, dead: inUse},
		"only remembered":      {key: "k", after: 2 * day, dropped: true, dead: inUse},
		"dead letter":          {key: "k", after: 2 * day, deleted: true, dead: []string{"", "", ""}},
		"resent":               {key: "k", after: day / 3},
		"resent dead letter":   {key: "k", after: day / 3, deleted: true, dead: []string{""}},
		"key with a time":      {key: "0193a1b2-c3d4-7abc-9def-0123456789ab", after: 2 * day},
		"older level":          {key: "k", after: 2 * day, older: true},
	} {
		for kind, message := range kinds {
			t.Run(kind+"/"+name, func(t *testing.T) {
				w, m := worldAt(t, messages.LevelDirectSteps-1), message(messages.NewCallID(c.key, FarPartition, 0).Bytes())
				if !c.older {
					w.Do(&messages.SetFeatureLevel{Level: messages.FeatureLevel})
				}
				w.Socket("A", Keeping(&messages.Retention{Age: 1000}))
				if c.deleted {
					w.Do(&messages.RemoveSocket{Socket: "A"})
				}
				first := Starts(w.Do(m))
				w.Later(c.after)
				if c.dropped {
					w.Ok(first[0])
					w.After(day / 24)
					w.Gone("child")
				}
				for range 2 {
					want(t, "starts", len(Starts(w.Do(m))), 0)
				}
				w.WantDead(c.dead...)
			})
		}
	}
}

func TestReusedKeyFiresItsPlugsAndPublishesAgain(t *testing.T) {
	for kind, send := range map[string]func(w world) []*messages.Start{
		"plug":  func(w world) []*messages.Start { return w.Runs("E", "k", "1") },
		"queue": func(w world) []*messages.Start { return Starts(w.Do(PublishOf("k", ""))) },
	} {
		t.Run(kind, func(t *testing.T) {
			w := newWorld(t)
			w.Link("E RESULT A")
			w.Queue("fanout", "A")
			for range 3 {
				sent := send(w)
				if len(sent) != 1 {
					t.Fatalf("%d calls started, want 1", len(sent))
				}
				w.fail(sent[0])
				w.After(9 * day)
			}
		})
	}
}

func TestReusedKeySendsItsAnswersAndAsksAgain(t *testing.T) {
	for sender, send := range map[string]func(world, *messages.Changes){
		"method":       func(w world, c *messages.Changes) { w.Commit(w.Invoke("add", "ada", "k")[0], c) },
		"durable call": func(w world, c *messages.Changes) { w.end(w.begin("k"), messages.Outcome_OK, c) },
	} {
		for _, kind := range []messages.RequestKind{answers, asks} {
			for level, unread := range map[uint32]int{messages.LevelDirectSteps - 1: 1, messages.LevelDirectSteps: 3, messages.FeatureLevel: 3} {
				t.Run(fmt.Sprintf("%v of a %s at level %d", kind, sender, level), func(t *testing.T) {
					if sender == "method" && kind == asks && level >= messages.LevelDirectSteps {
						conditions.Skip(t, "the ID of a method's ask derives from the day on which the method was received", conditions.Downtime)
					}
					w := worldAt(t, level)
					w.Method("add", messages.FunctionKind_FUNCTION_METHOD)
					w.suspend(w.begin("f"), awaits("other"))
					for range 3 {
						send(w, sends(answerTo(1, kind, ID("f"))))
						w.After(9 * day)
					}
					want(t, "unread answers", len(w.journal("f").Unread), unread)
				})
			}
		}
	}
}

func TestReusedKeyAsksAgainAfterItsFirstAskIsForgotten(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), awaits("go"))
	for range 2 {
		w.end(w.begin("k"), messages.Outcome_OK, sends(answerTo(1, asks, ID("f"))))
		changes := awaits("go")
		changes.Replies = []*messages.AskReply{{Ask: w.childID("k", 1).Bytes(), Value: []byte("1")}}
		w.suspend(w.turn("f", "go 1"), changes)
		w.After(9 * day)
	}
}

func TestChildOfAnEarlierRunDoesNotCompleteARequest(t *testing.T) {
	for _, changes := range []*messages.Changes{sends(submit(1, "F")), awaits("go")} {
		w := newWorld(t)
		w.end(w.begin("f"), messages.Outcome_OK, sends(submit(1, "F")))
		old := w.childID("f", 1)
		w.suspend(w.leased(old), awaits("go"))
		w.After(9 * day)
		w.suspend(w.begin("f"), changes)
		w.Do(&messages.Answer{Workflow: old.Bytes(), Event: "go"})
		w.end(w.leased(old), messages.Outcome_BAD_RESULT, &messages.Changes{})
		w.wantSuspended("f")
		w.WantDead("")
	}
}

func TestRunningChildOfAnEarlierRunIsNoDuplicate(t *testing.T) {
	e, answer, first := EnqueueOf("A", "child"), answerOf("f", "go", "id", "1"), &messages.Step{Request: 1}
	e.Flowparent = messages.NewCallID("parent", FarPartition, 0).Bytes()
	answer.Sender = e.Flowparent
	for _, m := range []proto.Message{&messages.SendCall{Call: e, Step: first}, &messages.Ask{Call: e, Step: first, Answer: answer}} {
		w := newWorld(t)
		w.suspend(w.begin("f"), awaits("other"))
		w.Do(m)
		for reports := range 2 {
			w.Later(day / 3)
			w.Do(m)
			want(t, "failures", len(mail[*messages.EndedStep](w)), reports)
			want(t, "notes", len(mail[*messages.Undelivered](w)), reports)
		}
	}
}

func TestParentInAnotherPartitionIsToldThatAnIDIsInUse(t *testing.T) {
	e := EnqueueOf("A", "child")
	e.Flowparent = messages.NewCallID("parent", FarPartition, 0).Bytes()
	for name, send := range map[string]func(w world, run uint64) messages.Result{
		"durable call": func(w world, _ uint64) messages.Result {
			return w.Do(&messages.SendCall{Call: e, Step: &messages.Step{Request: 1}})
		},
		"workflow": func(w world, run uint64) messages.Result {
			return w.Do(&messages.BeginStep{Call: e, Step: &messages.Step{Workflow: run}})
		},
	} {
		w := newWorld(t)
		s := Starts(send(w, 1))[0]
		send(w, 1)
		want(t, name+": reports after a duplicate", len(mail[*messages.EndedStep](w)), 0)
		if w.fail(s); name == "workflow" {
			send(w, 1)
			want(t, "reports after the duplicate of a step that has ended", len(mail[*messages.EndedStep](w)), 1)
		}
		send(w, 2)
		reports := mail[*messages.EndedStep](w)
		want(t, name+": failure", reports[len(reports)-1].Error.Message, idempotency.ReasonIDInUse)
	}
}

func TestClaimedStepRecordsItsCommit(t *testing.T) {
	for level, commit := range map[uint32]string{messages.LevelDirectSteps - 1: "", messages.LevelDirectSteps: "c1", messages.FeatureLevel: "c1"} {
		w := worldAt(t, level)
		w.claim(claimOf(w.firstStep(), w.Now, sends(step(2, "a"))), true)
		want(t, "commit", w.journal("f").Turns[1].Inputs[0].Commit, commit)
	}
}
