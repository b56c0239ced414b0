package workflow

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const (
	askAgainUsage = "make a durable call wait for a new answer if an event's question has changed, instead of reusing the old answer"
	listedEvents  = 16
)

// reusedAnswers counts, for each event, the calls that would keep an answer to it.
type reusedAnswers map[string]int64

func (a reusedAnswers) add(plan *messages.RewindPlan) {
	for _, event := range plan.GetAnswers() {
		a[event]++
	}
}

// sentences returns the text to append to a preview.
func (a reusedAnswers) sentences(askAgain bool) string {
	if len(a) == 0 {
		return ""
	}
	var events []string
	for _, event := range slices.Sorted(maps.Keys(a))[:min(len(a), listedEvents)] {
		events = append(events, fmt.Sprintf("%s (%s)", event, view.Counted(a[event], "call")))
	}
	if len(a) > listedEvents {
		events = append(events, fmt.Sprintf("and %d more", len(a)-listedEvents))
	}
	text := " The answers to " + strings.Join(events, ", ") + " would be reused" + reuseCondition(askAgain) + "."
	if !askAgain {
		text += " To ask such a question again, add --ask-again."
	}
	return text
}

func reuseCondition(askAgain bool) string {
	if askAgain {
		return ", unless their question changes"
	}
	return ", even if their question changes"
}

// noteRerun reports what the rerun of a durable call has of its original.
func noteRerun(c *cli.CLI, sent *messages.SubmitResponse, askAgain bool) {
	if len(sent.ReusedAnswers) > 0 {
		c.Notef("the rerun reuses answers to %s%s", strings.Join(sent.ReusedAnswers, ", "), reuseCondition(askAgain))
	}
	c.Notef("if you submitted the call with an idempotency key, that key still leads to the original call")
}
