package actor

import (
	"context"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// findActors lists the actors that an index selects, in the order of their values.
func findActors(ctx context.Context, c *cli.CLI, net *client.Client, class string, where *messages.ActorFilter) error {
	var rows [][]string
	documents := []document.Object{}
	for request := (&messages.FindActorsRequest{Class: class, Where: where, Rows: messages.MaxPageRows, State: true}); ; {
		page, err := net.FindActors(ctx, request)
		if err != nil {
			return err
		}
		for _, a := range page.Actors {
			rows = append(rows, []string{a.ActorId, c.Preview(a.IndexValue), view.Clock(a.Updated), view.Clock(a.Expires), c.Preview(a.State)})
			documents = append(documents, actorDocument(class, a))
		}
		if request.PageToken = page.NextPageToken; request.PageToken == "" || c.HasEnoughRows(len(rows), "actors") {
			break
		}
	}
	if c.Structured() {
		return c.WriteRows(document.Object{{Name: "actors", Value: documents}})
	}
	return c.WriteTable([]string{"Actor", "Value", "Updated", "Expires", "Attributes"}, rows)
}
