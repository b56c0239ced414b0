package explain

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func newExplainSource(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "source [NAME]",
		Short: "Explain why a source is or is not reading messages",
		Long: `Show a source's state and the reason for it, what became of its messages, and how many
messages it has yet to read.`,
		Example:           "flowcli explain source orders",
		Args:              command.AtMostOne,
		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_SOURCE),
	}
	command.NameFlags(cmd, "source")
	cmd.RunE = explainObject(c, messages.Kind_KIND_SOURCE, explainSource)
	return cmd
}

func explainSource(c *cli.CLI, o *messages.Object) error {
	s, r := o.GetSource(), o.GetSource().GetReport()
	if c.Structured() {
		report := slices.DeleteFunc(view.MessageDocument(r.ProtoReflect()), func(m document.Member) bool { return m.Name == "source" })
		return c.WriteDocument(append(document.Object{{Name: "source", Value: o.Name}}, report...))
	}
	fmt.Fprintf(c.Out, "%s: %s\n", r.GetState(), cmp.Or(r.GetReason(), "reading "+s.From+" into "+s.To))
	counts := r.GetCounts()
	unlessZero := func(n int64) string {
		if n == 0 {
			return ""
		}
		return fmt.Sprint(n)
	}
	for _, line := range [][2]string{
		{"since", view.Clock(r.GetSince())}, {"node", r.GetNode()}, {"lag", kinds.LagText(r)}, {"calls", fmt.Sprint(counts.GetCalls())},
		{"dead letters", unlessZero(counts.GetDeadLetters())}, {"duplicates", unlessZero(counts.GetDuplicates())},
		{"possible duplicates", unlessZero(counts.GetPossibleDuplicates())}, {"missed", unlessZero(counts.GetMissed())}, {"last message", view.Clock(counts.GetLast())},
	} {
		if line[1] != "" {
			fmt.Fprintf(c.Out, "%-20s %s\n", line[0], line[1])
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
	return c.WriteTable(header, rows)
}
