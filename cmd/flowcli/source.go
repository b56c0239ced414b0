package main

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

var sourceFields = []field{
	{path: "source.from", long: "from", required: true, only: onAdd, usage: "connection and its topic, queue or outbox table, as CONNECTION/NAME"},
	{path: "source.to", long: "to", short: "t", required: true, only: onAdd, usage: "socket to call, or queue:NAME; for an outbox, the sockets that its rows may call, where * matches any text"},
	{path: "source.format", long: "format", form: asChoice, choices: []string{messages.FormatJSON, messages.FormatText, messages.FormatMessage, messages.FormatFull},
		usage: "what the function receives: the body as json or text, the message with its key and headers, or the full message with its properties and repeated headers (default json)"},
	{path: "source.start", long: "start", usage: "where to start in a Kafka topic: earliest, latest, a time such as 2026-12-01T09:00:00Z, or group:NAME; an update moves the source there (default earliest)"},
	{path: "source.paused", long: "pause", form: asSwitch, usage: "stop reading messages"},
	{path: "source.description", long: "description", short: "d", usage: "free-form description"},
}

var sourceColumns = standard(
	text("From", func(o *messages.Object) string { return o.GetSource().GetFrom() }),
	text("To", func(o *messages.Object) string { return o.GetSource().GetTo() }),
	status,
	text("Lag", func(o *messages.Object) string { return lagText(o.GetSource().GetReport()) }),
	number("Calls", func(o *messages.Object) int64 { return o.GetSource().GetReport().GetCounts().GetCalls() }),
	number("Dead Letters", func(o *messages.Object) int64 { return o.GetSource().GetReport().GetCounts().GetDeadLetters() }),
)

func lagText(r *messages.SourceReport) string {
	if r == nil || r.Lag == nil {
		return ""
	}
	return strconv.FormatInt(*r.Lag, 10)
}

func newAddSource(c *cli, t thing) *cobra.Command {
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
			return c.createWithBroker(cmd.Context(), object, *address)
		}
		return c.create(cmd.Context(), object)
	}
	return cmd
}

// newUpdateSource adds --resume to the usual update command.
func newUpdateSource(c *cli, t thing) *cobra.Command {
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

func newExplainSource(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "source [NAME]",
		Short: "Explain why a source is or is not reading messages",
		Long: `Show a source's state and the reason for it, what became of its messages, and how many
messages it has yet to read.`,
		Example:           "flowcli explain source orders",
		Args:              atMostOne,
		ValidArgsFunction: c.completeNames(messages.Kind_KIND_SOURCE),
	}
	nameFlags(cmd, "source")
	cmd.RunE = c.explainObject(messages.Kind_KIND_SOURCE, c.explainSource)
	return cmd
}

func (c *cli) explainSource(o *messages.Object) error {
	s, r := o.GetSource(), o.GetSource().GetReport()
	if c.structured() {
		report := slices.DeleteFunc(messageDocument(r.ProtoReflect()), func(m document.Member) bool { return m.Name == "source" })
		return c.write(append(document.Object{{Name: "source", Value: o.Name}}, report...))
	}
	fmt.Fprintf(c.out, "%s: %s\n", r.GetState(), firstOf(r.GetReason(), "reading "+s.From+" into "+s.To))
	counts := r.GetCounts()
	unlessZero := func(n int64) string {
		if n == 0 {
			return ""
		}
		return fmt.Sprint(n)
	}
	for _, line := range [][2]string{
		{"since", clock(r.GetSince())}, {"node", r.GetNode()}, {"lag", lagText(r)}, {"calls", fmt.Sprint(counts.GetCalls())},
		{"dead letters", unlessZero(counts.GetDeadLetters())}, {"duplicates", unlessZero(counts.GetDuplicates())},
		{"possible duplicates", unlessZero(counts.GetPossibleDuplicates())}, {"missed", unlessZero(counts.GetMissed())}, {"last message", clock(counts.GetLast())},
	} {
		if line[1] != "" {
			fmt.Fprintf(c.out, "%-20s %s\n", line[0], line[1])
		}
	}
	header, rows := []string{"Partition", "Lag", "Offset"}, [][]string(nil)
	for _, part := range r.GetLags() {
		last := fmt.Sprint(part.Offset)
		if r.Type == "sql" {
			header, last = []string{"Socket", "Rows", "Reason"}, part.Reason
		}
		rows = append(rows, []string{part.Name, fmt.Sprint(part.Lag), last})
	}
	if len(rows) == 0 {
		return nil
	}
	return c.table(header, rows)
}
