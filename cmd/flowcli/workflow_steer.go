package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/messages"
)

// steering describes a command that changes a running workflow.
type steering struct {
	accepted string // message for an accepted command
	event    string // the history entry that it adds; empty if the command fails when it changes nothing
}

var (
	steerPause  = steering{"was paused", "paused"}
	steerResume = steering{"was resumed", "resumed"}
	steerAnswer = steering{"was answered", ""}
)

// reached reports whether the command reached the workflow before it ended.
func (s steering) reached(call *messages.CallInfo) bool {
	if s.event == "" || !hasEnded(call) {
		return true
	}
	for _, e := range slices.Backward(call.Events) {
		if e.Name == steerPause.event || e.Name == steerResume.event {
			return e.Name == s.event
		}
	}
	return false
}

func newWorkflowPause(c *cli) *cobra.Command {
	return c.newSteer("pause ID", "Pause a workflow: running steps continue, but no new steps start", steerPause, pauseOpen)
}

// pauseOpen pauses a workflow, and fails if it has completed. Users who try that usually mean to pause its
// schedule.
func pauseOpen(ctx context.Context, net *client.Client, id string) (*messages.CallInfo, error) {
	call, err := net.PauseWorkflow(ctx, id)
	if err == nil && !steerPause.reached(call) {
		return nil, messages.Errorf(messages.Conflict, "pause workflow", id, "the workflow has already completed (state: %s)", stateOf(call)).
			WithHint("to pause a schedule, run: flowcli schedule pause %s", call.Socket)
	}
	return call, err
}

func newWorkflowResume(c *cli) *cobra.Command {
	return c.newSteer("resume ID", "Resume a paused workflow, or retry a stalled durable call", steerResume, func(ctx context.Context, net *client.Client, id string) (*messages.CallInfo, error) {
		return net.ResumeWorkflow(ctx, id)
	})
}

func (c *cli) newSteer(use, short string, how steering, steer func(context.Context, *client.Client, string) (*messages.CallInfo, error)) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Example: "flowcli workflow " + use[:len(use)-2] + "0193a1b2-c3d4-7001-8f00-0123456789ab"}
	c.takesCall(cmd, func(cmd *cobra.Command, id string) error {
		return c.steered(cmd.Context(), id, how, func(net *client.Client, id string) (*messages.CallInfo, error) { return steer(cmd.Context(), net, id) })
	})
	return cmd
}

// workflowOf returns the ID of the workflow that a call started, or id itself. Users who run a saved
// workflow, or a function that returns one, only know the ID of their call.
func workflowOf(ctx context.Context, net *client.Client, id string) string {
	if call, err := net.GetCall(ctx, id, false); err == nil && call.Workflow != "" {
		return call.Workflow
	}
	return id // the next request reports any error
}

// steered sends a command to a workflow. It reports that the command was accepted, and then the
// workflow's state, which may have changed again by then.
func (c *cli) steered(ctx context.Context, id string, how steering, steer func(net *client.Client, id string) (*messages.CallInfo, error)) error {
	net, err := c.connect()
	if err != nil {
		return err
	}
	id = workflowOf(ctx, net, id)
	call, err := steer(net, id)
	switch {
	case err != nil:
		return err
	case c.structured():
		return c.write(callDocument(call))
	case !how.reached(call):
		c.notef("workflow %s has already completed: %s", id, stateOf(call))
	case hasEnded(call):
		c.notef("workflow %s %s, and has since completed: %s", id, how.accepted, stateOf(call))
	case how == steerPause && call.IsWorkflow && isPaused(call):
		c.notef("workflow %s is %s", id, call.Waiting)
	default:
		c.notef("workflow %s %s%s", id, how.accepted, whyWaiting(call))
	}
	return nil
}

func isPaused(call *messages.CallInfo) bool {
	return call.Paused || call.IsWorkflow && !hasEnded(call) && causeOf(call) == "paused"
}

func newWorkflowAnswer(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "answer ID EVENT [DATA | NAME=VALUE…]",
		Short: "Send an answer or a rejection to a waiting workflow",
		Long: `Answer or reject an event that a workflow is waiting for. An answer that arrives early is
kept until the workflow reaches the event.

Instead of the ID, you can pass the workflow's idempotency key. You can also pass its name,
if only one run with that name is unfinished.

DATA is parsed as JSON, then as a Python literal, and is otherwise passed as text.
NAME=VALUE pairs are combined into an object. To pass text of that form, quote it: '"a=b"'.

With --wait, the command prints the reply of a durable function. With --socket and --tag or
--all, omit the ID: every unfinished call of the socket that has the tags gets the answer.`,
		Example: `flowcli workflow ls --waiting
flowcli workflow answer 0193a1b2-c3d4-7001-8f00-0123456789ab approved by=bob
flowcli workflow answer 0193a1b2-c3d4-7001-8f00-0123456789ab approved --refuse "too expensive"
flowcli workflow answer ada -s support.chat message "Hello" --wait
flowcli workflow answer -s orders.fulfil --tag sku=tea recalled "batch 12"`,
	}
	flags := cmd.Flags()
	refuse := flags.String("refuse", "", "reject the event with this reason; the workflow part that is waiting for the event then fails")
	path := flags.String("path", "", "path of the step to answer, if several steps are waiting for the same event; \"flowcli workflow show\" lists the paths")
	argv.Short(flags, "path", "p")
	wait := flags.Bool("wait", false, "wait for the reply of a durable function and print it")
	timeout := &durationValue{bare: second}
	flags.Var(timeout, "timeout", "how long to wait for the reply, in seconds or with a unit; implies --wait")
	var tags pairsValue
	flags.Var(&tags, "tag", "answer the unfinished calls of --socket that have this tag, such as sku=tea; repeat the flag to require several tags")
	all := flags.Bool("all", false, "answer all unfinished calls of --socket")
	target := c.defineAnswerTarget(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		many := *all || len(tags.words) > 0
		if many {
			args = append([]string{""}, args...) // there is no ID
		}
		if len(args) < 2 && many {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "an event name is required")
		} else if len(args) < 2 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "a workflow ID and an event name are required").WithHint("flowcli workflow ls --waiting")
		}
		request := &messages.AnswerRequest{Event: args[1], Path: *path, Refuse: cmd.Flag("refuse").Changed, Reason: *refuse}
		if len(args) > 2 {
			data, err := c.answerOf(cmd, args[2:])
			if err != nil {
				return err
			}
			request.Data = &data
		}
		if many {
			return c.answerSocket(cmd, request, tags.words, *all)
		}
		id, err := target(args[0], request)
		if err != nil {
			return err
		}
		if request.Id = id; *wait || cmd.Flag("timeout").Changed {
			return c.awaitReply(cmd, request, timeout.time)
		}
		return c.steered(cmd.Context(), id, steerAnswer, func(net *client.Client, id string) (*messages.CallInfo, error) {
			request.Id = id
			return net.Answer(cmd.Context(), request)
		})
	}
	return cmd
}

// answerOf returns the JSON for an answer, which is one value or an object built from NAME=VALUE pairs.
func (c *cli) answerOf(cmd *cobra.Command, words []string) (string, error) {
	var members []string
	given := map[string]bool{}
	for _, word := range words {
		name, typed, found := strings.Cut(word, "=")
		switch named := found && isIdentifier(name); {
		case !named && len(words) == 1:
			return c.value(word)
		case !named:
			return "", messages.Errorf(messages.Invalid, cmd.CommandPath(), word, "an answer must be one argument, or several NAME=VALUE pairs").
				WithHint("quote values that contain spaces")
		case given[name]:
			return "", messages.Errorf(messages.Invalid, cmd.CommandPath(), name+"=", "the field is specified twice")
		}
		value, err := c.value(typed)
		if err != nil {
			return "", err
		}
		given[name], members = true, append(members, `"`+name+`":`+value) // an identifier needs no escapes
	}
	return "{" + strings.Join(members, ",") + "}", nil
}

func newWorkflowRerun(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rerun ID",
		Short: "Rerun a workflow from the part that failed",
		Long: `Rerun a completed workflow, and print the ID of the new workflow.

The rerun starts from the part that failed, or from the part set with --from. Results of
earlier parts that finished are reused. In a map or parallel part with "errors: finish",
only the items that failed run again.

A call of a durable function is replayed from its journal (its recorded history), and the
child call whose failure ended it runs again. The journal is divided into turns, one for each
time that the function ran or resumed. With --from TURN, all child calls from that turn on
run again. --from is required if the function submitted more calls after the failure, for
example to undo earlier work.`,
		Example: `flowcli workflow rerun 0193a1b2-c3d4-7001-8f00-0123456789ab
flowcli workflow rerun 0193a1b2-c3d4-7001-8f00-0123456789ab --from 1.17 --data '"b.csv"' --wait`,
	}
	flags := cmd.Flags()
	from := flags.String("from", "", `where to start the rerun: the path of a workflow part, or "root" for the beginning; for a durable function, the number of an entry (turn) in its history; "flowcli workflow show" lists both`)
	data := defineData(cmd, "new input for the workflow part at which the rerun starts (see --from); use '-' to read it from stdin")
	same := flags.Bool("same-code", false, "run the same code as the original run instead of the current code")
	wait := flags.Bool("wait", false, "wait for completion and print the result")
	timeout := &durationValue{bare: second}
	flags.Var(timeout, "timeout", "how long to wait for the result, in seconds or with a unit; implies --wait")
	c.takesCall(cmd, func(cmd *cobra.Command, id string) error {
		request := &messages.RerunRequest{From: *from, Owner: c.asUser, SameCode: *same}
		var err error
		if request.Data, err = c.inputValue(cmd, *data); err != nil {
			return err
		}
		net, err := c.connect()
		if err != nil {
			return err
		}
		call, _ := net.GetCall(cmd.Context(), id, false) // the rerun reports any error
		if request.Id = firstOf(call.GetWorkflow(), id); call.GetKind().Durable() {
			if err := selectTurn(cmd, request); err != nil {
				return err
			}
		}
		sent, err := net.Rerun(cmd.Context(), request)
		if err != nil {
			return err
		}
		if sent.Warning != "" {
			c.notef("%s", sent.Warning)
		}
		if *wait || cmd.Flag("timeout").Changed {
			call, err := c.awaitWorkflow(cmd.Context(), net, sent.Id, timeout.time)
			if err != nil {
				return err
			}
			return c.ended(call)
		}
		_, err = fmt.Fprintln(c.out, sent.Id)
		return err
	})
	return cmd
}

// awaitWorkflow waits for a workflow to complete, and shows its progress.
func (c *cli) awaitWorkflow(ctx context.Context, net *client.Client, id string, limit time.Duration) (*messages.CallInfo, error) {
	w := &waiting{c: c, net: net, id: id}
	if c.canRedraw() {
		w.tree = &liveTree{c: c, net: net, id: id}
	}
	call, err := c.waitFor(ctx, w, limit, func(ctx context.Context) (*messages.CallInfo, error) { return net.Result(ctx, id, limit) })
	if w.tree != nil && w.tree.lines > 0 {
		w.tree.draw(context.WithoutCancel(ctx)) // show the final state
	}
	return call, err
}
