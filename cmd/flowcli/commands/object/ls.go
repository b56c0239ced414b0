package object

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// NewList is the verb that lists objects.
func NewList(c *cli.CLI) *cobra.Command {
	ls := command.Group("ls", "List or show objects",
		`List objects, or show one object with its related objects.

Singular and plural names are interchangeable, except that "ls calls" lists calls and
"ls call" shows one call.`)
	ls.Aliases = []string{"list", "get"}
	for _, t := range kinds.All() {
		if t.Kind != messages.Kind_KIND_UNSPECIFIED {
			ls.AddCommand(newLsObjects(c, t))
		}
	}
	ls.AddCommand(newLsGates(c), newLsMailboxes(c), newLsLimits(c), newLsSubscriptions(c), newLsSlots(c), newLsShards(c), newLsCommits(c), newLsFlows(c), newLsDemand(c))
	return ls
}

// NewDescribe returns the verb that shows one object. addGrammar adds its subcommands.
func NewDescribe() *cobra.Command {
	cmd := command.Group("describe", "Show one object in detail", "")
	cmd.Aliases = []string{"show"}
	cmd.Example = "flowcli describe processor shop\nflowcli describe call last"
	return cmd
}

func newLsObjects(c *cli.CLI, t kinds.Kind) *cobra.Command {
	cmd := &cobra.Command{
		Use:               t.Plural + " [NAME]",
		Aliases:           []string{t.Name},
		Short:             "List " + t.Plural + ", or show one",
		Example:           fmt.Sprintf("flowcli ls %s\nflowcli ls %s -n NAME\nflowcli -o json ls %s", t.Plural, t.Name, t.Plural),
		Args:              command.AtMostOne,
		ValidArgsFunction: c.CompleteNames(t.Kind),
	}
	if t.Kind == messages.Kind_KIND_PROCESSOR {
		cmd.Long = lsProcessorsLong
	}
	command.NameFlags(cmd, t.Name)
	page := cmd.Flags().Int("page", 1, "page number, used with --rows")
	rows := cmd.Flags().Int("rows", 0, "rows per page; 0 shows all rows")
	filter := cmd.Flags().String("filter", "", "comma-separated filters of the form FIELD=VALUE, where FIELD is name, status, owner, processor, node, queue or task")
	argv.Short(cmd.Flags(), "page", "p")
	argv.Short(cmd.Flags(), "rows", "r")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 || cmd.Flag("name").Changed || cmd.Flag("id").Changed {
			name, err := command.Named(cmd, args)
			if err != nil {
				return err
			}
			return showObject(cmd.Context(), c, t, name)
		}
		if *page < 1 || *rows < 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--page must be at least 1, and --rows cannot be negative")
		}
		chosen, err := filterOf(cmd, *filter)
		if err != nil {
			return err
		}
		return listObjects(cmd.Context(), c, t, chosen, *page, *rows)
	}
	return cmd
}

// statuses are what the status of an object may say.
var statuses = []string{"ready", "starting", "building", "running", "paused", "stopped", "failed", "up", "down", "deleting"}

// filterOf reads --filter: names as they are stored, and a status in any case. One that
// no object can have would give an empty list, as if all were well.
func filterOf(cmd *cobra.Command, typed string) (string, error) {
	parts := strings.Split(typed, ",")
	for i, part := range parts {
		key, value, _ := strings.Cut(part, "=")
		key, value = strings.ToLower(strings.TrimSpace(key)), command.ObjectName(strings.TrimSpace(value))
		if key == "status" {
			if value = strings.ToLower(value); !slices.Contains(statuses, value) {
				return "", messages.Errorf(messages.Invalid, cmd.CommandPath(), "--filter "+part, "unknown status").
					WithHint("valid statuses are %s", strings.Join(statuses, ", "))
			}
		}
		if parts[i] = key; value != "" {
			parts[i] += "=" + value
		}
	}
	return strings.Join(parts, ","), nil
}

func listObjects(ctx context.Context, c *cli.CLI, t kinds.Kind, filter string, page, rows int) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	most := cli.MaxListed
	if rows > 0 && t.Kind != messages.Kind_KIND_ARGUMENT {
		most = page * rows
	}
	var listed []*messages.Object
	total, err := cli.ForEachObject(ctx, net, &messages.ListRequest{Kind: t.Kind, Filter: filter}, most, func(o *messages.Object) {
		listed = append(listed, o)
	})
	if err != nil {
		return err
	}
	if t.Kind == messages.Kind_KIND_ARGUMENT {
		byPosition(listed)
	}
	if rows > 0 {
		listed = listed[min(len(listed), (page-1)*rows):]
		listed = listed[:min(len(listed), rows)]
	}
	if c.WantsAllRows() && rows > 0 && total > int64(page)*int64(rows) {
		c.Notef("%s", view.PageLine(view.PlainWording, page, rows, total))
	}
	var now *objects.Activity
	if t.Kind == messages.Kind_KIND_PROCESSOR && len(listed) > 0 {
		now = objects.FetchActivity(ctx, c, net, "")
		t.Columns = append(t.Columns, now.Columns()...)
	}
	if c.Structured() {
		rows := []document.Object{}
		for _, o := range listed {
			rows = append(rows, now.AddTo(view.ObjectDocument(o), o))
		}
		return c.WriteList(rows, document.Object{{Name: t.Plural, Value: rows}, {Name: "total", Value: total}})
	}
	if err := objectTable(ctx, c, t, listed); err != nil {
		return err
	}
	if c.Delimited {
		return nil
	}
	if t.Kind == messages.Kind_KIND_PROCESSOR || t.Kind == messages.Kind_KIND_SOURCE || t.Kind == messages.Kind_KIND_SINK {
		reasons(c, listed)
	}
	if rows > 0 {
		fmt.Fprintln(c.Out, view.PageLine(c.Say, page, rows, total))
	}
	return nil
}

// reasons says below a list why its objects are as they are.
func reasons(c *cli.CLI, listed []*messages.Object) {
	for _, o := range listed {
		if o.Message != "" {
			fmt.Fprintf(c.Out, "%s: %s\n", o.Name, objects.StatusText(o))
		}
	}
}

// byPosition puts arguments, which come by the names of their tasks and their
// own, into the order of their functions' signatures.
func byPosition(arguments []*messages.Object) {
	tasks := map[string]int{}
	for i, o := range arguments {
		if _, seen := tasks[o.GetArgument().GetTask()]; !seen {
			tasks[o.GetArgument().GetTask()] = i
		}
	}
	slices.SortStableFunc(arguments, func(a, b *messages.Object) int {
		x, y := a.GetArgument(), b.GetArgument()
		return cmp.Or(cmp.Compare(tasks[x.GetTask()], tasks[y.GetTask()]), cmp.Compare(x.GetPosition(), y.GetPosition()))
	})
}

// objectTable prints objects of one kind.
func objectTable(ctx context.Context, c *cli.CLI, t kinds.Kind, objects []*messages.Object) error {
	columns := t.Columns
	if c.HumanReadable() && c.Format != cli.FormatWide {
		columns = readableColumns(c, columns)
	}
	return c.WriteCustomTable(tableOf(ctx, c, columns, objects))
}

// readableColumns puts the status next to the name, and ends with the owner and age.
func readableColumns(c *cli.CLI, columns []kinds.Column) []kinds.Column {
	columns = slices.DeleteFunc(slices.Clone(columns), func(k kinds.Column) bool { return k.Name == "Last Updated" })
	rank := map[string]int{"Name": -2, "Status": -1, "Owner": 1}
	slices.SortStableFunc(columns, func(a, b kinds.Column) int { return rank[a.Name] - rank[b.Name] })
	return append(columns, kinds.TextColumn("Age", func(o *messages.Object) string { return c.Age(o.Created) }))
}

func tableOf(ctx context.Context, c *cli.CLI, columns []kinds.Column, objects []*messages.Object) table.Table {
	called := cli.NewNameCache(c.Client).Lookup(ctx)
	t := table.Table{Named: true}
	for _, column := range columns {
		t.Header = append(t.Header, column.Name)
	}
	for _, o := range objects {
		var row []string
		for _, column := range columns {
			row = append(row, column.Cell(o, called))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// showObject shows one object, why it is as it is, and what belongs to it.
func showObject(ctx context.Context, c *cli.CLI, t kinds.Kind, name string) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	found, err := net.Get(ctx, t.Kind, name)
	if err != nil {
		return err
	}
	var now *objects.Activity
	if t.Kind == messages.Kind_KIND_PROCESSOR {
		now = objects.FetchActivity(ctx, c, net, found.Object.Name)
		t.Columns = append(t.Columns, now.Columns()...)
	}
	if c.Structured() {
		return c.WriteDocument(now.AddTo(shownDocument(found), found.Object))
	}
	if one := tableOf(ctx, c, t.Columns, []*messages.Object{found.Object}); c.HumanReadable() {
		err = c.WriteRecord(one.Header, one.Rows[0])
	} else {
		err = c.WriteCustomTable(one)
	}
	if err != nil || c.Delimited {
		return err
	}
	if err := policy(ctx, c, found.Object); err != nil {
		return err
	}
	if found.Held > 0 {
		fmt.Fprintln(c.Out, holdsText(c.Say, found))
	}
	if found.Object.Message != "" {
		c.WriteTitle("Message")
		fmt.Fprintln(c.Out, strings.TrimRight(found.Object.Message, "\n"))
	}
	if cure := cli.OverrideHint(found.Object); cure != "" {
		c.Notef("%s %s", c.Paint(c.Err, view.Bold, "Hint:"), cure)
	}
	if err := socketGate(c, found.Gate); err != nil {
		return err
	}
	return relatedTables(ctx, c, found.Related)
}

// holdsText says what waits and runs at a socket, a queue or a processor.
func holdsText(say view.Wording, found *messages.ObjectResponse) string {
	text := say("Pending: ", "It holds ") + view.Counted(found.Held, "call")
	if found.HeldBytes > 0 {
		text += say("; size of queued calls: ", "; the queued ones have ") + view.Bytes(found.HeldBytes)
	}
	return text
}

// relatedTables draws what belongs to an object, a table for each class.
func relatedTables(ctx context.Context, c *cli.CLI, related []*messages.Object) error {
	for _, t := range kinds.All() {
		mine := slices.DeleteFunc(slices.Clone(related), func(o *messages.Object) bool { return o.Kind != t.Kind })
		if len(mine) == 0 {
			continue
		}
		c.WriteTitle(strings.ToUpper(t.Plural[:1]) + t.Plural[1:])
		if err := objectTable(ctx, c, t, mine); err != nil {
			return err
		}
	}
	return nil
}

// shownDocument is one object for programs, with what belongs to it.
func shownDocument(found *messages.ObjectResponse) document.Object {
	related := []document.Object{}
	for _, o := range found.Related {
		related = append(related, view.ObjectDocument(o))
	}
	d := append(view.ObjectDocument(found.Object),
		document.Member{Name: "held", Value: found.Held},
		document.Member{Name: "held_bytes", Value: found.HeldBytes},
		document.Member{Name: "related", Value: related})
	if found.Gate != nil {
		d = append(d, document.Member{Name: "gate", Value: gateDocument(found.Gate)})
	}
	return d
}

const lsProcessorsLong = `List processors, or show one. The last columns show current activity:

  Now      CPUs in use, out of the number needed at full concurrency
  Waiting  number of queued calls, the age of the oldest, and why they are waiting
  Workers  worker processes by state (see "flowcli ls slots --help")

In these columns, "-" (None in a pipe) means that the value is unknown. For details and
suggested fixes, run "flowcli explain processor NAME".`
