package slots

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestAnswerTypesAreLimited(t *testing.T) {
	large := strings.Repeat("x", 20_000)
	const want = "20000 0 2 17 0"
	c := &messages.Changes{Awaits: []*messages.Awaited{{Schema: large}, {Schema: large}, {Schema: "{}"}}}
	for range messages.MaxDiscarded + 1 {
		c.Discarded = append(c.Discarded, &messages.DiscardedAnswer{Reason: large})
	}
	limitAnswerTypes(c)
	if got := fmt.Sprint(len(c.Awaits[0].Schema), len(c.Awaits[1].Schema), len(c.Awaits[2].Schema), len(c.Discarded), len(c.Discarded[messages.MaxDiscarded].Reason)); got != want {
		t.Errorf("the sizes of the schemas, the number of discarded answers and the size of the last reason are %s, want %s", got, want)
	}
}

func TestAnswerTypesMayReachTheirLimits(t *testing.T) {
	kept := strings.Repeat("x", maxDiscardReason-1)
	c := &messages.Changes{Awaits: []*messages.Awaited{{Schema: strings.Repeat("x", messages.MaxAnswerSchemas)}}, Discarded: []*messages.DiscardedAnswer{{Reason: kept + "é"}}}
	limitAnswerTypes(c)
	if c.Awaits[0].Schema == "" || c.Discarded[0].Reason != kept {
		t.Errorf("the schema has %d bytes, and the reason %d", len(c.Awaits[0].Schema), len(c.Discarded[0].Reason))
	}
}

func TestAcceptedAnswersAreLimitedAndQuestionHashesAreKept(t *testing.T) {
	const want = "1024hash"
	accepts := &messages.Changes{Accepted: make([]*messages.JournalRef, messages.MaxAccepted+1)}
	waits := &messages.Changes{Awaits: []*messages.Awaited{{QuestionHash: "hash"}}}
	limitAnswerTypes(accepts)
	limitAnswerTypes(waits)
	if got := fmt.Sprint(len(accepts.Accepted), waits.Awaits[0].QuestionHash); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
