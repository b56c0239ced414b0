package explain

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

func newExplainSink(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "sink [NAME]",
		Short: "Explain why completed calls have not been exported yet",
		Long: `Show how many completed calls of each socket are waiting to be exported to a sink, and
for how long. If the sink is not accepting them, the output also shows why.`,
		Example:           "flowcli explain sink people",
		Args:              command.AtMostOne,
		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_SINK),
	}
	command.NameFlags(cmd, "sink")
	cmd.RunE = explainObject(c, messages.Kind_KIND_SINK, explainSink)
	return cmd
}

func explainSink(c *cli.CLI, o *messages.Object) error {
	s := o.GetSink()
	if c.Structured() {
		var sockets []document.Object
		for _, p := range s.Progress {
			sockets = append(sockets, view.MessageDocument(p.ProtoReflect()))
		}
		return c.WriteDocument(document.Object{{Name: "sink", Value: o.Name}, {Name: "status", Value: o.Status}, {Name: "text", Value: o.Message}, {Name: "sockets", Value: sockets}})
	}
	why := o.Message
	switch {
	case why != "":
	case len(s.Progress) == 0:
		why = c.Say("no socket matches: ", "there is no socket for it: ") + kinds.SinkSockets(o)
	case s.Arrived == 0 && len(s.States) > 0:
		why = "no call has completed in the state " + strings.Join(s.States, " or ") + " since the sink was added"
	case s.Arrived == 0:
		why = c.Say("no call has completed since the sink was added", "no call has ended since it was added")
	default:
		why = c.Say("all calls that completed since the sink was added have been delivered", "all that has ended since it was added has arrived")
	}
	fmt.Fprintf(c.Out, "%s: %s\n", o.Status, why)
	if s.Behind > 0 {
		fmt.Fprintf(c.Out, c.Say("Calls continue to run. For each socket, up to %d calls and %d GiB are held for the sink for %.0f hours. After that, the socket's retention applies.\n", "Calls run on. Up to %d calls and %d GiB of each socket are kept for it, for %.0f hours; beyond that the socket's retention decides.\n"),
			sinkurl.HeldCalls, sinkurl.HeldBytes>>30, sinkurl.HeldFor.Hours())
	}
	var rows [][]string
	for _, p := range s.Progress {
		if p.Behind+p.Arrived+p.Missed == 0 {
			continue // no call has completed
		}
		rows = append(rows, []string{p.Name, fmt.Sprint(p.Behind), view.Clock(p.Since), fmt.Sprint(p.Arrived), view.Clock(p.Last), fmt.Sprint(p.Missed), p.Error})
	}
	if len(rows) == 0 {
		return nil
	}
	return c.WriteTable([]string{"Socket", "Behind", "Since", "Arrived", "Last", "Missed", "Error"}, rows)
}
