package export

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/blobs"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/internal/archive/export/importer"
	"github.com/elasticcode/flow/messages"
)

// NewImport returns flowcli import.
func NewImport(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "import DIRECTORY|FILE",
		Short: "Load actors from an export, CSV or JSON Lines",
		Long: `Load actors from the directory that "flowcli export" wrote, or from a file with lines like
{"class":"shop.Cart","actor_id":"42","state":{"n":1}}
With --class, the file is CSV, and its cells are converted to the types of that class's fields.

The command checks all input first, and runs no methods. It creates missing actors, skips
identical ones, and keeps all others. It lists the kept actors, and then exits with 4.
If it is interrupted, run it again.`,
		Example: "flowcli import rows.jsonl\nflowcli import accounts.csv --class shop.Account --id id --dates mdy\nflowcli import then --replace-until '2027-01-05 09:40' --dry-run",
		Args:    command.AtMostOne,
	}
	var until instant
	cmd.Flags().Var(&until, "replace-until", "also replace the actors that were last written before this past time, in UTC unless it has an offset")
	dryRun := cmd.Flags().Bool("dry-run", false, "only show what would be imported")
	yes := cmd.Flags().Bool("yes", false, "import even if data was erased after the export")
	force := cmd.Flags().Bool("force", false, "also import names and values of JSON that do not fit their class, and CSV cells that look like a total, a null or an escape")
	overdue := cmd.Flags().String("overdue", "", `how to import reminders that are overdue: "fire" runs them now, and "skip" skips them (default: refuse the input)`)
	flagvalue.Once(cmd, "replace-until")
	var csv csvFlags
	csv.add(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "a directory or file is required").WithHint("flowcli import rows.jsonl")
		}
		if *overdue != "" && *overdue != importer.FireOverdue && *overdue != importer.SkipOverdue {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--overdue must be fire or skip, not %q", *overdue)
		}
		table, err := csv.options(cmd)
		if err != nil {
			return err
		}
		in, err := importer.Open(args[0])
		if err != nil {
			return err
		}
		defer in.Close()
		net, err := c.Connect()
		if err != nil {
			return err
		}
		r := &importReport{c: c, dryRun: *dryRun, kept: []document.Object{}, refused: []document.Object{}}
		counts, err := in.Run(cmd.Context(), network{net, c}, importer.Options{ReplaceUntil: until.Micros, DryRun: *dryRun, Force: *force, Overdue: *overdue, Kept: r.keep,
			CSV: table, Missing: r.addMissing, Warn: func(text string) { c.Notef("warning: %s", text) },
			Confirm: func(erased time.Time) error {
				c.Notef("warning: data was erased at %s, after the time of this export, and importing may bring it back", erased.UTC().Format(time.RFC3339))
				r.printMissing()
				return c.Confirm(cmd, *yes || *dryRun, "Erased actors in the export will be created again.")
			}})
		if counts.Overdue > 0 {
			c.Notef("warning: %s will fire", view.Counted(counts.Overdue, "overdue reminder"))
		}
		if err != nil {
			advice := "; run the same command again to complete it"
			if errors.Is(err, messages.Conflict) { // it has its own hint
				advice = ""
			}
			if n := counts.Created + counts.Replaced; n > 0 && !*dryRun {
				c.Notef("the import stopped after writing at least %s%s", view.Counted(n, "actor"), advice)
			}
			return err
		}
		return r.finish(counts)
	}
	return cmd
}

// network is the destination of an import.
type network struct {
	*client.Client
	c *cli.CLI
}

func (n network) Upload(ctx context.Context, files []func() (io.ReadCloser, error)) (urls []string, release func(), err error) {
	sources := make([]client.Source, len(files))
	for i, open := range files {
		sources[i].Open = open
	}
	n.c.Uploads, err = n.UploadAll(ctx, sources)
	for _, b := range n.c.Uploads {
		urls = append(urls, b.URL)
	}
	return urls, func() { blobs.ReleaseUploads(ctx, n.c); n.c.Uploads = nil }, err
}

// importReport prints the outcome of an import.
type importReport struct {
	c      *cli.CLI
	dryRun bool

	kept, refused []document.Object // only for structured output

	different bool // an actor was kept because it exists with other data

	missing      []string // the first actors that may have been erased
	missingCount int
}

const maxMissing = 100

func (r *importReport) addMissing(class, id string) {
	if r.missingCount++; len(r.missing) < maxMissing {
		r.missing = append(r.missing, actorName(class, id))
	}
}

func (r *importReport) printMissing() {
	names := strings.Join(r.missing, ", ")
	if r.missingCount > maxMissing {
		names += fmt.Sprintf(" and %d more", r.missingCount-maxMissing)
	}
	if names != "" {
		r.c.Notef("warning: the import creates these actors, which may have been erased: %s", names)
	}
}

func actorName(class, id string) string {
	if quoted := strconv.Quote(id); quoted != `"`+id+`"` {
		id = quoted
	}
	return class + "/" + id
}

func (r *importReport) keep(class, id string, result *messages.ImportResult) {
	verb, list := "kept", &r.kept
	reason, text := "different", "it exists with other data"
	switch result.Outcome {
	case messages.ImportOutcome_IMPORT_BUSY:
		reason, text = "busy", fmt.Sprintf("a method has used it for %v", importer.BusyTimeout)
	case messages.ImportOutcome_IMPORT_NOT_UNIQUE:
		verb, list = "refused", &r.refused
		reason, text = "not_unique", "another actor has the same "+result.Attribute
	default:
		r.different = true
	}
	if r.c.Structured() {
		*list = append(*list, document.Object{{Name: "class", Value: class}, {Name: "actor_id", Value: id}, {Name: "reason", Value: reason}, {Name: "attribute", Value: document.OrNull(result.Attribute)}})
		return
	}
	fmt.Fprintf(r.c.Out, "%s %s: %s\n", verb, actorName(class, id), text)
}

func (r *importReport) finish(n importer.Counts) (err error) {
	summary := fmt.Sprintf("%d created, %d replaced, %d identical, %d kept", n.Created, n.Replaced, n.Identical, n.Kept)
	if n.Refused > 0 {
		summary += fmt.Sprintf(", %d refused", n.Refused)
	}
	switch {
	case r.c.Structured():
		err = r.c.WriteDocument(document.Object{{Name: "created", Value: n.Created}, {Name: "replaced", Value: n.Replaced}, {Name: "identical", Value: n.Identical},
			{Name: "kept", Value: n.Kept}, {Name: "kept_actors", Value: r.kept}, {Name: "refused", Value: n.Refused}, {Name: "refused_actors", Value: r.refused}, {Name: "dry_run", Value: r.dryRun}})
	case r.dryRun:
		_, err = fmt.Fprintln(r.c.Out, "dry run:", summary)
	default:
		_, err = fmt.Fprintln(r.c.Out, summary)
	}
	if err != nil || n.Kept+n.Refused == 0 {
		return err
	}
	refusal := messages.Errorf(messages.Conflict, "import", "", "%s could not be imported", view.Counted(n.Kept+n.Refused, "actor"))
	if r.different {
		return refusal.WithHint("an existing actor is replaced only if it was last written before the time of --replace-until")
	}
	return refusal
}
