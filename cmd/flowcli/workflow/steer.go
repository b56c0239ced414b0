package workflow

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/callinfo"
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
	if s.event == "" || !callinfo.HasEnded(call) {
		return true
	}
	for _, e := range slices.Backward(call.Events) {
		if e.Name == steerPause.event || e.Name == steerResume.event {
			return e.Name == s.event
		}
	}
	return false
}

func newPause(env Env) *cobra.Command {
	return newSteer(env, "pause ID", "Pause a workflow: running steps continue, but no new steps start", steerPause, pauseOpen)
}

// pauseOpen pauses a workflow, and fails if it has completed. Users who try that usually mean to pause its
// schedule.
func pauseOpen(ctx context.Context, net *client.Client, id string) (*messages.CallInfo, error) {
	call, err := net.PauseWorkflow(ctx, id)
	if err == nil && !steerPause.reached(call) {
		return nil, messages.Errorf(messages.Conflict, "pause workflow", id, "the workflow has already completed (state: %s)", callinfo.State(call)).
			WithHint("to pause a schedule, run: flowcli schedule pause %s", call.Socket)
	}
	return call, err
}

func newResume(env Env) *cobra.Command {
	return newSteer(env, "resume ID", "Resume a paused workflow, or retry a stalled durable call", steerResume, func(ctx context.Context, net *client.Client, id string) (*messages.CallInfo, error) {
		return net.ResumeWorkflow(ctx, id)
	})
}

func newSteer(env Env, use, short string, how steering, steer func(context.Context, *client.Client, string) (*messages.CallInfo, error)) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Example: "flowcli workflow " + use[:len(use)-2] + "0193a1b2-c3d4-7001-8f00-0123456789ab"}
	env.TakesCall(cmd, func(cmd *cobra.Command, id string) error {
		return steered(cmd.Context(), env, id, how, func(net *client.Client, id string) (*messages.CallInfo, error) { return steer(cmd.Context(), net, id) })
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
func steered(ctx context.Context, env Env, id string, how steering, steer func(net *client.Client, id string) (*messages.CallInfo, error)) error {
	net, err := env.Connect()
	if err != nil {
		return err
	}
	id = workflowOf(ctx, net, id)
	call, err := steer(net, id)
	switch {
	case err != nil:
		return err
	case env.Structured():
		return env.WriteDocument(env.CallDocument(call))
	case !how.reached(call):
		env.Notef("workflow %s has already completed: %s", id, callinfo.State(call))
	case callinfo.HasEnded(call):
		env.Notef("workflow %s %s, and has since completed: %s", id, how.accepted, callinfo.State(call))
	case how == steerPause && call.IsWorkflow && callinfo.IsPaused(call):
		env.Notef("workflow %s is %s", id, call.Waiting)
	default:
		env.Notef("workflow %s %s%s", id, how.accepted, callinfo.WhyWaiting(call))
	}
	return nil
}
