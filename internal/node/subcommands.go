//go:build !wasip1

package node

import (
	"slices"

	"github.com/elasticcode/flow/internal/connectors/builtin"
	"github.com/elasticcode/flow/internal/worker"
)

// Dispatch runs one of the node's internal subcommands and exits, or returns if the arguments name
// none. A program that runs a node must call it first in main or TestMain.
func Dispatch() { worker.Dispatch(builtin.Main) }

// subcommand returns the command line that starts the node's program with an internal subcommand.
func (c Config) subcommand(name string) []string {
	return append(slices.Clone(c.Watchdog[:len(c.Watchdog)-1]), name)
}

// expressions returns what the API needs for the expressions of workflows.
func (c Config) expressions() *builtin.Expressions {
	return builtin.NewExpressions(c.subcommand(worker.BuiltinCommand))
}
