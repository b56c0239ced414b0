package erase

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// NewList returns flowcli ls erasures.
func NewList(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "erasures",
		Short: "List erasures and their progress, newest first",
		Long: `List the receipts of "flowcli erase", newest first. An erasure is "purged" once its
records are in no file of a server's data directory. An "incomplete" erasure is still
running, or was interrupted and must be repeated.`,
		Example: "flowcli ls erasures",
		Args:    command.NoArguments,
	}
	rows := cmd.Flags().Int("rows", 100, "number of rows to show, up to 1000; if omitted, jsonl and csv output include all rows")
	argv.Short(cmd.Flags(), "rows", "r")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *rows < 1 || *rows > messages.MaxPageRows {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--rows must be from 1 to %d", messages.MaxPageRows)
		}
		net, err := c.ConnectToRead()
		if err != nil {
			return err
		}
		all := (c.Format == "jsonl" || c.Format == "csv") && !cmd.Flag("rows").Changed
		var receipts []*messages.Erasure
		for request := (&messages.ListErasuresRequest{Rows: int32(*rows)}); ; {
			page, err := rpc.ListErasures(cmd.Context(), net, request)
			if err != nil {
				return err
			}
			receipts, request.PageToken = append(receipts, page.Erasures...), page.NextPageToken
			if !all || page.NextPageToken == "" {
				return list(c, receipts, blobStore(cmd.Context(), c), page.NextPageToken != "")
			}
		}
	}
	return cmd
}

// blobStore returns the address of the network's bucket for blobs, or "" if it has none or is hidden.
func blobStore(ctx context.Context, c *cli.CLI) string {
	o, _ := objects.Network(ctx, c, c.ConnectToRead)
	return o.GetNetwork().GetBlobStore()
}

func list(c *cli.CLI, receipts []*messages.Erasure, store string, more bool) error {
	if more {
		defer c.Notef("more rows are available; use --rows up to %d, or -o jsonl for all rows", messages.MaxPageRows)
	}
	if c.Structured() {
		documents := []document.Object{}
		for _, e := range receipts {
			documents = append(documents, receiptDocument(e, store))
		}
		return c.WriteList(documents, document.Object{{Name: "erasures", Value: documents}, {Name: "more", Value: more}})
	}
	var rows [][]string
	for _, e := range receipts {
		rows = append(rows, []string{e.Reason, counts(e, ", "), progress(e), copies(e, store), view.Clock(e.Created), e.User})
	}
	return c.WriteTable([]string{"Reason", "Selected", "State", "Other copies", "Time", "Who"}, rows)
}

func counts(e *messages.Erasure, separator string) string {
	text := view.Counted(int64(e.Calls), "call")
	if e.Actors > 0 {
		text += separator + view.Counted(int64(e.Actors), "actor")
	}
	return text
}

func stateWord(e *messages.Erasure) string {
	if e.State == messages.ErasureState_ERASURE_UNSPECIFIED { // a dry run
		return ""
	}
	return strings.ToLower(strings.TrimPrefix(e.State.String(), "ERASURE_"))
}

func progress(e *messages.Erasure) string {
	if len(e.WaitingFor) > 0 {
		return "waiting for " + strings.Join(e.WaitingFor, ", ")
	}
	return stateWord(e)
}

// copies describes the known places that a purge does not reach.
func copies(e *messages.Erasure, store string) string {
	var places []string
	if len(e.Removed) > 0 {
		places = append(places, "removed servers: "+strings.Join(e.Removed, ", "))
	}
	if len(e.KeptCopies) > 0 {
		places = append(places, "old data: "+strings.Join(e.KeptCopies, ", "))
	}
	switch {
	case e.BackupAbandoned:
		places = append(places, "backups at "+e.BackupTo+" do not expire")
	case e.BackupsUntil != 0:
		places = append(places, "backups until "+time.UnixMicro(e.BackupsUntil).UTC().Format(time.DateOnly))
	case e.BackupTo != "":
		places = append(places, "backups, no new base yet")
	}
	if store != "" { // deleting them would defeat the protection that the bucket's owner has chosen
		places = append(places, "old versions of blobs, if "+store+" keeps them")
	}
	if len(e.Sinks) > 0 {
		places = append(places, "sinks: "+strings.Join(e.Sinks, ", "))
	}
	return strings.Join(places, "; ")
}

func receiptDocument(e *messages.Erasure, store string) document.Object {
	names := func(all []string) []string { return append([]string{}, all...) }
	at := func(micros int64) any { return document.OrNull(view.Clock(micros)) }
	return document.Object{
		{Name: "id", Value: e.Id}, {Name: "reason", Value: e.Reason}, {Name: "user", Value: e.User}, {Name: "created", Value: at(e.Created)},
		{Name: "calls", Value: e.Calls}, {Name: "actors", Value: e.Actors}, {Name: "state", Value: document.OrNull(stateWord(e))},
		{Name: "waiting_for", Value: names(e.WaitingFor)}, {Name: "purged", Value: at(e.Purged)}, {Name: "removed", Value: names(e.Removed)},
		{Name: "backup_to", Value: document.OrNull(e.BackupTo)}, {Name: "backups_until", Value: at(e.BackupsUntil)},
		{Name: "backup_abandoned", Value: e.BackupAbandoned}, {Name: "sinks", Value: names(e.Sinks)}, {Name: "blob_store", Value: document.OrNull(store)},
		{Name: "kept_copies", Value: names(e.KeptCopies)},
	}
}
