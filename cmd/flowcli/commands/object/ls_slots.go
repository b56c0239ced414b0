package object

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// newLsSlots returns the command that lists slots and their CPU use.
func newLsSlots(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "slots [PROCESSOR]",
		Aliases: []string{"slot"},
		Short:   "List slots (each runs one call at a time) and their CPU use",
		Long: `List the slots that currently have a worker or are waiting for a CPU.

A slot is a place on a node where a processor can run one call at a time.
It is in one of these states:

  busy     running a call
  lending  its call is waiting for another call's result, so other slots can use its CPU
  waiting  waiting for a CPU (position 1 is next), memory, a resource such as a GPU, or a worker to load
  idle     holding a CPU without a call; the CPU is released when another slot needs it
  parked   keeping its worker process alive, without holding a CPU`,
		Example: "flowcli ls slots\nflowcli ls slots pyfi.processors.sample",
		Args:    command.AtMostOne,

		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_PROCESSOR),
	}
	command.NameFlags(cmd, "processor")
	node := cmd.Flags().String("node", "", "filter by node")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		request := &messages.ListSlotsRequest{Node: *node}
		if len(args) > 0 || cmd.Flag("name").Changed || cmd.Flag("id").Changed {
			name, err := command.Named(cmd, args)
			if err != nil {
				return err
			}
			request.Processor = name
		}
		return listSlots(cmd.Context(), c, request)
	}
	return cmd
}

func listSlots(ctx context.Context, c *cli.CLI, request *messages.ListSlotsRequest) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	found, err := net.Slots(ctx, request)
	if err != nil {
		return err
	}
	list := []document.Object{}
	var rows [][]string
	for _, node := range found.Nodes {
		if node.Error != "" {
			reason := fmt.Sprintf("could not get the slots of node %s: %s", node.Node, node.Error)
			if err := c.PartialList("slots", reason, "--node lists the slots of one node"); err != nil {
				return err
			}
		}
		for _, s := range node.Slots {
			state := s.State
			if s.Place > 0 {
				state = fmt.Sprintf(c.Say("waiting, position %d", "waiting, %d in line"), s.Place)
			}
			if s.Running > 0 {
				state += ", " + view.Counted(int64(s.Running), "call")
			}
			if s.LacksMemory {
				state = "waiting for memory"
			}
			if s.LacksResource != "" {
				state = "waiting for " + s.LacksResource
			}
			rows = append(rows, []string{s.Processor, node.Node, strconv.Itoa(int(s.Number)), state, view.Clock(s.Since), processID(s)})
			row := document.Object{
				{Name: "processor", Value: s.Processor}, {Name: "node", Value: node.Node}, {Name: "slot", Value: s.Number}, {Name: "state", Value: s.State},
				{Name: "place", Value: s.Place}, {Name: "since", Value: document.OrNull(view.Clock(s.Since))}, {Name: "process", Value: s.Process},
				{Name: "call_cpus", Value: float64(s.CallCpus) / 1000}, {Name: "call", Value: document.OrNull(s.Call)}, {Name: "lacks_memory", Value: s.LacksMemory},
				{Name: "lacks_resource", Value: document.OrNull(s.LacksResource)},
			}
			if s.Running > 0 {
				row = append(row, document.Object{{Name: "running", Value: s.Running}}...)
			}
			list = append(list, row)
		}
	}
	if c.Structured() {
		return c.WriteRows(document.Object{{Name: "slots", Value: list}})
	}
	return c.WriteTable([]string{"Processor", "Node", "Slot", "State", "Since", "PID"}, rows)
}

func processID(s *messages.SlotInfo) string {
	if s.Process == 0 {
		return ""
	}
	return strconv.Itoa(int(s.Process))
}
