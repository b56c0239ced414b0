package cluster

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// newPause returns the command that pauses the network.
func newPause(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use:   "pause",
		Short: "Pause all calls and schedules on every node",
		Long: `Pause the entire network until you resume it.

New calls are accepted and queued. Running calls have 10 seconds to complete. A call that
takes longer runs again after the network resumes.
Schedules do not fire, and nothing times out.`,
		Example: "flowcli network pause",
		Args:    command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			network, err := c.Connect()
			if err != nil {
				return err
			}
			r, err := network.Pause(cmd.Context())
			if err != nil {
				return err
			}
			if c.Structured() {
				return c.WriteDocument(view.ObjectDocument(r.Object))
			}
			_, err = fmt.Fprintf(c.Out, c.Say("Paused network %s. To resume it, run: flowcli network resume\n", "network %s is paused; go on with: flowcli network resume\n"), r.Object.GetName())
			return err
		},
	}
}

// newResume returns the command that resumes the network.
func newResume(c *cli.CLI) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "resume",
		Short: "Resume a paused network",
		Long: `Resume a paused network, including one that was restored or recovered.

Queued calls start running. Timeouts that elapsed during the pause take effect immediately.

A schedule that was due during the pause sends one catch-up call, unless its socket has
--missed skip. After a restore, it does so only with an explicit --missed run_once, because the
original network may have run those ticks. The command lists the ticks that are skipped.`,
		Example: "flowcli network resume",
		Args:    command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			network, err := c.Connect()
			if err != nil {
				return err
			}
			info, err := network.Network(cmd.Context())
			if err != nil {
				return err
			}
			if !yes {
				if err := confirmOverdue(c, cmd, network, info); err != nil {
					return err
				}
			}
			waiting := int64(0)
			for _, g := range info.Groups {
				waiting += g.Queued
			}
			schedules, unlisted := rpc.ListSchedules(cmd.Context(), network, &messages.ListSchedulesRequest{})
			r, err := network.Resume(cmd.Context())
			if err != nil {
				return err
			}
			if unlisted != nil { // a partition without a quorum must not prevent the resumption
				c.Notef("warning: cannot list the skipped ticks: %v", unlisted)
			}
			noteSkippedTicks(c, schedules.GetSchedules())
			if c.Structured() {
				return c.WriteDocument(view.ObjectDocument(r.Object))
			}
			_, err = fmt.Fprintf(c.Out, c.Say("Resumed network %s with %s queued\n", "network %s goes on; to run: %s\n"), r.Object.GetName(), view.Counted(waiting, "call"))
			return err
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "after a restore, resume even if durable calls or workflows from the backup time out immediately")
	return cmd
}

// noteSkippedTicks lists the schedules whose missed ticks create no call.
func noteSkippedTicks(c *cli.CLI, schedules []*messages.ScheduleInfo) {
	for _, s := range schedules {
		if s.TicksToSkip == 0 {
			continue
		}
		since := time.UnixMicro(max(s.Since, s.Last)).Add(time.Second).UTC().Format(time.RFC3339)
		c.Notef("skipped %s of %s; to create the calls, run: flowcli schedule backfill %s --since %s",
			view.Counted(int64(s.TicksToSkip), "missed tick"), s.Socket, s.Socket, since)
	}
}
