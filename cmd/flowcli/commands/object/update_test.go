package object

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

func TestErrorsSuggestIntendedInput(t *testing.T) {
	both := messages.Errorf(messages.Invalid, "update", "a", "it has both").WithHint("say which with --schedule-type")
	interval := &messages.UpdateRequest{Object: &messages.Object{Spec: &messages.Object_Socket{Socket: &messages.Socket{Interval: 5}}}}
	const says = "--cron ''"
	if _, hint := cli.SplitError(withTypeMeant(both, interval)); !strings.Contains(hint, says) {
		t.Errorf("the hint %q lacks %q", hint, says)
	}
}
