// Package scenario runs text files that drive the model and its partitions together, without a node.
// docs/internals/scenarios.md describes the format, and testdata/help.txt lists the commands.
//
// The engine plays all that surrounds the state machines: the clock, the leaders, the nodes' agents
// and the clients. It changes a state only by applying commands, and reads it only through queries.
// Only tests may import this package.
package scenario

import (
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/scenario/script"
)

type command = script.Command[*world]

// commands is the table of all commands. Each topic has its own file.
func commands() []command {
	return slices.Concat(networkCommands, deliveryCommands, deployCommands, objectCommands, slotCommands, callCommands,
		attemptCommands, durableCommands, matchCommands, recoveryCommands, blobCommands,
		limitCommands, actorCommands, visitCommands, routingCommands, scheduleCommands, rawCommands)
}

// watchers lists the functions that describe the state. A command's output is what changes in their facts.
func watchers() []func(*world) []fact {
	return []func(*world) []fact{processorFacts, routeFacts, callFacts, answerFacts, actorFacts, visitFacts, gateFacts, scheduleFacts, letterFacts, outboxFacts}
}

// Run runs each .txt file in a folder and its subfolders as a subtest.
func Run(t *testing.T, folder string) {
	script.Language[*world]{New: newWorld, Commands: recorded(commands())}.Run(t, folder)
}
