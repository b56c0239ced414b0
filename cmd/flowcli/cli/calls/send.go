package calls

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
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/blobs"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

// RunFlags are what every verb takes that makes a call.
type RunFlags struct {
	ID       string
	Timeout  flagvalue.Duration
	NoWait   bool
	Priority int32
	room     bool
	follow   bool
	delay    flagvalue.Duration
	at       flagvalue.Time
	tags     flagvalue.Pairs
	runTags  flagvalue.Pairs
	cost     flagvalue.Uint
}

func (f *RunFlags) Define(cmd *cobra.Command) {
	f.Timeout.DefaultUnit, f.delay.DefaultUnit = time.Second, time.Second
	flags := cmd.Flags()
	flags.StringVar(&f.ID, "key", "", "idempotency key; sending the same key again does not create another call")
	flags.StringVar(&f.ID, "id", "", "same as --key")
	command.Topic(flags, command.Unlisted, "id")
	flags.Var(&f.Timeout, "timeout", "how long to wait for the result, in seconds or with a unit (default no timeout)")
	flags.BoolVar(&f.NoWait, "no-wait", false, "print the call's ID as soon as the call is stored, without waiting for the result")
	flags.Int32Var(&f.Priority, "priority", 0, "call priority; higher values run first")
	flags.BoolVar(&f.room, "wait-for-room", false, "if the socket's mailbox is full, wait for space instead of failing")
	flags.BoolVar(&f.follow, "follow", false, "also wait for all downstream calls (those triggered through plugs), and fail if any of them fails")
	flags.Var(&f.delay, "delay", "how long to wait before the call can start, in seconds or with a unit; add --no-wait to return immediately")
	flags.Var(&f.at, "at", `earliest time at which the call can start, such as "2026-01-31 14:00" (UTC) or 2026-01-31T14:00:00+01:00`)
	flags.Var(&f.tags, "tag", "attach a tag, such as order=7, that you can later use to find or cancel the call; repeat the flag for up to 8 tags")
	flags.Var(&f.runTags, "run-tag", "attach a tag, such as tenant=acme, that all descendants of the call inherit; repeat the flag for up to 8 tags")
	argv.Short(flags, "id", "i")
	argv.Short(flags, "follow", "f")
}

// DefineCost adds --cost. A workflow has a cost only for each of its steps.
func (f *RunFlags) DefineCost(cmd *cobra.Command) {
	cmd.Flags().Var(&f.cost, "cost", "estimated cost of each attempt, such as its tokens, for a shared limit that has a cost rate; overrides the function's")
}

// Apply applies --delay, --at, --tag, --run-tag and --cost to a request.
func (f *RunFlags) Apply(request *messages.RunRequest) {
	request.Delay, request.NotBefore, request.Tags = f.delay.Value.Milliseconds(), f.at.Micros, f.tags.Items
	request.RunTags = f.runTags.Items
	if f.cost.Given {
		request.Policy = &messages.StepPolicy{Cost: &f.cost.Number}
	}
}

// Send sends a call, waits for its end unless told not to, and prints the
// result. The key is made here, so that people who interrupt it can ask again.
func Send(ctx context.Context, c *cli.CLI, request *messages.RunRequest, f *RunFlags) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	request.Id, request.Owner, request.Priority, request.WaitFull = f.ID, c.User, f.Priority, f.room
	request.Timeout = f.Timeout.Value.Milliseconds()
	f.Apply(request)
	if request.Id == "" {
		if request.Id, err = client.NewKey(); err != nil {
			return err
		}
	}
	if f.NoWait && f.follow {
		return messages.Errorf(messages.Invalid, "run", request.Socket, "--no-wait and --follow cannot be used together")
	}
	if f.NoWait && c.SaveTo != "" {
		return messages.Errorf(messages.Invalid, "run", request.Socket, "--no-wait and --save cannot be used together").WithHint("save the result later with flowcli call result ID --save DIR")
	}
	began := time.Now()
	if f.NoWait {
		ctx, cancel := f.Timeout.WithTimeout(ctx)
		defer cancel()
		return submit(ctx, c, net, request, f.ID)
	}
	ended, err := sent(ctx, c, net, request, f)
	if err != nil {
		return err
	}
	if ended.Duplicate {
		NoteDuplicate(c, f.ID, "call "+ended.Id)
	}
	if f.follow {
		limit := f.Timeout.Value
		if limit > 0 {
			limit = max(limit-time.Since(began), time.Millisecond)
		}
		return blobs.SaveResult(ctx, c, ended, endedRun(ctx, c, net, ended, limit))
	}
	return blobs.SaveResult(ctx, c, ended, PrintOutcome(c, ended))
}

// sent sends a call and waits for its end. A workflow is sent first, so that its id is known
// while it runs.
func sent(ctx context.Context, c *cli.CLI, net *client.Client, request *messages.RunRequest, f *RunFlags) (*messages.CallInfo, error) {
	if request.Workflow == "" {
		w := &Waiter{CLI: c, Client: net, request: request}
		return WaitFor(ctx, c, w, f.Timeout.Value, func(ctx context.Context) (*messages.CallInfo, error) {
			if f.ID == "" {
				ctx = client.WithReplaceableKey(ctx, func(key string) { w.newKey.Store(&key) })
			}
			return net.Call(ctx, request)
		})
	}
	accepted, err := submitWithKey(ctx, net, request, f.ID)
	if err != nil {
		return nil, WithRetryHint(err, "--key", request.Id)
	}
	ended, err := AwaitWorkflow(ctx, c, net, accepted.Id, f.Timeout.Value)
	if err == nil {
		ended.Duplicate = accepted.Duplicate
	}
	return ended, err
}

// NoteDuplicate tells people that their key was known. One that was made here is
// known only if the network was sent it twice.
func NoteDuplicate(c *cli.CLI, key, what string) {
	if key != "" {
		c.Notef("%s was already submitted with this key", what)
	}
}

func submit(ctx context.Context, c *cli.CLI, net *client.Client, request *messages.RunRequest, key string) error {
	accepted, err := submitWithKey(ctx, net, request, key)
	if err != nil {
		return WithRetryHint(err, "--key", request.Id)
	}
	switch {
	case accepted.Dropped:
		c.Notef("call %s was already submitted with this key; its state is %s, and its record has been deleted", accepted.Id, strings.ToLower(accepted.State))
	case accepted.Duplicate:
		NoteDuplicate(c, key, "call "+accepted.Id)
	}
	if !c.Structured() {
		_, err = fmt.Fprintln(c.Out, accepted.Id)
		return err
	}
	return c.WriteDocument(view.AcceptedDocument(accepted))
}

// submitWithKey submits a request. Unless the user has given its key, the client may replace that in the request.
func submitWithKey(ctx context.Context, net *client.Client, request *messages.RunRequest, given string) (*messages.SubmitResponse, error) {
	if given == "" {
		ctx = client.WithReplaceableKey(ctx, func(key string) { request.Id = key })
	}
	return net.Submit(ctx, request)
}

// WithRetryHint says how to go on when it is not known whether what was sent with
// a key was accepted. flag is the command's flag for that key.
func WithRetryHint(err error, flag, key string) error {
	unknown := errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) ||
		errors.Is(err, messages.Unavailable) || errors.Is(err, messages.Deadline)
	if !unknown {
		return err
	}
	again := fmt.Sprintf("repeat the command with %s %s to retry without creating a duplicate", flag, key)
	if _, hint := cli.SplitError(err); hint != "" { // what has to be done first
		return command.WithHint(err, hint+"; then "+again)
	}
	return command.WithHint(err, "the request may have been accepted; "+again)
}

func OutcomeDocument(call *messages.CallInfo) document.Object {
	return append(view.CallDocument(call), document.Member{Name: "duplicate", Value: call.Duplicate})
}

// PrintOutcome prints what became of a call. Only a call that finished is a success.
func PrintOutcome(c *cli.CLI, call *messages.CallInfo) error {
	if c.Structured() {
		if err := c.WriteDocument(OutcomeDocument(call)); err != nil {
			return err
		}
	}
	switch {
	case !view.HasEnded(call):
		return NotCompleted(call)
	case view.CallState(call) != "finished":
		return goingOn(c, call, cli.CallFailed{Call: call})
	case c.Structured() || call.Result == nil:
		return nil
	case (call.Kind == messages.FunctionKind_FUNCTION_GENERATOR || call.Items > 0) && call.GetResult() == "null": // its items are the output
		return nil
	}
	return PrintResult(c, call.GetResult())
}

// typeRetry is what a function raises to be tried again.
const typeRetry = "elasticcode.errors.Retry"

// goingOn adds to the error of a call how to go on: a workflow runs again from where it failed; and one
// whose function wanted to be tried again says why it was not.
func goingOn(c *cli.CLI, call *messages.CallInfo, failed error) error {
	if file := fileOnlyHere(call.Error); file != "" {
		return command.WithHint(failed, "functions do not run in your current directory; upload the file with `flowcli run SOCKET --file NAME=PATH`, or use an absolute path that exists on the node: "+file)
	}
	if call.IsWorkflow && call.Error.GetType() == "not_a_list" && (call.Error.GetPath() == "" || call.Error.GetPath() == "0") {
		return command.WithHint(failed, `pass a list with --data '["a", "b"]', or the lines of a file with --lines FILE`) // a rerun would get the same
	}
	if call.Error.GetType() == messages.FailureExpression { // a rerun would get the same
		return command.WithHint(failed, fmt.Sprintf("to try an expression with this run's values, use: flowcli workflow eval EXPRESSION --run %s --path '%s'", call.Id, call.Error.Path))
	}
	if call.Error.GetType() == "too_large" && call.Error.GetCall() == "" { // a rerun would get the same
		return command.WithHint(failed, "pass a smaller value or a file name; flowcli run --json-lines accepts any number of lines")
	}
	if call.IsWorkflow || call.Workflow != "" || call.Kind.Durable() && view.CallState(call) == "failed" {
		net, err := c.Connect()
		if err != nil {
			return failed
		}
		hint := rerunHint(net, call)
		if step := call.Error.GetCall(); step != "" && step != call.Id && !call.Kind.Durable() {
			hint = "flowcli call show " + step + " shows the step's input; " + hint
		}
		return command.WithHint(failed, hint)
	}
	if call.Error.GetType() != typeRetry || call.Error.GetPath() != "" {
		return failed
	}
	return command.WithHint(failed, fmt.Sprintf("the function requested a retry, but has no retries left; allow more with @task(retries=10) in the code, or run: flowcli update socket -n %s --retries 10", call.Socket))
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

// PrintResult prints a string raw, so that it can be piped on, all else as JSON.
func PrintResult(c *cli.CLI, text string) error {
	var raw string
	if err := json.Unmarshal([]byte(text), &raw); err == nil && text != "null" {
		text = raw
	}
	_, err := fmt.Fprintln(c.Out, text)
	return err
}

// NotCompleted is the error for a wait that was too short. The call goes on.
func NotCompleted(call *messages.CallInfo) error {
	return messages.Errorf(messages.Deadline, "wait for call", call.Id, "the call has not completed (state: %s)", StateAndReason(call)).
		WithHint("the call continues; to get its result, run: flowcli call result %s", call.Id)
}

// StateAndReason returns a call's state, followed by what it is waiting for.
func StateAndReason(call *messages.CallInfo) string {
	if call.Waiting == "" {
		return view.CallState(call)
	}
	return view.CallState(call) + " (" + call.WaitReason() + ")"
}
