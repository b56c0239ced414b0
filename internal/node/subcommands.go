//go:build !wasip1

package node

import (
	"github.com/elasticcode/flow/internal/connectors/builtin"
	"github.com/elasticcode/flow/internal/worker"
)

// Dispatch runs one of the node's internal subcommands and exits, or returns if the arguments name
// none. A program that runs a node must call it first in main or TestMain.
func Dispatch() { worker.Dispatch(builtin.Main) }
