package compose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// composeActions has the symbol and colour for each kind of change.
var composeActions = map[string]struct{ sign, colour string }{
	"add": {"+", view.Green}, "change": {"~", view.Yellow}, "remove": {"-", view.Red}, "left": {"?", ""},
}

// pendingChanges returns the changes that applying a plan would make.
func pendingChanges(plan *messages.ComposePlan) []*messages.ComposeChange {
	return slices.DeleteFunc(slices.Clone(plan.Changes), func(change *messages.ComposeChange) bool { return change.Action == "left" })
}

// showPlan prints one line for each change, followed by a summary.
func showPlan(c *cli.CLI, plan *messages.ComposePlan) error {
	if c.Structured() {
		return c.WriteDocument(planDocument(plan))
	}
	kinds, names := 0, 0
	for _, change := range plan.Changes {
		kinds, names = max(kinds, len(change.Kind.Word())), max(names, len([]rune(change.Name)))
	}
	names = min(names, 48)
	counts := map[string]int{}
	for _, change := range plan.Changes {
		counts[change.Action]++
		action := composeActions[change.Action]
		line := fmt.Sprintf("%-*s  %-*s  %s", kinds, change.Kind.Word(), names, change.Name, describeChange(change))
		fmt.Fprintf(c.Out, "%s %s\n", c.Paint(c.Out, action.colour, action.sign), shortened(c, strings.TrimRight(line, " ")))
	}
	for _, warning := range plan.Warnings {
		c.Notef("%s %s", c.Paint(c.Err, view.Yellow, "Warning:"), warning)
	}
	var parts []string
	for _, action := range [][2]string{{"add", "to add"}, {"change", "to change"}, {"remove", "to delete"}, {"left", "no longer in the file (use --prune to delete)"}} {
		if n := counts[action[0]]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, action[1]))
		}
	}
	if len(pendingChanges(plan)) == 0 {
		parts = append([]string{"no changes: the network matches the file"}, parts...)
	}
	c.Notef("%s", strings.Join(parts, ", "))
	return nil
}

// shortened truncates a line to the terminal's width, unless -o wide is set.
func shortened(c *cli.CLI, line string) string {
	letters, width := []rune(line), c.Columns()-2
	if c.Format == "wide" || width <= 20 || len(letters) <= width {
		return line
	}
	return string(letters[:width-1]) + "…"
}

// describeChange lists the old and new values of a change, or only the new values of an added object.
func describeChange(change *messages.ComposeChange) string {
	var parts []string
	for _, v := range change.Values {
		if change.Action == "add" {
			parts = append(parts, v.Word+" "+inOneLine(v.After))
		} else {
			parts = append(parts, fmt.Sprintf("%s %s → %s", v.Word, inOneLine(v.Before), inOneLine(v.After)))
		}
	}
	return strings.Join(parts, ", ")
}

// inOneLine returns the first line of a value.
func inOneLine(value string) string {
	if value == "" {
		return "(none)"
	}
	if first, rest, more := strings.Cut(value, "\n"); more && strings.TrimSpace(rest) != "" {
		return first + " …"
	}
	return strings.TrimSpace(value)
}

func planDocument(plan *messages.ComposePlan) document.Object {
	changes := []document.Object{}
	for _, change := range plan.Changes {
		values := []document.Object{}
		for _, v := range change.Values {
			values = append(values, document.Object{{Name: "word", Value: v.Word}, {Name: "before", Value: document.OrNull(v.Before)}, {Name: "after", Value: document.OrNull(v.After)}})
		}
		changes = append(changes, document.Object{{Name: "action", Value: change.Action}, {Name: "kind", Value: change.Kind.Word()}, {Name: "name", Value: change.Name}, {Name: "values", Value: values}})
	}
	warnings := append([]string{}, plan.Warnings...)
	return document.Object{{Name: "document", Value: document.OrNull(plan.Document)}, {Name: "changes", Value: changes}, {Name: "warnings", Value: warnings}, {Name: "inverse", Value: plan.Inverse}}
}
