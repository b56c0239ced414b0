package main

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/client"
)

func TestOnlyACommandThatDoesNotWaitHasTheReadTimeout(t *testing.T) {
	for line, waits := range map[string]bool{"logs --follow": true, "call result": true, "task result": true, "logs": false, "call show": false} {
		c := newCLI(world{getenv: func(string) string { return "" }})
		cmd, flags, err := newRoot(c).Find(strings.Fields(line))
		if err != nil || cmd.ParseFlags(flags) != nil {
			t.Fatalf("%s: %v", line, err)
		}
		c.api, c.network = "unused", new(client.Client)
		if _, err := c.connectFor(cmd); err != nil || (c.patience == 0) != waits {
			t.Errorf("%s: the timeout is %v: %v", line, c.patience, err)
		}
	}
}
