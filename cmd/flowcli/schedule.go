package main

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

func newSchedule(c *cli) *cobra.Command {
	cmd := verbOf("schedule", "Set, pause, backfill or preview schedules",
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

func newSchedulePause(c *cli, action, short string, paused bool) *cobra.Command {
	cmd := &cobra.Command{
		Use:               action + " [SOCKET] [NAME]",
		Short:             short,
		Long:              short + ". Without a name, the command uses the socket's own schedule.",
		Example:           "flowcli schedule " + action + " shop.report\nflowcli schedule " + action + " shop.report acme",
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: c.completeNames(messages.Kind_KIND_SOCKET),
	}
	nameFlags(cmd, "socket")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 2 {
			return noArguments(cmd, args[2:])
		}
		if len(args) == 2 {
			return c.pauseNamed(cmd.Context(), &messages.PauseScheduleRequest{Socket: objectName(args[0]), Name: args[1], Paused: paused}, action)
		}
		name, err := named(cmd, args)
		if err != nil {
			return err
		}
		net, err := c.connect()
		if err != nil {
			return err
		}
		r, err := net.Update(cmd.Context(), &messages.UpdateRequest{Kind: messages.Kind_KIND_SOCKET, Name: name, Fields: []string{"socket.schedule_paused"},
			Object: &messages.Object{Spec: &messages.Object_Socket{Socket: &messages.Socket{SchedulePaused: paused}}}})
		if err != nil {
			return attempting(action+" the schedule of", err)
		}
		if !c.structured() && r.Object.GetSocket().GetScheduled() {
			c.notef("schedule of %s: %sd", name, action)
		}
		return c.changed(r)
	}
	return cmd
}

// withTypeMeant completes the hint for a socket that gets a cron line beside its interval, or the other way round.
func withTypeMeant(err error, request *messages.UpdateRequest) error {
	s := request.Object.GetSocket()
	switch _, hint := sentence(err); {
	case !strings.Contains(hint, "--schedule-type"):
	case s.GetCron() == "" && s.GetInterval() != 0:
		return hinted{err, "to replace the cron expression with the interval, add: --cron ''"}
	case s.GetCron() != "" && s.GetInterval() == 0:
		return hinted{err, "to replace the interval with the cron expression, add: --interval 0"}
	}
	return err
}

// tellIneffective says why a schedule does not tick as it was just set.
func (c *cli) tellIneffective(o *messages.Object, changed []string) {
	s := o.GetSocket()
	cron, interval := slices.Contains(changed, "socket.cron"), slices.Contains(changed, "socket.interval")
	if s.GetSchedulePaused() && (cron || interval || s.GetScheduled() && slices.Contains(changed, "socket.scheduled")) {
		c.notef("the socket's schedule is still paused; to resume it, run: flowcli schedule resume %s", o.Name)
	}
	switch {
	case slices.Contains(changed, "socket.schedule_type"):
	case interval && !cron && s.GetInterval() != 0 && s.GetScheduleType() == "CRON":
		c.notef("the socket still uses its cron expression; to use the interval, run: flowcli update socket %s --schedule-type INTERVAL", o.Name)
	case cron && !interval && s.GetCron() != "" && s.GetScheduleType() == "INTERVAL":
		c.notef("the socket still uses its interval; to use the cron expression, run: flowcli update socket %s --schedule-type CRON", o.Name)
	}
}

func newLsSchedules(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:               "schedules [SOCKET] [NAME]",
		Aliases:           []string{"schedule"},
		Short:             "List schedules with the times of their last and next calls",
		Example:           "flowcli ls schedules\nflowcli ls schedules pyfi.processors.sample.do_this --next 5",
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: c.completeNames(messages.Kind_KIND_SOCKET),
	}
	nameFlags(cmd, "socket")
	next := cmd.Flags().Int("next", 1, "number of upcoming scheduled times to show, up to 100")
	argv.Short(cmd.Flags(), "next", "x")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 2 {
			return noArguments(cmd, args[2:])
		}
		request := &messages.ListSchedulesRequest{Next: int32(*next)}
		if len(args) == 2 {
			args, request.Name = args[:1], args[1]
		}
		if len(args) > 0 || cmd.Flag("name").Changed || cmd.Flag("id").Changed {
			name, err := named(cmd, args)
			if err != nil {
				return err
			}
			request.Socket = name
		}
		return c.listSchedules(cmd.Context(), request)
	}
	return cmd
}

func (c *cli) listSchedules(ctx context.Context, request *messages.ListSchedulesRequest) error {
	net, err := c.connect()
	if err != nil {
		return err
	}
	schedules, err := c.allSchedules(ctx, net, request)
	if err != nil {
		return err
	}
	if c.structured() {
		return c.writeRows(schedulesDocument(schedules))
	}
	var rows [][]string
	for _, s := range schedules {
		rows = append(rows, []string{s.Socket, times(s), strings.TrimSpace(s.State + "\n" + s.Misfit), s.Missed, s.Overlap, cmp.Or(clock(s.Last), "never"), nextTicks(s),
			strconv.FormatUint(s.Calls, 10), strings.TrimSpace(strconv.FormatUint(s.Skipped, 10) + " " + s.Reason)})
	}
	columns := []string{"Socket", "Times", "State", "Missed", "Overlap", "Last", "Next", "Calls", "Left out"}
	if slices.ContainsFunc(schedules, func(s *messages.ScheduleInfo) bool { return s.Name != "" }) {
		columns = slices.Insert(columns, 1, "Name")
		for i, s := range schedules {
			rows[i] = slices.Insert(rows[i], 1, s.Name)
		}
	}
	return c.table(columns, rows)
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
		all = append(all, clock(at))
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
		next = append(next, clock(at))
	}
	return document.Object{
		{Name: "socket", Value: s.Socket},
		{Name: "type", Value: s.Type},
		{Name: "cron", Value: orNull(s.Cron)},
		{Name: "timezone", Value: orNull(s.Timezone)},
		{Name: "interval_ms", Value: s.Interval},
		{Name: "missed", Value: s.Missed},
		{Name: "overlap", Value: s.Overlap},
		{Name: "data", Value: orNull(s.Data)},
		{Name: "state", Value: s.State},
		{Name: "since", Value: orNull(clock(s.Since))},
		{Name: "last", Value: orNull(clock(s.Last))},
		{Name: "next", Value: next},
		{Name: "calls", Value: s.Calls},
		{Name: "skipped", Value: s.Skipped},
		{Name: "reason", Value: orNull(s.Reason)},
		{Name: "misfit", Value: orNull(s.Misfit)},
		{Name: "name", Value: orNull(s.Name)},
		{Name: "owner", Value: orNull(s.Owner)},
		{Name: "args", Value: orNull(s.Args)},
		{Name: "kwargs", Value: orNull(s.Kwargs)},
	}
}
