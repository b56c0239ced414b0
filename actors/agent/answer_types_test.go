package agent

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestAnswerTypesAreLimited(t *testing.T) {
	large := strings.Repeat("x", 20_000)
	for level, want := range map[uint32]string{messages.LevelAnswerTypes - 1: "0 0 0 0", messages.LevelAnswerTypes: "20000 0 2 16"} {
		c := &messages.Changes{Awaits: []*messages.Awaited{{Schema: large}, {Schema: large}, {Schema: "{}"}}}
		for range messages.MaxDiscarded + 1 {
			c.Discarded = append(c.Discarded, &messages.DiscardedAnswer{Reason: large})
		}
		limitAnswerTypes(c, func() uint32 { return level })
		if got := fmt.Sprint(len(c.Awaits[0].Schema), len(c.Awaits[1].Schema), len(c.Awaits[2].Schema), len(c.Discarded)); got != want {
			t.Errorf("level %d: the sizes of the schemas and the number of discarded answers are %s, want %s", level, got, want)
		}
	}
}

func TestAnswerTypesMayReachTheirLimits(t *testing.T) {
	kept := strings.Repeat("x", maxDiscardReason-1)
	c := &messages.Changes{Awaits: []*messages.Awaited{{Schema: strings.Repeat("x", messages.MaxAnswerSchemas)}}, Discarded: []*messages.DiscardedAnswer{{Reason: kept + "é"}}}
	limitAnswerTypes(c, func() uint32 { return messages.LevelAnswerTypes })
	if c.Awaits[0].Schema == "" || c.Discarded[0].Reason != kept {
		t.Errorf("the schema has %d bytes, and the reason %d", len(c.Awaits[0].Schema), len(c.Discarded[0].Reason))
	}
}

func TestAcceptedAnswersAndQuestionHashesNeedTheirLevel(t *testing.T) {
	for level, want := range map[uint32]string{messages.LevelJournalChecks - 1: "0", messages.LevelJournalChecks: "1024hash"} {
		accepts := &messages.Changes{Accepted: make([]*messages.JournalRef, messages.MaxAccepted+1)}
		waits := &messages.Changes{Awaits: []*messages.Awaited{{QuestionHash: "hash"}}}
		limitAnswerTypes(accepts, func() uint32 { return level })
		limitAnswerTypes(waits, func() uint32 { return level })
		if got := fmt.Sprint(len(accepts.Accepted), waits.Awaits[0].QuestionHash); got != want {
			t.Errorf("level %d: got %s, want %s", level, got, want)
		}
	}
}
