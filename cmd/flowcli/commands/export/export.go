// Package export implements flowcli export and flowcli import.
package export

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/indexkey"
)

// New returns flowcli export.
func New(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "export [ID...]",
		Short: "Export actors and calls as JSON Lines",
		Long: `Export actors and calls to a new directory, as JSON Lines with their files. Call IDs, --tag
and --actor select the same data as in "flowcli erase", including the calls that those calls
started. --class selects actors without their calls.

--from reads a backup instead of the running network. It restores the whole backup into a
temporary directory under TMPDIR. "flowcli import" loads the exported actors.`,
		Example: `flowcli export --tag customer=42 --actor shop.Cart/42 --to ada
flowcli export --actor shop.Cart/42 --from /backup/flow --at '2027-01-05 09:00' --to cart`,
		Args: cobra.ArbitraryArgs,
	}
	request, flags := new(messages.ExportDataRequest), cmd.Flags()
	var from backup
	to := flags.String("to", "", "required; the `directory` to write, which must be empty or not exist")
	tags := flagvalue.TagFlag(cmd, "export the calls with this tag, as KEY=VALUE")
	flags.StringArrayVar(&request.Actors, "actor", nil, "export this actor and its calls, as PROCESSOR.CLASS/ID; can be repeated")
	flags.StringVar(&request.Class, "class", "", "export the actors of this class without their calls, as PROCESSOR.CLASS")
	where := flags.StringArray("where", nil, "with --class: only the actors whose indexed attribute matches, as in status=open")
	flags.BoolVar(&request.All, "all", false, "export all actors and calls")
	flags.StringVar(&from.name, "from", "", "read this `backup`: a file, a directory, an s3:// address, or - for stdin")
	flags.Var(&from.at, "at", "with --from: the time to read, in UTC unless it has an offset (default: the latest)")
	flags.StringVar(&from.identity, "identity", "", "`file` with the age private keys that decrypt a backup in S3")
	flagvalue.Once(cmd, "class", "from", "at", "to", "identity")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		invalid := func(reason string) *messages.Error {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "%s", reason)
		}
		switch some := len(args)+len(*tags)+len(request.Actors) > 0 || request.Class != ""; {
		case len(*where) > 0 && request.Class == "":
			return invalid("--where needs --class")
		case !some && !request.All:
			return invalid("a call ID, --tag, --actor, --class or --all is required").WithHint("flowcli export --tag customer=42 --to ada")
		case some && request.All:
			return invalid("--all cannot be combined with other selectors")
		case len(*tags) > 1:
			return invalid("only one --tag is allowed").WithHint("run the command once for each tag")
		case *to == "":
			return invalid("--to is required")
		case from.problem() != "":
			return invalid(from.problem())
		}
		request.Ids, request.Tag = args, strings.Join(*tags, "")
		if request.Where, err = indexkey.ParseFilter(*where); err != nil {
			return err
		}
		out, err := createDirectory(*to)
		if err != nil {
			return err
		}
		if from.name != "" {
			err = from.export(cmd.Context(), c, request, out.receive)
		} else {
			err = exportLive(cmd.Context(), c, request, out.receive)
		}
		if err != nil {
			out.discard()
			return err
		}
		return report(c, *to, out.summary)
	}
	return cmd
}

func exportLive(ctx context.Context, c *cli.CLI, request *messages.ExportDataRequest, receive func(*messages.ExportPiece) error) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	cli.WarnAboutText(ctx, c, net, request.Class, request.Where)
	for i, id := range request.Ids {
		if _, err = messages.ParseCallID(id); err != nil && view.IsShortID(id) {
			request.Ids[i], err = net.Resolve(ctx, id)
		}
		if err != nil {
			return err
		}
	}
	return net.ExportData(ctx, request, receive)
}

func report(c *cli.CLI, to string, s *messages.ExportSummary) (err error) {
	for _, selector := range s.Unmatched {
		c.Notef("warning: nothing is stored for %s", selector)
	}
	if c.Structured() {
		err = c.WriteDocument(document.Object{{Name: "directory", Value: to}, {Name: "time", Value: view.Clock(s.Time)}, {Name: "actors", Value: s.Actors},
			{Name: "map_entries", Value: s.MapEntries}, {Name: "calls", Value: s.Calls}, {Name: "blobs", Value: s.Blobs}, {Name: "lost_blobs", Value: len(s.LostBlobs)}})
	} else {
		_, err = fmt.Fprintf(c.Out, "exported %s, %s and %s to %s\n", view.Counted(int64(s.Actors), "actor"), view.Counted(int64(s.Calls), "call"), view.Counted(int64(s.Blobs), "blob"), to)
	}
	if s.SpansTime {
		c.Notef("the shards were read at different times, so totals can be wrong; for one point in time, take a backup and use flowcli export --from")
	}
	if err == nil && len(s.LostBlobs) > 0 {
		return messages.Errorf(messages.NotFound, "export", "", "no intact copy was found of %s, which export.json lists", view.Counted(int64(len(s.LostBlobs)), "blob")).
			WithHint("everything else was exported; a backup file needs its blobs folder next to it")
	}
	return err
}
