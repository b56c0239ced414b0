package spawn

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

func TestErrorsSuggestIntendedInput(t *testing.T) {
	bare := messages.Errorf(messages.Invalid, "publish", "socket a", "wrong arguments for f(order): it takes no argument named a")
	const says = "-m crawler.tasks"
	if _, hint := cli.SplitError(withModuleHint(bare, "./crawler/tasks.py")); !strings.Contains(hint, says) {
		t.Errorf("the hint %q lacks %q", hint, says)
	}
}
