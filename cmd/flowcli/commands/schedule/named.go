package schedule

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// onSchedule makes a command take a socket and a schedule's name. The name is required unless least is 1.
func onSchedule(c *cli.CLI, cmd *cobra.Command, least int, run func(ctx context.Context, net *client.Client, socket, name string) error) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction = cobra.ArbitraryArgs, c.CompleteNames(messages.Kind_KIND_SOCKET)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 2 {
			return command.NoArguments(cmd, args[2:])
		}
		if len(args) < least {
			hint := cmd.Parent().CommandPath() + " " + cmd.Use
			if least == 2 {
				hint += "; for the socket's own schedule, use flowcli update socket NAME --scheduled true or false"
			}
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing %s", []string{"socket name", "schedule name"}[len(args)]).WithHint("%s", hint)
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		return run(cmd.Context(), net, command.ObjectName(args[0]), append(args, "")[1])
	}
	return cmd
}

func newScheduleSet(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "set SOCKET NAME",
		Short: "Create or replace a named schedule",
		Long: `Create or replace a named schedule. Repeating the command changes nothing.

A socket can have many named schedules, such as one for each customer. Deployments do not
change them. Each call has the tag schedule=NAME.`,
		Example: `flowcli schedule set shop.report acme --interval 1d --data '["acme"]'
flowcli schedule set shop.report tokyo --cron "0 9 * * *" --timezone Asia/Tokyo --data '["tokyo"]'`,
	}
	request, interval, flags := &messages.SetScheduleRequest{}, &flagvalue.Duration{DefaultUnit: time.Second, Unit: time.Second}, cmd.Flags()
	flags.StringVar(&request.Cron, "cron", "", "cron expression, such as '30 6 * * 1-5'")
	flags.StringVar(&request.Timezone, "timezone", "", "time zone for --cron, such as Europe/Berlin (default UTC)")
	flags.Var(interval, "interval", "interval between calls, in seconds or with a unit, such as 5m")
	data := flags.String("data", "", "arguments as a JSON list or object; by default, a function that takes an argument receives the scheduled time")
	flags.StringVar(&request.Overlap, "overlap", "", `"skip" skips a tick while the previous call has not completed (default "queue")`)
	return onSchedule(c, cmd, 2, func(ctx context.Context, net *client.Client, socket, name string) error {
		request.Socket, request.Name, request.Interval = socket, name, interval.Value.Milliseconds()
		if flags.Changed("data") {
			request.Data = data
		}
		s, err := rpc.SetSchedule(ctx, net, request)
		return scheduleChanged(c, s, "set", err)
	})
}

func newScheduleDelete(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "delete SOCKET NAME",
		Aliases: []string{"rm"},
		Short:   "Delete a named schedule",
		Example: "flowcli schedule delete shop.report acme",
	}
	return onSchedule(c, cmd, 2, func(ctx context.Context, net *client.Client, socket, name string) error {
		s, err := rpc.DeleteSchedule(ctx, net, &messages.DeleteScheduleRequest{Socket: socket, Name: name})
		return scheduleChanged(c, s, "deleted", err)
	})
}

func pauseNamed(ctx context.Context, c *cli.CLI, request *messages.PauseScheduleRequest, action string) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	s, err := rpc.PauseSchedule(ctx, net, request)
	return scheduleChanged(c, s, action+"d", err)
}

// scheduleChanged prints the outcome of a change to a named schedule.
func scheduleChanged(c *cli.CLI, s *messages.ScheduleInfo, done string, err error) error {
	switch {
	case err != nil:
		return err
	case c.Structured():
		return c.WriteDocument(scheduleDocument(s))
	case len(s.Next) > 0:
		done += "; the next tick is at " + view.Clock(s.Next[0])
	case done == "set" && s.State == "paused":
		done += ", but still paused"
	}
	_, err = fmt.Fprintf(c.Out, "%s: %s\n", messages.ScheduleSubject(s.Socket, s.Name), done)
	return err
}

func newScheduleBackfill(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backfill SOCKET [NAME]",
		Short: "Create the calls of a schedule's past ticks",
		Long: `Create the calls of up to 10,000 past ticks, oldest first. Without a name, the command uses
the socket's own schedule.

The command skips ticks that already have a call, so you can repeat it. It fails at a tick whose
call may have been dropped by retention. It ignores the schedule's overlap setting.`,
		Example: "flowcli schedule backfill shop.report acme --since 2026-12-01 --until 2026-12-08",
	}
	since, until := &flagvalue.Since{Now: c.Now}, &flagvalue.Since{Now: c.Now}
	cmd.Flags().Var(since, "since", "start of the period, inclusive: a duration such as 7d, or a UTC timestamp such as 2026-01-31")
	cmd.Flags().Var(until, "until", "end of the period, exclusive, in the same forms as --since (default now)")
	failed := cmd.Flags().Bool("failed", false, "also rerun the ticks that are dead letters")
	force := cmd.Flags().Bool("force", false, "also run the ticks that may have had a call which the network has forgotten")
	return onSchedule(c, cmd, 1, func(ctx context.Context, net *client.Client, socket, name string) error {
		r, err := rpc.BackfillSchedule(ctx, net,
			&messages.BackfillScheduleRequest{Socket: socket, Name: name, Since: since.Micros(), Until: until.Micros(), Failed: *failed, Force: *force})
		if err != nil {
			return err
		}
		if c.Structured() {
			return c.WriteDocument(document.Object{{Name: "ticks", Value: r.Ticks}, {Name: "calls", Value: r.Calls}})
		}
		_, err = fmt.Fprintf(c.Out, "created %s for %s\n", view.Counted(int64(r.Calls), "call"), view.Counted(int64(r.Ticks), "tick"))
		return err
	})
}

// allSchedules returns the sockets' own schedules, and as many named ones as the output shows.
func allSchedules(ctx context.Context, c *cli.CLI, net *client.Client, request *messages.ListSchedulesRequest) (all []*messages.ScheduleInfo, err error) {
	request.Named, request.Rows = true, int32(min(cmp.Or(c.Limit, messages.MaxPageRows), messages.MaxPageRows))
	for {
		page, err := rpc.ListSchedules(ctx, net, request)
		if err != nil {
			return nil, err
		}
		all = append(all, page.Schedules...)
		if request.PageToken = page.NextPageToken; request.PageToken == "" || c.HasEnoughRows(len(all), "schedules") {
			break
		}
	}
	if len(all) == 0 && request.Socket != "" { // this request returns the error for a socket without schedules
		return net.ListSchedules(ctx, &messages.ListSchedulesRequest{Socket: request.Socket, Next: request.Next})
	}
	return all, nil
}
