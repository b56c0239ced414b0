package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
)

const agentChatName = "agent chat"

// agentChat measures the replay of a long chat. It needs the environments of `make agents`, so it
// runs only if -only selects it.
func agentChat(ctx context.Context, o options, _ string, r *Report) error {
	if !o.wants(agentChatName) || o.wants("") {
		return nil
	}
	python := exec.CommandContext(ctx, "bin/env/python/bin/python", "sdk/python/tests/agent_tests/wake_benchmark.py", "210")
	python.Stderr = os.Stderr
	out, err := python.Output()
	if err != nil {
		return fmt.Errorf("%s needs `make python-env`: %w", agentChatName, err)
	}
	var current, released float64
	if _, err := fmt.Sscan(string(out), &current, &released); err != nil {
		return fmt.Errorf("read %q: %w", out, err)
	}
	const what = agentChatName + ", CPU to wake after 210 messages"
	r.addResource(1, what, 1000*current, "ms")
	r.addResource(1, what, 100*current/released, "% of the chat of a032240c")
	return nil
}
