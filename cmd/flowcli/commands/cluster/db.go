package cluster

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// NewDB answers for a database that does not exist: the nodes keep the state.
func NewDB(c *cli.CLI) *cobra.Command {
	db := command.Group("db", "Not needed: the nodes store all state", "The nodes store all state, so there is no database to manage.",
		cli.NothingToDo(c, "init", "Not needed", "nodes store all state and initialize it when they start"),
		cli.NothingToDo(c, "migrate", "Not needed", "nodes store all state and can read data from earlier versions; to see the progress of an upgrade, run: flowcli upgrade check"),
		newDrop(c, "drop"),
		newDrop(c, "rebuild"),
		&cobra.Command{
			Use: "json", Short: "Print all objects as JSON", Args: command.NoArguments,
			RunE: func(cmd *cobra.Command, _ []string) error { return dump(cmd.Context(), c) },
		})
	db.Hidden = true
	return db
}

// dump writes all objects, class by class.
func dump(ctx context.Context, c *cli.CLI) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	all := document.Object{}
	for _, t := range kinds.All() {
		if t.Kind == messages.Kind_KIND_UNSPECIFIED {
			continue
		}
		objects := []document.Object{}
		_, err := cli.ForEachObject(ctx, net, &messages.ListRequest{Kind: t.Kind}, cli.MaxListed, func(o *messages.Object) {
			objects = append(objects, view.ObjectDocument(o))
		})
		if err != nil {
			return err
		}
		all = append(all, document.Member{Name: t.Plural, Value: objects})
	}
	return c.WriteDocument(all)
}
