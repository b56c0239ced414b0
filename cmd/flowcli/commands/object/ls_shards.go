package object

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// newLsShards returns the command that lists a processor's shards.
func newLsShards(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "shards PROCESSOR",
		Aliases: []string{"shard"},
		Short:   "List a processor's shards, and the sockets that use them",
		Long: `List a processor's shards, and the sockets that use them.

A shard is a processor's part in one partition. The first one is its home. A shard is open
if it receives calls, and preparing while it waits for its configuration.

  Load       share of the time in which the partition applied its log
  Size       the partition's size on disk, which includes other processors
  Open       the processor's unfinished calls
  Completed  the processor's calls that completed in the last five minutes

A socket either spreads its new calls over all open shards, or stays at home.`,
		Example: "flowcli ls shards shop",
		Args:    command.AtMostOne,

		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_PROCESSOR),
	}
	command.NameFlags(cmd, "processor")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := command.Named(cmd, args)
		if err != nil {
			return err
		}
		return listShards(cmd.Context(), c, &messages.ListShardsRequest{Processor: name})
	}
	return cmd
}

func listShards(ctx context.Context, c *cli.CLI, request *messages.ListShardsRequest) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	found, err := rpc.ListShards(ctx, net, request)
	if err != nil {
		return err
	}
	if missing := view.UnreachableShards(found); len(missing) > 0 {
		if err := c.PartialList("shards", strings.Join(missing, "; "), "the counts are incomplete, and flowcli doctor suggests a fix"); err != nil {
			return err
		}
	}
	if c.Structured() {
		shards, sockets := []document.Object{}, []document.Object{}
		for _, s := range found.Shards {
			shards = append(shards, view.MessageDocument(s.ProtoReflect()))
		}
		for _, s := range found.Sockets {
			sockets = append(sockets, view.MessageDocument(s.ProtoReflect()))
		}
		all := document.Object{{Name: "shards", Value: shards}, {Name: "sockets", Value: sockets}}
		return c.WriteRows(slices.Concat(all, movesField("classes", found.Classes), movesField("keyed_sockets", found.KeyedSockets)))
	}
	var shards, sockets [][]string
	for _, s := range found.Shards {
		shards = append(shards, shardRow(s))
	}
	err = c.WriteTable([]string{"Partition", "State", "Leader", "Servers", "Load", "Size", "Open", "Completed"}, shards)
	if err != nil || c.Delimited || len(found.Sockets) == 0 {
		return err
	}
	for _, s := range found.Sockets {
		calls := "spread"
		if s.WhyHome != "" {
			calls = "stay at home: " + s.WhyHome
		}
		sockets = append(sockets, []string{s.Socket, calls, strconv.FormatInt(s.OpenElsewhere, 10)})
	}
	c.WriteTitle("Sockets")
	if err := c.WriteTable([]string{"Socket", "New calls", "Open outside home"}, sockets); err != nil {
		return err
	}
	if err := writeKeyMoves(c, found.KeyedSockets); err != nil || len(found.Classes) == 0 {
		return err
	}
	var classes [][]string
	for _, class := range found.Classes {
		classes = append(classes, []string{class.Class, view.ActorCounts(class), view.MoveText(class), view.HeldBack(class)})
	}
	c.WriteTitle("Classes")
	return c.WriteTable([]string{"Class", "Actors in each shard", "Move", "Held back"}, classes)
}

// movesField returns a field with some moves, or nothing if there are none.
func movesField(name string, moves []*messages.ClassShards) document.Object {
	if len(moves) == 0 {
		return nil
	}
	var all []document.Object
	for _, m := range moves {
		all = append(all, view.MessageDocument(m.ProtoReflect()))
	}
	return document.Object{{Name: name, Value: all}}
}

func writeKeyMoves(c *cli.CLI, moves []*messages.ClassShards) error {
	if len(moves) == 0 {
		return nil
	}
	var rows [][]string
	for _, keys := range moves {
		rows = append(rows, []string{keys.Socket, view.MoveText(keys), view.HeldBack(keys)})
	}
	c.WriteTitle("Keys")
	return c.WriteTable([]string{"Socket", "Move", "Held back"}, rows)
}

// shardRow leaves the cells of unknown numbers empty.
func shardRow(s *messages.ShardInfo) []string {
	state := s.State
	var load, size, open, completed string
	if s.Load != nil {
		load, size = fmt.Sprintf("%.0f%%", 100*s.Load.ApplyBusy), view.Bytes(int64(s.Load.StateBytes))
	}
	if s.Problem == "" {
		open, completed = strconv.FormatInt(s.OpenCalls, 10), strconv.FormatInt(s.Completed, 10)
	} else {
		state += ", unreachable"
	}
	return []string{strconv.Itoa(int(s.Partition)), state, s.Leader, strings.Join(s.Servers, ", "), load, size, open, completed}
}

// previewShards prints the shards and sockets as an update would leave them.
func previewShards(cmd *cobra.Command, c *cli.CLI, update *messages.UpdateRequest) error {
	if !cmd.Flags().Changed("shards") {
		return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--dry-run", "this flag can be used only with --shards").WithHint("add --shards NUMBER")
	}
	if err := listShards(cmd.Context(), c, &messages.ListShardsRequest{Processor: update.Name, Object: update.Object, Fields: update.Fields}); err != nil {
		return err
	}
	c.Notef("dry run: nothing was changed")
	return nil
}
