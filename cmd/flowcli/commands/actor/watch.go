package actor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/document"
)

func newActorWatch(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "watch CLASS ID",
		Short: "Print an actor's notifications as they arrive",
		Long: `Print the values that an actor's methods pass to notify, one line of JSON each, until you
press Ctrl-C. With -o jsonl, each line also has the offset from which to resume.`,
		Example: "flowcli actor watch game.Board weekly\nflowcli actor watch game.Board weekly --offset 0 --count 10",
	}
	offset := cmd.Flags().String("offset", "", "resume at this `offset`; 0 starts with the oldest stored notification")
	count := cmd.Flags().Int("count", 0, "exit after this `number` of notifications")
	takesActor(c, cmd, false, func(ctx context.Context, _ *client.Client, actor *client.Actor, _ []string) error {
		watch, err := actor.Watch(ctx, *offset)
		for n := 0; err == nil && (*count <= 0 || n < *count); n++ {
			var value json.RawMessage
			if value, err = watch.Next(ctx); err == nil && c.Structured() {
				err = c.WriteDocument(document.Object{{Name: "value", Value: value}, {Name: "offset", Value: watch.Offset}})
			} else if err == nil {
				_, err = fmt.Fprintf(c.Out, "%s\n", value)
			}
		}
		if errors.Is(ctx.Err(), context.Canceled) {
			return nil
		}
		return err
	})
	return cmd
}
