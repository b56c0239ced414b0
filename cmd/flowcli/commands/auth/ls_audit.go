package auth

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// NewAuditList returns the command that shows the audit log.
func NewAuditList(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "audit [NAME]",
		Short: "Show the audit log, newest first",
		Long: `Show the audit log, newest first. It records who changed queues, processors, sockets,
plugs, users, roles, tokens, secrets, nodes and the network itself, and when. To see who
ran a call, use "flowcli ls calls".

The log retains up to 90 days or 100,000 changes. On an open network (one without
authentication), user names are not verified.`,
		Example: "flowcli ls audit --since 7d\nflowcli ls audit --who joe\nflowcli ls audit billing",
		Args:    command.AtMostOne,
	}
	since := &flagvalue.Since{Now: time.Now}
	flags := cmd.Flags()
	flags.Var(since, "since", "show changes since this time, such as 90min, 7d or 2026-01-31")
	who := flags.String("who", "", "filter by the user who made the change")
	object := flags.String("object", "", "filter by object name or ID")
	actor := flags.String("actor", "", "show only edits of this actor's state and mailbox, as PROCESSOR.CLASS/ID")
	rows := flags.Int("rows", cli.DefaultRows, "number of rows to show, up to 1000; if omitted, jsonl and csv output include all rows")
	argv.Short(flags, "rows", "r")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *rows < 1 || *rows > messages.MaxPageRows {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--rows must be from 1 to %d", messages.MaxPageRows)
		}
		if len(args) > 0 && *object != "" && args[0] != *object {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), args[0]+" and "+*object, "specify only one object")
		}
		net, err := c.ConnectToRead()
		if err != nil {
			return err
		}
		request := &messages.ListAuditRequest{Since: since.Micros(), User: *who, Name: command.ObjectName(cmp.Or(*object, strings.Join(args, ""))), Rows: int32(*rows)}
		all := c.WantsAllRows() && !cmd.Flag("rows").Changed
		if *actor != "" {
			return showActorAudit(cmd.Context(), c, net, request, *actor, all)
		}
		if all {
			request.Rows = messages.MaxPageRows
		}
		for {
			found, err := net.Audit(cmd.Context(), request)
			if err != nil {
				return err
			}
			if err := showAudit(c, found.Changes, found.NextPageToken != ""); err != nil || found.NextPageToken == "" {
				return err
			}
			if !all {
				c.Notef(moreAudit, messages.MaxPageRows)
				return nil
			}
			request.PageToken = found.NextPageToken
		}
	}
	return cmd
}

// showActorAudit scans the audit log for an actor's records. It shows request.Rows of them, or all.
func showActorAudit(ctx context.Context, c *cli.CLI, net *client.Client, request *messages.ListAuditRequest, name string, all bool) error {
	actor, err := cli.FindActor(ctx, c, net, name)
	if err != nil {
		return err
	}
	var found []*messages.Audited
	rows := int(request.Rows)
	for request.Rows = messages.MaxPageRows; all || len(found) <= rows; {
		page, err := net.Audit(ctx, request)
		if err != nil {
			return err
		}
		found = append(found, slices.DeleteFunc(page.Changes, func(r *messages.Audited) bool { return !actor.HasRecord(r) })...)
		if request.PageToken = page.NextPageToken; request.PageToken == "" {
			break
		}
	}
	if all || len(found) <= rows {
		return showAudit(c, found, false)
	}
	defer c.Notef(moreAudit, messages.MaxPageRows)
	return showAudit(c, found[:rows], true)
}

const moreAudit = "more rows are available; use --rows up to %d, or -o jsonl for all rows"

func showAudit(c *cli.CLI, records []*messages.Audited, more bool) error {
	if c.Structured() {
		list := []document.Object{}
		for _, r := range records {
			list = append(list, auditDocument(r))
		}
		return c.WriteList(list, document.Object{{Name: "audit", Value: list}, {Name: "more", Value: more}})
	}
	var rows [][]string
	for _, r := range records {
		from := r.Address
		if r.Token != "" {
			from = strings.TrimPrefix(from+", token "+r.Token, ", ") // a node's record has no address
		}
		rows = append(rows, []string{view.Clock(r.Time), cmp.Or(r.User, "(the network)"), auditAction(r), r.Name, fieldsAndCommit(r), from, r.Node})
	}
	return c.WriteTable([]string{"Time", "Who", c.Say("Action", "What"), "Name", "Fields", "From", "Node"}, rows)
}

func auditAction(r *messages.Audited) string {
	if r.Verb == "erase" || r.Verb == "export" || r.Verb == "import" { // the record's object only holds the data
		return r.Verb + " data"
	}
	return r.Verb + " " + r.Kind.Word()
}

// fieldsAndCommit lists the changed fields, and the commit that a processor was set to.
func fieldsAndCommit(r *messages.Audited) string {
	fields := strings.Join(r.Fields, ", ")
	if r.Detail != "" {
		fields += " (" + r.Detail + ")"
	}
	if r.Commit == "" {
		return fields
	}
	if messages.IsVersion(r.Commit) {
		return strings.TrimSpace(fields + " " + r.Commit)
	}
	return strings.TrimSpace(fields + " " + r.Commit[:min(len(r.Commit), 7)])
}

// auditDocument returns the structured form of an audit record.
func auditDocument(r *messages.Audited) document.Object {
	d := view.MessageDocument(r.ProtoReflect())
	for i := range d {
		switch d[i].Name {
		case "time":
			d[i].Value = view.Clock(r.Time)
		case "kind":
			d[i].Value = r.Kind.Word()
		}
	}
	return d
}
