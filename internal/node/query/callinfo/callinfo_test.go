package callinfo

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestSharedLimitIsShownOnlyWhileItAffectsTheCall(t *testing.T) {
	for c, want := range map[*messages.Call]bool{{}: false, {Attempt: 2, LimitAttempt: 1}: false,
		{Attempt: 2, LimitAttempt: 2}: true, {Held: messages.Hold_HOLD_LIMIT}: true, {Cause: "shared_limit"}: true} {
		c.SharedLimit, c.LimitKey = "llm", "ann"
		if info := Info(c); (info.SharedLimit == "llm") != want || (info.LimitKey == "ann") != want {
			t.Errorf("%v: got %v", c, info)
		}
	}
}
