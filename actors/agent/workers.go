package agent

import (
	"context"

	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// Workers starts worker processes. It is a boundary that a simulated world
// replaces.
type Workers interface {
	// Start starts a worker for an environment. events is called from one
	// goroutine of the worker with what has happened since, in order; it does
	// not block, and keeps what it is given. The context ends
	// when the worker is not wanted any more; Kill is called as well.
	Start(ctx context.Context, env messages.Environment, events func(...Event)) (Worker, error)
}

// Package contract declares the types that the agent shares with workers.
type (
	Worker        = contract.Worker
	Work          = contract.Work
	SharedProcess = contract.SharedProcess
	Event         = contract.Event
	Ready         = contract.Ready
	Begun         = contract.Begun
	Lends         = contract.Lends
	Wants         = contract.Wants
	Append        = contract.Append
	Done          = contract.Done
	Exited        = contract.Exited
)
