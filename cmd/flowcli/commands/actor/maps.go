package actor

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/messages"
)

// showMap lists the entries of an actor's stored map.
func showMap(ctx context.Context, c *cli.CLI, actor *client.Actor, info *messages.ActorInfo, name string) error {
	var names []string
	for _, m := range info.Maps {
		names = append(names, m.Name)
	}
	at := slices.Index(names, name)
	if at < 0 {
		return messages.Errorf(messages.NotFound, "show", "actor "+actor.Class+" "+actor.ID, "the actor has no stored map %q", name).
			WithHint("its maps are: %s", cmp.Or(strings.Join(names, ", "), "none"))
	}
	var rows [][]string
	documents := []document.Object{}
	for r := (&messages.MapRange{Map: name}); ; {
		page, err := actor.ReadMap(ctx, r)
		if err != nil {
			return err
		}
		for _, e := range page.Entries {
			rows, r.After = append(rows, []string{e.Key, c.Preview(e.Value)}), e.Key
			documents = append(documents, document.Object{{Name: "key", Value: json.RawMessage(e.Key)}, {Name: "value", Value: json.RawMessage(e.Value)}})
		}
		if !page.More || c.HasEnoughRows(len(rows), "entries") {
			break
		}
	}
	if c.Structured() {
		return c.WriteRows(document.Object{{Name: "entries", Value: documents}, {Name: "total", Value: info.Maps[at].Entries}})
	}
	return c.WriteTable([]string{"Key", "Value"}, rows)
}

func showMapSizes(c *cli.CLI, all []*messages.MapInfo) error {
	if len(all) == 0 {
		return nil
	}
	sizes := table.Table{Header: []string{"Map", "Entries", "Bytes"}}
	for _, m := range all {
		sizes.Rows = append(sizes.Rows, []string{m.Name, fmt.Sprint(m.Entries), fmt.Sprint(m.Size)})
	}
	return c.WriteSection("Maps", sizes)
}

func mapDocuments(all []*messages.MapInfo) []document.Object {
	documents := []document.Object{}
	for _, m := range all {
		documents = append(documents, document.Object{{Name: "name", Value: m.Name}, {Name: "entries", Value: m.Entries}, {Name: "size", Value: m.Size}})
	}
	return documents
}
