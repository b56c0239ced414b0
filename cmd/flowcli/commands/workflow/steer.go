package workflow

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/view"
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
	if s.event == "" || !view.HasEnded(call) {
		return true
	}
	for _, e := range slices.Backward(call.Events) {
		if e.Name == steerPause.event || e.Name == steerResume.event {
			return e.Name == s.event
		}
	}
	return false
}

func newPause(c *cli.CLI) *cobra.Command {
	return newSteer(c, "pause ID", "Pause a workflow: running steps continue, but no new steps start", steerPause, pauseOpen)
}

// pauseOpen pauses a workflow, and fails if it has completed. Users who try that usually mean to pause its
// schedule.
func pauseOpen(ctx context.Context, net *client.Client, id string) (*messages.CallInfo, error) {
	call, err := net.PauseWorkflow(ctx, id)
	if err == nil && !steerPause.reached(call) {
		return nil, messages.Errorf(messages.Conflict, "pause workflow", id, "the workflow has already completed (state: %s)", view.CallState(call)).
			WithHint("to pause a schedule, run: flowcli schedule pause %s", call.Socket)
	}
	return call, err
}

func newResume(c *cli.CLI) *cobra.Command {
	return newSteer(c, "resume ID", "Resume a paused workflow, or retry a stalled durable call", steerResume, func(ctx context.Context, net *client.Client, id string) (*messages.CallInfo, error) {
		return net.ResumeWorkflow(ctx, id)
	})
}

func newSteer(c *cli.CLI, use, short string, how steering, steer func(context.Context, *client.Client, string) (*messages.CallInfo, error)) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Example: "flowcli workflow " + use[:len(use)-2] + "0193a1b2-c3d4-7001-8f00-0123456789ab"}
	calls.TakesCall(c, cmd, func(cmd *cobra.Command, id string) error {
		return steered(cmd.Context(), c, id, how, func(net *client.Client, id string) (*messages.CallInfo, error) { return steer(cmd.Context(), net, id) })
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
func steered(ctx context.Context, c *cli.CLI, id string, how steering, steer func(net *client.Client, id string) (*messages.CallInfo, error)) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	id = workflowOf(ctx, net, id)
	call, err := steer(net, id)
	var warning answerWarning
	if errors.As(err, &warning) {
		c.Notef("warning: workflow %s %s", id, warning)
		err = nil
	}
	switch {
	case err != nil:
		return err
	case c.Structured():
		return c.WriteDocument(view.CallDocument(call))
	case warning != "":
	case !how.reached(call):
		c.Notef("workflow %s has already completed: %s", id, view.CallState(call))
	case view.HasEnded(call):
		c.Notef("workflow %s %s, and has since completed: %s", id, how.accepted, view.CallState(call))
	case how == steerPause && call.IsWorkflow && view.IsPaused(call):
		c.Notef("workflow %s is %s", id, call.Waiting)
	default:
		c.Notef("workflow %s %s%s", id, how.accepted, view.WhyWaiting(call))
	}
	return nil
}
