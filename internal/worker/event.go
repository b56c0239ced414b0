package worker

import "github.com/elasticcode/flow/internal/worker/contract"

// Package contract declares the types that workers share with the agent.
type (
	Work          = contract.Work
	Blobs         = contract.Blobs
	SharedProcess = contract.SharedProcess
	Event         = contract.Event
	Ready         = contract.Ready
	Begun         = contract.Begun
	Lends         = contract.Lends
	Wants         = contract.Wants
	Append        = contract.Append
	Stray         = contract.Stray
	SharedOutput  = contract.SharedOutput
	Warning       = contract.Warning
	Done          = contract.Done
	Exited        = contract.Exited
)
