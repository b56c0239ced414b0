package actor

import (
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func showVisits(c *cli.CLI, visits []*messages.Visit) error {
	if len(visits) == 0 {
		return nil
	}
	t := table.Table{Header: []string{"Subject", "Since", "ID"}}
	for _, v := range visits {
		t.Rows = append(t.Rows, []string{v.Subject, view.Clock(v.Started), v.Id})
	}
	return c.WriteSection("Visits", t)
}

func visitDocuments(visits []*messages.Visit) (documents []document.Object) {
	for _, v := range visits {
		documents = append(documents, document.Object{{Name: "id", Value: v.Id}, {Name: "subject", Value: v.Subject}, {Name: "started", Value: view.Clock(v.Started)}})
	}
	return documents
}
