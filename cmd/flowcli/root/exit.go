package root

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/commands/call"
	"github.com/elasticcode/flow/messages"
)

// exits is the one table of exit codes. A code never changes its meaning.
var exits = []struct {
	code    int
	kinds   []messages.KindError
	meaning string
}{
	{0, nil, "success"},
	{1, nil, "a call failed, was cancelled or expired (with --follow, also a call that it triggered), or a processor or adaptor failed"},
	{2, []messages.KindError{messages.Invalid}, "invalid usage or input"},
	{3, []messages.KindError{messages.NotFound}, "not found"},
	{4, []messages.KindError{messages.Conflict}, "conflict, such as a name or key that is already in use"},
	{5, []messages.KindError{messages.Unavailable, messages.NotLeader}, "no node is reachable at the address, or the network is unavailable"},
	{6, []messages.KindError{messages.Deadline}, "--timeout expired, or the network did not respond in time"},
	{7, []messages.KindError{messages.Denied}, "permission denied"},
	{8, []messages.KindError{messages.Exhausted}, "a limit was reached, such as a full mailbox or disk"},
	{9, nil, "internal error in flowcli or the network"},
	{10, []messages.KindError{messages.Gone}, "the call has completed and its record was deleted; it is not run again"},
	{11, nil, "check, --check or doctor found something that needs action"},
	{130, nil, "interrupted"},
}

const (
	exitFailed      = 1
	exitDefect      = 9
	exitToDo        = 11
	exitInterrupted = 130
)

func exitCode(err error) int {
	var failed cli.CallFailed
	var broken cli.ProcessorFailed
	switch {
	case errors.As(err, &cli.Interrupted{}):
		return exitInterrupted
	case errors.As(err, &failed), errors.As(err, &broken), errors.As(err, new(call.AdaptorFailed)), errors.As(err, new(calls.RunFailed)):
		return exitFailed
	case errors.Is(err, context.DeadlineExceeded):
		err = messages.Deadline
	}
	for _, e := range exits {
		for _, kind := range e.kinds {
			if errors.Is(err, kind) {
				return e.code
			}
		}
	}
	return exitDefect
}
