package durable_test

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func TestSchemasAreStoredApartFromWaits(t *testing.T) {
	const schema = `{"type":"integer"}`
	for level, stored := range map[uint32]string{messages.LevelAnswerTypes - 1: "", messages.LevelAnswerTypes: schema, messages.FeatureLevel: schema} {
		w, event := worldAt(t, level), "go"
		changes := awaits("other", event)
		changes.Awaits[1].Schema = schema
		w.suspend(w.begin("f"), changes)
		standing, _ := partition.Workflow(w.State, &messages.WorkflowQuery{Id: ID("f").Bytes(), Question: &event})
		want(t, "schema", standing.GetSchema(), stored)
		want(t, "question", string(standing.GetQuestion()), "null")
		want(t, "flag", w.Get("f").Awaits[1].HasSchema, stored != "")
		want(t, "schema in the call", w.Get("f").Awaits[1].Schema, "")
	}
}

func TestOnlyReceivedAnswersAreNotedAsDiscarded(t *testing.T) {
	for level, noted := range map[uint32]string{messages.LevelAnswerTypes - 1: "[]", messages.LevelAnswerTypes: "[go: reason 2]", messages.FeatureLevel: "[go: reason 2]"} {
		w := worldAt(t, level)
		w.suspend(w.begin("f"), sends(submit(1, "A")))
		w.Ok(w.child("f", 1))
		w.suspend(w.leased(ID("f")), awaits("go"))
		w.Do(answerOf("f", "go", "1", "1"))
		changes := awaits("go")
		for input := range uint32(4) { // 1 is the child's result, and 0 and 3 do not exist
			changes.Discarded = append(changes.Discarded, &messages.DiscardedAnswer{Input: input, Reason: fmt.Sprint("reason ", input)})
		}
		w.suspend(w.leased(ID("f")), changes)
		var notes []string
		for _, e := range w.Get("f").Events {
			if e.Name == "discarded" {
				notes = append(notes, e.Note)
			}
		}
		want(t, "history", fmt.Sprint(notes), noted)
		if level >= messages.Level080 {
			w.WantDead("discarded an answer to go: reason 2")
		} else {
			w.WantDead()
		}
	}
}
