package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/callinfo"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// callFlags are what every verb takes that makes a call.
type callFlags struct {
	id       string
	timeout  durationValue
	noWait   bool
	priority int32
	room     bool
	follow   bool
	delay    durationValue
	at       timeValue
	tags     pairsValue
}

func (f *callFlags) define(cmd *cobra.Command) {
	f.timeout.bare, f.delay.bare = second, second
	flags := cmd.Flags()
	flags.StringVar(&f.id, "id", "", "idempotency key; sending the same key again does not create another call")
	flags.Var(&f.timeout, "timeout", "how long to wait for the result, in seconds or with a unit (default no timeout)")
	flags.BoolVar(&f.noWait, "no-wait", false, "print the call's ID as soon as the call is stored, without waiting for the result")
	flags.Int32Var(&f.priority, "priority", 0, "call priority; higher values run first")
	flags.BoolVar(&f.room, "wait-for-room", false, "if the socket's mailbox is full, wait for space instead of failing")
	flags.BoolVar(&f.follow, "follow", false, "also wait for all downstream calls (those triggered through plugs), and fail if any of them fails")
	flags.Var(&f.delay, "delay", "how long to wait before the call can start, in seconds or with a unit; add --no-wait to return immediately")
	flags.Var(&f.at, "at", `earliest time at which the call can start, such as "2026-01-31 14:00" (UTC) or 2026-01-31T14:00:00+01:00`)
	flags.Var(&f.tags, "tag", "attach a tag, such as order=7, that you can later use to find or cancel the call; repeat the flag for up to 8 tags")
	argv.Short(flags, "id", "i")
	argv.Short(flags, "follow", "f")
}

// postpone applies --delay, --at and --tag to a request.
func (f *callFlags) postpone(request *messages.RunRequest) {
	request.Delay, request.NotBefore, request.Tags = f.delay.time.Milliseconds(), f.at.micros, f.tags.words
}

// call sends a call, waits for its end unless told not to, and prints the
// result. The key is made here, so that people who interrupt it can ask again.
func (c *cli) call(ctx context.Context, request *messages.RunRequest, f *callFlags) error {
	net, err := c.connect()
	if err != nil {
		return err
	}
	request.Id, request.Owner, request.Priority, request.WaitFull = f.id, c.asUser, f.priority, f.room
	request.Timeout = f.timeout.time.Milliseconds()
	f.postpone(request)
	if request.Id == "" {
		if request.Id, err = client.NewKey(); err != nil {
			return err
		}
	}
	if f.noWait && f.follow {
		return messages.Errorf(messages.Invalid, "run", request.Socket, "--no-wait and --follow cannot be used together")
	}
	if f.noWait && c.saveTo != "" {
		return messages.Errorf(messages.Invalid, "run", request.Socket, "--no-wait and --save cannot be used together").WithHint("save the result later with flowcli task result ID --save DIR")
	}
	began := time.Now()
	if f.noWait {
		ctx, cancel := f.timeout.bound(ctx)
		defer cancel()
		return c.submit(ctx, net, request, f.id)
	}
	ended, err := c.sent(ctx, net, request, f)
	if err != nil {
		return err
	}
	if ended.Duplicate {
		c.sentBefore(f.id, "call "+ended.Id)
	}
	c.printExpressionWarnings(ctx, net, request, ended)
	if f.follow {
		limit := f.timeout.time
		if limit > 0 {
			limit = max(limit-time.Since(began), time.Millisecond)
		}
		return c.saveBlobs(ctx, ended, c.endedRun(ctx, net, ended, limit))
	}
	return c.saveBlobs(ctx, ended, c.ended(ended))
}

// sent sends a call and waits for its end. A workflow is sent first, so that its id is known
// while it runs.
func (c *cli) sent(ctx context.Context, net *client.Client, request *messages.RunRequest, f *callFlags) (*messages.CallInfo, error) {
	if request.Workflow == "" {
		return c.waitFor(ctx, &waiting{c: c, net: net, request: request}, f.timeout.time, func(ctx context.Context) (*messages.CallInfo, error) {
			return net.Call(ctx, request)
		})
	}
	accepted, err := net.Submit(ctx, request)
	if err != nil {
		return nil, resumable(err, request.Id)
	}
	ended, err := c.awaitWorkflow(ctx, net, accepted.Id, f.timeout.time)
	if err == nil {
		ended.Duplicate = accepted.Duplicate
	}
	return ended, err
}

// sentBefore tells people that their key was known. One that was made here is
// known only if the network was sent it twice.
func (c *cli) sentBefore(key, what string) {
	if key != "" {
		c.notef("%s was already submitted with this key", what)
	}
}

// bound gives a context that ends when the time is over, and the answer to a
// request that has the same time-out would have come; without one, ctx.
func (v *durationValue) bound(ctx context.Context) (context.Context, context.CancelFunc) {
	if !v.given || v.time == 0 {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, v.time+answerTime)
}

func (c *cli) submit(ctx context.Context, net *client.Client, request *messages.RunRequest, key string) error {
	accepted, err := net.Submit(ctx, request)
	if err != nil {
		return resumable(err, request.Id)
	}
	switch {
	case accepted.Dropped:
		c.notef("call %s was already submitted with this key; its state is %s, and its record has been deleted", accepted.Id, lower(accepted.State))
	case accepted.Duplicate:
		c.sentBefore(key, "call "+accepted.Id)
	}
	if !c.structured() {
		_, err = fmt.Fprintln(c.out, accepted.Id)
		return err
	}
	return c.write(acceptedDocument(accepted))
}

// resumable says how to go on when it is not known whether what was sent with
// a key was accepted.
func resumable(err error, key string) error {
	unknown := errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) ||
		errors.Is(err, messages.Unavailable) || errors.Is(err, messages.Deadline)
	if !unknown {
		return err
	}
	again := fmt.Sprintf("repeat the command with --id %s to retry without creating a duplicate", key)
	if _, hint := sentence(err); hint != "" { // what has to be done first
		return hinted{err, hint + "; then " + again}
	}
	return hinted{err, "the request may have been accepted; " + again}
}

func endedDocument(call *messages.CallInfo) document.Object {
	return append(callDocument(call), document.Member{Name: "duplicate", Value: call.Duplicate})
}

// ended prints what became of a call. Only a call that finished is a success.
func (c *cli) ended(call *messages.CallInfo) error {
	if c.structured() {
		if err := c.write(endedDocument(call)); err != nil {
			return err
		}
	}
	switch {
	case !hasEnded(call):
		return notEnded(call)
	case stateOf(call) != "finished":
		return goingOn(call, callFailed{call})
	case c.structured() || call.Result == nil:
		return nil
	case (call.Kind == messages.FunctionKind_FUNCTION_GENERATOR || call.Items > 0) && call.GetResult() == "null": // its items are the output
		return nil
	}
	return c.result(call.GetResult())
}

// typeRetry is what a function raises to be tried again.
const typeRetry = "elasticcode.errors.Retry"

// goingOn adds to the error of a call how to go on: a workflow runs again from where it failed; and one
// whose function wanted to be tried again says why it was not.
func goingOn(call *messages.CallInfo, failed error) error {
	if file := fileOnlyHere(call.Error); file != "" {
		return hinted{failed, "functions do not run in your current directory; upload the file with `flowcli run SOCKET --file NAME=PATH`, or use an absolute path that exists on the node: " + file}
	}
	if call.IsWorkflow && call.Error.GetType() == "not_a_list" && (call.Error.GetPath() == "" || call.Error.GetPath() == "0") {
		return hinted{failed, `pass a list with --data '["a", "b"]', or the lines of a file with --lines FILE`} // a rerun would get the same
	}
	if call.Error.GetType() == messages.FailureExpression { // a rerun would get the same
		return hinted{failed, fmt.Sprintf("to try an expression with this run's values, use: flowcli workflow eval EXPRESSION --run %s --path '%s'", call.Id, call.Error.Path)}
	}
	if call.Error.GetType() == "too_large" && call.Error.GetCall() == "" { // a rerun would get the same
		return hinted{failed, "pass a smaller value or a file name; flowcli run --json-lines accepts any number of lines"}
	}
	if call.Kind.Durable() && stateOf(call) == "failed" {
		return hinted{failed, fmt.Sprintf("flowcli workflow show %s shows the call's turns; after a fix, spawn the code and run: flowcli rerun %[1]s", call.Id)}
	}
	if call.IsWorkflow || call.Workflow != "" {
		hint := "flowcli rerun " + call.Id + " reruns the parts that did not finish; commit and spawn any code fix first"
		if step := call.Error.GetCall(); step != "" && step != call.Id {
			hint = "flowcli call show " + step + " shows the step's input; " + hint
		}
		return hinted{failed, hint}
	}
	if call.Error.GetType() != typeRetry || call.Error.GetPath() != "" {
		return failed
	}
	return hinted{failed, fmt.Sprintf("the function requested a retry, but has no retries left; allow more with @task(retries=10) in the code, or run: flowcli update socket -n %s --retries 10", call.Socket)}
}

// fileOnlyHere is the whole path of a file that a function missed, and that the current directory has; "": there is none.
func fileOnlyHere(failure *messages.Failure) string {
	_, quoted, found := strings.Cut(failure.GetMessage(), "No such file or directory: ") // as Python's OSError has it
	name := strings.Trim(quoted, `'"`)
	if !found || filepath.IsAbs(name) || !worktree.IsFile(name) {
		return ""
	}
	whole, _ := filepath.Abs(name) // without a current directory there is no hint
	return whole
}

// result prints a string raw, so that it can be piped on, all else as JSON.
func (c *cli) result(text string) error {
	var raw string
	if err := json.Unmarshal([]byte(text), &raw); err == nil && text != "null" {
		text = raw
	}
	_, err := fmt.Fprintln(c.out, text)
	return err
}

// notEnded is the error for a wait that was too short. The call goes on.
func notEnded(call *messages.CallInfo) error {
	return messages.Errorf(messages.Deadline, "wait for call", call.Id, "the call has not completed (state: %s)", stateAndReason(call)).
		WithHint("the call continues; to get its result, run: flowcli task result %s", call.Id)
}

// stateAndReason returns a call's state, followed by what it is waiting for.
func stateAndReason(call *messages.CallInfo) string {
	if call.Waiting == "" {
		return stateOf(call)
	}
	return stateOf(call) + " (" + call.Waiting + ")"
}

// callFailed is the error of a call that ended without a result.
type callFailed struct{ call *messages.CallInfo }

func (f callFailed) Error() string {
	what := fmt.Sprintf("call %s of %s %s", f.call.Id, f.call.Socket, map[string]string{
		"failed": "failed", "cancelled": "was cancelled", "expired": "expired before it started",
	}[stateOf(f.call)])
	switch failure := f.call.Error; {
	case failure == nil:
		return what
	case failure.Type == stateOf(f.call): // of one that expired
		return what + ": " + failure.Message
	case failure.Path != "": // of a workflow: the part that failed
		return what + " at " + tree.Place(failure.Path) + ": " + callinfo.FailureText(failure)
	default:
		return what + ": " + callinfo.FailureText(failure)
	}
}
