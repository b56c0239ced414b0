// Package schedule implements flowcli schedule and ls schedules.
package schedule

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func New(c *cli.CLI) *cobra.Command {
	cmd := command.Group("schedule", "Set, pause, backfill or preview schedules",
		`Set, pause, backfill or preview schedules. While a schedule is paused, its calls are skipped.

A socket has one schedule of its own, which you set with "flowcli update socket" or in the
code. It can also have many named schedules. To list schedules, use "flowcli ls schedules".`,
		newScheduleSet(c),
		newSchedulePause(c, "pause", "Pause a schedule", true),
		newSchedulePause(c, "resume", "Resume a paused schedule", false),
		newScheduleDelete(c),
		newScheduleBackfill(c),
		newSchedulePreview(c))
	return cmd
}

func newSchedulePause(c *cli.CLI, action, short string, paused bool) *cobra.Command {
	cmd := &cobra.Command{
		Use:               action + " [SOCKET] [NAME]",
		Short:             short,
		Long:              short + ". Without a name, the command uses the socket's own schedule.",
		Example:           "flowcli schedule " + action + " shop.report\nflowcli schedule " + action + " shop.report acme",
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_SOCKET),
	}
	command.NameFlags(cmd, "socket")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 2 {
			return command.NoArguments(cmd, args[2:])
		}
		if len(args) == 2 {
			return pauseNamed(cmd.Context(), c, &messages.PauseScheduleRequest{Socket: command.ObjectName(args[0]), Name: args[1], Paused: paused}, action)
		}
		name, err := command.Named(cmd, args)
		if err != nil {
			return err
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		r, err := net.Update(cmd.Context(), &messages.UpdateRequest{Kind: messages.Kind_KIND_SOCKET, Name: name, Fields: []string{"socket.schedule_paused"},
			Object: &messages.Object{Spec: &messages.Object_Socket{Socket: &messages.Socket{SchedulePaused: paused}}}})
		if err != nil {
			return command.WithOperation(action+" the schedule of", err)
		}
		if !c.Structured() && r.Object.GetSocket().GetScheduled() {
			c.Notef("schedule of %s: %sd", name, action)
		}
		return objects.PrintUpdated(c, r)
	}
	return cmd
}

func NewList(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:               "schedules [SOCKET] [NAME]",
		Aliases:           []string{"schedule"},
		Short:             "List schedules with the times of their last and next calls",
		Example:           "flowcli ls schedules\nflowcli ls schedules pyfi.processors.sample.do_this --next 5",
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_SOCKET),
	}
	command.NameFlags(cmd, "socket")
	next := cmd.Flags().Int("next", 1, "number of upcoming scheduled times to show, up to 100")
	argv.Short(cmd.Flags(), "next", "x")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 2 {
			return command.NoArguments(cmd, args[2:])
		}
		request := &messages.ListSchedulesRequest{Next: int32(*next)}
		if len(args) == 2 {
			args, request.Name = args[:1], args[1]
		}
		if len(args) > 0 || cmd.Flag("name").Changed || cmd.Flag("id").Changed {
			name, err := command.Named(cmd, args)
			if err != nil {
				return err
			}
			request.Socket = name
		}
		return listSchedules(cmd.Context(), c, request)
	}
	return cmd
}

func listSchedules(ctx context.Context, c *cli.CLI, request *messages.ListSchedulesRequest) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	schedules, err := allSchedules(ctx, c, net, request)
	if err != nil {
		return err
	}
	if c.Structured() {
		return c.WriteRows(schedulesDocument(schedules))
	}
	var rows [][]string
	for _, s := range schedules {
		rows = append(rows, []string{s.Socket, times(s), strings.TrimSpace(s.State + "\n" + s.Misfit), s.Missed, s.Overlap, cmp.Or(view.Clock(s.Last), "never"), nextTicks(s),
			strconv.FormatUint(s.Calls, 10), strings.TrimSpace(strconv.FormatUint(s.Skipped, 10) + " " + s.Reason)})
	}
	columns := []string{"Socket", "Times", "State", "Missed", "Overlap", "Last", "Next", "Calls", "Left out"}
	if slices.ContainsFunc(schedules, func(s *messages.ScheduleInfo) bool { return s.Name != "" }) {
		columns = slices.Insert(columns, 1, "Name")
		for i, s := range schedules {
			rows[i] = slices.Insert(rows[i], 1, s.Name)
		}
	}
	return c.WriteTable(columns, rows)
}

// times is when a schedule ticks, in words.
func times(s *messages.ScheduleInfo) string {
	if s.Type == "CRON" {
		return s.Cron + " " + s.Timezone
	}
	return "every " + (time.Duration(s.Interval) * time.Millisecond).String()
}

func nextTicks(s *messages.ScheduleInfo) string {
	var all []string
	for _, at := range s.Next {
		all = append(all, view.Clock(at))
	}
	return strings.Join(all, "\n")
}

func schedulesDocument(schedules []*messages.ScheduleInfo) document.Object {
	list := []document.Object{}
	for _, s := range schedules {
		list = append(list, scheduleDocument(s))
	}
	return document.Object{{Name: "schedules", Value: list}}
}

func scheduleDocument(s *messages.ScheduleInfo) document.Object {
	next := []string{}
	for _, at := range s.Next {
		next = append(next, view.Clock(at))
	}
	return document.Object{
		{Name: "socket", Value: s.Socket},
		{Name: "type", Value: s.Type},
		{Name: "cron", Value: document.OrNull(s.Cron)},
		{Name: "timezone", Value: document.OrNull(s.Timezone)},
		{Name: "interval_ms", Value: s.Interval},
		{Name: "missed", Value: s.Missed},
		{Name: "overlap", Value: s.Overlap},
		{Name: "data", Value: document.OrNull(s.Data)},
		{Name: "state", Value: s.State},
		{Name: "since", Value: document.OrNull(view.Clock(s.Since))},
		{Name: "last", Value: document.OrNull(view.Clock(s.Last))},
		{Name: "next", Value: next},
		{Name: "calls", Value: s.Calls},
		{Name: "skipped", Value: s.Skipped},
		{Name: "reason", Value: document.OrNull(s.Reason)},
		{Name: "misfit", Value: document.OrNull(s.Misfit)},
		{Name: "name", Value: document.OrNull(s.Name)},
		{Name: "owner", Value: document.OrNull(s.Owner)},
		{Name: "args", Value: document.OrNull(s.Args)},
		{Name: "kwargs", Value: document.OrNull(s.Kwargs)},
	}
}
