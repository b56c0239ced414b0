package workflow

import (
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// Env is what this package needs from a run of flowcli.
type Env interface {
	command.Env
	command.Input
	Arguments
	Calls
	// Interruptible returns a reader that stops waiting when ctx is cancelled.
	Interruptible(ctx context.Context, from io.Reader) io.Reader
	// EnsureQueue creates a queue as flowcli spawn does, unless it exists.
	EnsureQueue(ctx context.Context, net *client.Client, name string) error
}

// Arguments defines and parses the arguments that workflows share with other calls.
type Arguments interface {
	// TakesCall makes cmd pass the call that its argument, --id or --socket selects to run.
	TakesCall(cmd *cobra.Command, run func(cmd *cobra.Command, id string) error)
	// RunFlags adds the flags of flowcli run. send submits a call with them, and prints its outcome.
	RunFlags(cmd *cobra.Command) (send func(context.Context, *messages.RunRequest) error)
	TimeoutFlag(cmd *cobra.Command, usage string) *time.Duration
	TagFlag(cmd *cobra.Command, usage string) *[]string
	CompleteFlag(cmd *cobra.Command, flag string, complete cobra.CompletionFunc)
	CompleteNames(kind messages.Kind) cobra.CompletionFunc
	// ParseValue converts JSON, a Python literal or text to JSON.
	ParseValue(typed string) (string, error)
}

// Calls finds, awaits and prints calls in the same way as flowcli task.
type Calls interface {
	// ResolveCall returns the full ID for a short ID, "last" or a workflow's name.
	ResolveCall(cmd *cobra.Command, given string) (string, error)
	CallDocument(call *messages.CallInfo) document.Object
	// Await shows a workflow's progress until it completes. If limit is 0, there is no timeout.
	Await(ctx context.Context, net *client.Client, id string, limit time.Duration) (*messages.CallInfo, error)
	// PrintOutcome prints a call's result. It returns an error unless the call has finished.
	PrintOutcome(call *messages.CallInfo) error
	// PrintDetails prints a call's arguments, result and log.
	PrintDetails(call *messages.CallInfo)
	ShowJournal(ctx context.Context, net *client.Client, id string) error
}
