package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
)

func TestOnlyACommandThatDoesNotWaitHasTheReadTimeout(t *testing.T) {
	for line, waits := range map[string]bool{"logs --follow": true, "call result": true, "task result": true, "logs": false, "call show": false} {
		c := cli.New(cli.System{Getenv: func(string) string { return "" }})
		cmd, flags, err := newRoot(c).Find(strings.Fields(line))
		if err != nil || cmd.ParseFlags(flags) != nil {
			t.Fatalf("%s: %v", line, err)
		}
		c.API, c.Client = "unused", new(client.Client)
		if _, err := c.ConnectFor(cmd); err != nil || (c.RetryTimeout == 0) != waits {
			t.Errorf("%s: the timeout is %v: %v", line, c.RetryTimeout, err)
		}
	}
}
