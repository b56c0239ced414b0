package objects

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// NoteDependents lists the saved workflows that use a deleted socket as a step.
func NoteDependents(ctx context.Context, c *cli.CLI, socket string) {
	net, err := c.Connect()
	if err != nil {
		return // the note is optional, so errors are ignored
	}
	var names []string
	for o, err := range net.All(ctx, messages.Kind_KIND_PROCESSOR, "") {
		if err != nil {
			break
		}
		root, err := tree.Read([]byte(SavedWorkflow(o).GetCode()))
		if err != nil {
			continue
		}
		parts, _ := root.Numbered()
		if slices.ContainsFunc(parts, func(p *messages.Part) bool { return p.Kind == messages.PartKind_PART_STEP && p.Name == socket }) {
			names = append(names, o.Name)
		}
	}
	if len(names) > 0 {
		c.Notef("these saved workflows use %s and will fail until it is recreated: %s", socket, view.List(names))
	}
}

// SavedFunction is the function that returns a saved workflow. It is the only function of a processor
// without code. The processor, its socket and its queue have the workflow's name.
const SavedFunction = "workflow"

// SavedWorkflow returns the saved workflow that a processor holds instead of code, or nil.
func SavedWorkflow(o *messages.Object) *messages.Override {
	p := o.GetProcessor()
	if !p.GetBuiltinEcho() || len(p.Overrides) != 1 || p.Overrides[0].Function != SavedFunction {
		return nil
	}
	return p.Overrides[0]
}
