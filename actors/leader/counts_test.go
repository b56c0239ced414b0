package leader

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestAttemptThatWasTakenBackIsCountedOnce(t *testing.T) {
	var c Counts
	for _, again := range []messages.Again{messages.Again_AGAIN_NOT, messages.Again_AGAIN_RELEASED, messages.Again_AGAIN_REPEATED, messages.Again_AGAIN_RELEASED} {
		c.started(&messages.Start{Attempt: 4, Again: again})
	}
	if c.Started != 2 || c.Repeated != 1 {
		t.Errorf("%d attempts began, %d of them again; want 2 and 1", c.Started, c.Repeated)
	}
}

func TestDraftIsNotCounted(t *testing.T) {
	var c Counts
	c.ended(&messages.Call{Seq: 1, State: messages.CallState_FAILED})
	c.ended(&messages.Call{Seq: 2, State: messages.CallState_FAILED, Tags: []string{messages.DraftTag}})
	if c.Failed != 1 {
		t.Errorf("%d calls failed, want 1", c.Failed)
	}
}
