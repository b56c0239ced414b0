package config

import (
	"context"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// A Library connects a node with the Go program that it is a part of.
type Library struct {
	Workers *worker.InProcess // runs the program's handlers
	// Fail is called if the program's handlers cannot be loaded.
	Fail func(error)
	// Opened is called before the node runs calls, and again after it has restarted itself.
	Opened func(Handle)
}

// A Handle gives a program access to its running node.
type Handle struct {
	API string // HOST:PORT
	// Direct is api.API.Direct. It is nil on an external node.
	Direct func(ctx context.Context, procedure, token string, request connect.AnyRequest) (response any, refusal *messages.ErrorInfo)
	// Token is like guard.Guard.WorkerToken. It is nil if the network has no secret.
	Token func(processor, shared string) (token string, end func())
	// Version returns the node's code as the network has stored it, and its status. Both are nil until then.
	Version func() (*messages.ExternalCode, *messages.ExternalStatus)
	// Ready reports whether /readyz succeeds.
	Ready func() bool
	// Drain lets a server's running calls complete while its API still serves. It is nil on an external node.
	Drain func(context.Context)
}

// IsEmbedded reports whether the node is a server that brings the code of a processor.
func (c Config) IsEmbedded() bool { return c.External != nil && !c.IsWorker() }
