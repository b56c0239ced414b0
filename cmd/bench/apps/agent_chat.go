package apps

import (
	"context"
	"fmt"
	"os"
	"os/exec"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
)

const agentChatName = "agent chat"

// AgentChat measures the replay of a long chat. It needs the environments of `make agents`, so it
// runs only if -only selects it.
func AgentChat(ctx context.Context, o harness.Options, _ string, r *report.Report) error {
	if !o.Wants(agentChatName) || o.Wants("") {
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
	r.AddResource(1, what, 1000*current, "ms")
	r.AddResource(1, what, 100*current/released, "% of the chat of a032240c")
	return nil
}
