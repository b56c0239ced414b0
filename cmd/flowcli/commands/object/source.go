package object

import (
	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/messages"
)

func newAddSource(c *cli.CLI, t kinds.Kind, newSpawn func(*cli.CLI) *cobra.Command) *cobra.Command {
	cmd := addCommand(c, t)
	cmd.Long = `Add a source, which turns the messages of Kafka, RabbitMQ or SQS, or the rows of a
PostgreSQL outbox table, into calls.

The source reads through a connection. Create one with flowcli spawn -g builtin:TYPE, or pass
--broker.`
	cmd.Example = `flowcli add source orders --from events/orders --to shop.ship
flowcli add source jobs --broker amqp://rabbit --from jobs --to shop.work
flowcli add source outbox --from shopdb/flow_outbox --to 'orders.*'`
	address := cmd.Flags().String("broker", "", "create the connection NAME-broker from this kafka, amqp, amqps or pyamqp URL; --from is then only the topic or queue")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		object, err := newObject(cmd, args, t)
		if err != nil {
			return err
		}
		if *address != "" {
			return createWithBroker(cmd.Context(), c, newSpawn(c), object, *address)
		}
		return create(cmd.Context(), c, object)
	}
	return cmd
}

// newUpdateSource adds --resume to the usual update command.
func newUpdateSource(c *cli.CLI, t kinds.Kind) *cobra.Command {
	cmd := newUpdateObject(c, t)
	cmd.Example = "flowcli update source orders --pause\nflowcli update source orders --start 2026-12-01T09:00:00Z"
	resume, update := cmd.Flags().Bool("resume", false, "continue reading messages, also after the source has paused itself"), cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *resume && cmd.Flags().Changed("pause") {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--pause and --resume cannot be combined")
		}
		if *resume {
			if err := cmd.Flags().Set("pause", "false"); err != nil {
				return err
			}
		}
		return update(cmd, args)
	}
	return cmd
}
