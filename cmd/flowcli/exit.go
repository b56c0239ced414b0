package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/command"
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
	var failed callFailed
	var broken processorFailed
	switch {
	case errors.As(err, &interrupted{}):
		return exitInterrupted
	case errors.As(err, &failed), errors.As(err, &broken), errors.As(err, new(adaptorFailed)), errors.As(err, new(runFailed)):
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

// interrupted is what a run ends with that was told to stop.
type interrupted struct{ cause error }

func (i interrupted) Error() string { return "interrupted" }
func (i interrupted) Unwrap() error { return i.cause }

// hinted is an error with what to do about it, where no kind is needed.
type hinted struct {
	error
	hint string
}

func (h hinted) Unwrap() error { return h.error }
func (h hinted) Hint() string  { return h.hint }

// attempting names what somebody wanted in an error of a step on the way there.
func attempting(what string, err error) error {
	e, ok := err.(*messages.Error)
	if !ok {
		return err
	}
	named := *e
	named.Op = what
	return &named
}

// fail tells people why a run failed, on stderr, and gives its exit code.
func (c *cli) fail(err error) int {
	if errors.As(err, new(deniedSilently)) {
		return exitCode(err)
	}
	reason, hint := sentence(err)
	if c.tokenFrom != "" && errors.Is(err, messages.Denied) && strings.Contains(reason, "the token") {
		reason += "; the token came from " + c.tokenFrom
	}
	if strings.Contains(reason, "certificate signed by unknown authority") { // the words of crypto/x509
		hint = "the node's certificate is signed by an untrusted CA, which can happen after a rotation or a restore; run flowcli login ADDRESS --authority FILE with authority.pem from the node's data directory"
	}
	fmt.Fprintf(c.err, "%s %s\n", c.paint(c.err, red, "Error:"), reason)
	if hint != "" {
		fmt.Fprintf(c.err, "%s %s\n", c.paint(c.err, bold, "Hint:"), hint)
	}
	return exitCode(err)
}

// sentence parts an error into what went wrong and what to do.
func sentence(err error) (reason, hint string) {
	var stop interrupted
	if errors.As(err, &stop) {
		_, hint = sentence(stop.cause)
		return stop.Error(), hint
	}
	var h command.Hinted
	if errors.As(err, &h) {
		reason, _ = sentence(h.Unwrap())
		return reason, h.Hint()
	}
	var broken processorFailed
	if errors.As(err, &broken) {
		return strings.TrimSpace(err.Error()), cmp.Or(overrideCure(broken.processor), packageCure(broken.processor))
	}
	var e *messages.Error
	if errors.Is(err, context.DeadlineExceeded) && !errors.As(err, &e) {
		return "timed out waiting for a response", ""
	}
	if !errors.As(err, &e) || errors.As(err, &callFailed{}) {
		return strings.TrimSpace(err.Error()), ""
	}
	bare := *e
	bare.Hint = ""
	return strings.Replace(err.Error(), e.Error(), bare.Error(), 1), withTime(e)
}

// withTime is what to do about an error, and when at the earliest where a bound
// was reached.
func withTime(e *messages.Error) string {
	switch {
	case e.RetryAfter == 0 || !errors.Is(e, messages.Exhausted):
		return e.Hint
	case e.Hint == "":
		return fmt.Sprintf("try again after %s", e.RetryAfter)
	}
	return fmt.Sprintf("%s; try again after %s", e.Hint, e.RetryAfter)
}
