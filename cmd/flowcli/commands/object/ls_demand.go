package object

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// newLsDemand returns the command that lists what processors and schedulers need.
func newLsDemand(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "demand",
		Short: "Show how many slots (concurrent calls) each processor needs",
		Long: `Show how many calls each processor has, and how many slots it needs for them. A slot is the
capacity to run one call at a time.

  Runnable  calls that would start if a slot were free
  Running   calls that have a slot
  Wanted    highest number of slots that the calls needed in the last minute, up to the
            processor's concurrency limit (-w)
  Placed    slots that are assigned to nodes
  Limit     why no more calls can run: the concurrency limit (-w), a quota, too few
            nodes, or the processor's status

With --schedulers, list the resources that each scheduler (a pool of nodes) needs, and the
resources that its nodes offer. Autoscalers read the same numbers.`,
		Example: "flowcli ls demand\nflowcli ls demand --schedulers",
		Args:    command.NoArguments,
	}
	schedulers := cmd.Flags().Bool("schedulers", false, "show the needed and available resources per scheduler (a pool of nodes) instead of per processor")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return listDemand(cmd.Context(), c, *schedulers) }
	return cmd
}

func listDemand(ctx context.Context, c *cli.CLI, schedulers bool) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	report, err := net.Demand(ctx)
	if err != nil {
		return err
	}
	if schedulers {
		return listSchedulerDemand(c, report.Schedulers)
	}
	list := []document.Object{}
	var rows [][]string
	for _, d := range report.Processors {
		row := []string{d.Processor, d.Scheduler, fmt.Sprint(d.Runnable), fmt.Sprint(d.Running), fmt.Sprint(d.Wanted), fmt.Sprint(d.Placed), limitText(d)}
		if d.Silent {
			row[2], row[3] = "?", "?"
		}
		rows = append(rows, row)
		list = append(list, document.Object{
			{Name: "processor", Value: d.Processor}, {Name: "scheduler", Value: d.Scheduler}, {Name: "runnable", Value: d.Runnable}, {Name: "running", Value: d.Running},
			{Name: "wanted", Value: d.Wanted}, {Name: "target", Value: d.Target}, {Name: "placed", Value: d.Placed}, {Name: "limit", Value: document.OrNull(d.Limit)}, {Name: "quota", Value: document.OrNull(d.Quota)}, {Name: "silent", Value: d.Silent},
		})
	}
	if c.Structured() {
		return c.WriteRows(document.Object{{Name: "demand", Value: list}})
	}
	return c.WriteTable([]string{"Processor", "Scheduler", "Runnable", "Running", "Wanted", "Placed", "Limit"}, rows)
}

func limitText(d *messages.ProcessorDemand) string {
	switch {
	case d.Silent:
		return "partition not responding"
	case d.Limit == messages.LimitConcurrency:
		return "-w"
	case d.Limit == messages.LimitNodeConcurrency:
		return "concurrency"
	}
	return strings.TrimSpace(d.Limit + " " + d.Quota)
}

func listSchedulerDemand(c *cli.CLI, all []*messages.SchedulerDemand) error {
	list := []document.Object{}
	var rows [][]string
	for _, s := range all {
		for _, resource := range slices.Sorted(maps.Keys(s.Demand)) {
			format := view.DecimalText
			if resource == messages.DemandMemory {
				format = func(bytes float64) string { return fmt.Sprintf("%.1f GiB", bytes/(1<<30)) }
			}
			needed := format(s.Demand[resource])
			if s.Silent {
				needed = "?"
			}
			rows = append(rows, []string{s.Scheduler, resource, needed, format(s.Capacity[resource])})
			list = append(list, document.Object{{Name: "scheduler", Value: s.Scheduler}, {Name: "resource", Value: resource},
				{Name: "demand", Value: s.Demand[resource]}, {Name: "capacity", Value: s.Capacity[resource]}, {Name: "silent", Value: s.Silent}})
		}
	}
	if c.Structured() {
		return c.WriteRows(document.Object{{Name: "schedulers", Value: list}})
	}
	return c.WriteTable([]string{"Scheduler", "Resource", "Demand", "Capacity"}, rows)
}
