package agent

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

func TestTagsAreNotDroppedSilentlyBelowTheirLevel(t *testing.T) {
	sent := &messages.Complete{Outcome: messages.Outcome_OK, SetTags: []string{"a=1"}, Changes: &messages.Changes{Requests: []*messages.Request{{RunTags: []string{"b=1"}}}}}
	for kind, want := range map[messages.FunctionKind]messages.Outcome{
		messages.FunctionKind_FUNCTION_METHOD: messages.Outcome_BAD_RESULT, messages.FunctionKind_FUNCTION_DURABLE: messages.Outcome_STALLED,
	} {
		c := proto.CloneOf(sent)
		if refuseTags(messages.LevelRunTags, kind, c); !proto.Equal(c, sent) {
			t.Errorf("%s: the outcome was changed to %v", kind, c)
		}
		refuseTags(messages.LevelRunTags-1, kind, c)
		if c.Outcome != want || c.Changes != nil || c.SetTags != nil || !strings.Contains(string(c.Log), "tags were not set") {
			t.Errorf("%s: got %v", kind, c)
		}
	}
}
