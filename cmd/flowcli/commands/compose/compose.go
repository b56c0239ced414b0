// Package compose implements flowcli compose, which manages a network with a YAML file.
package compose

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/yamldoc"
)

// maxConcurrentReads limits how many repositories a node reads concurrently.
const maxConcurrentReads = 4

// New returns the command that manages a network with a YAML file.
func New(c *cli.CLI) *cobra.Command {
	return command.Group("compose", "Manage a network with a YAML file",
		`Manage a network's queues, processors, sockets and plugs with a YAML file.

"export" prints the current configuration, "plan" previews the changes that a file would
make, and "apply" makes them. Changes are atomic: if one is rejected, none is applied.
Applying the same file again changes nothing.

If a compose file has a name, it owns the objects that it creates. If you later remove an
object from the file, the object is deleted only with --prune. Objects that were created
in other ways are kept.`,
		newExport(c), newPlan(c), newApply(c))
}

func newExport(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "export [NAME]",
		Short: "Export the network's configuration as a compose file",
		Long: `Print all user-created objects as a compose file. If you pass the NAME of a compose file
that was applied, only that file's objects are printed.

IDs, credentials and anything derived from code are omitted.`,
		Example: "flowcli compose export > network.yaml\nflowcli compose export shop",
		Args:    command.AtMostOne,
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		net, err := c.ConnectToRead()
		if err != nil {
			return err
		}
		request := &messages.ExportRequest{Document: strings.Join(args, ""), Json: c.Format == "json" || c.Format == "jsonl"}
		document, err := net.Export(cmd.Context(), request)
		if err != nil {
			return err
		}
		if document.Text == "" {
			c.Notef("the network has no objects to export")
			return nil
		}
		_, err = io.WriteString(c.Out, strings.TrimSuffix(document.Text, "\n")+"\n")
		return err
	}
	return cmd
}

// composeFlags holds the flags shared by plan and apply.
type composeFlags struct{ prune, force, update, accepts bool }

func (f *composeFlags) define(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.prune, "prune", false, "delete objects that were removed from the compose file since it created them")
	cmd.Flags().BoolVar(&f.force, "force", false, "delete objects even if they have pending calls or incoming plugs; the calls are cancelled and the plugs are deleted")
	cmd.Flags().BoolVar(&f.update, "update", false, "fetch branches again and deploy their latest commits")
	objects.AcceptChangesFlag(cmd.Flags(), &f.accepts)
}

func newPlan(c *cli.CLI) *cobra.Command {
	f := &composeFlags{}
	cmd := &cobra.Command{
		Use:   "plan FILE",
		Short: "Preview the changes that a compose file would make",
		Long: `Preview the changes that a compose file would make, without applying them. Use - to
read the file from stdin. If the network cannot read a local repository, the plan uploads
its commit, and deploys nothing.

Each change is marked with a symbol:

  +  will be added
  ~  will be changed
  -  will be deleted
  ?  was removed from the file, but is kept unless you pass --prune`,
		Example: "flowcli compose plan network.yaml\nflowcli compose plan network.yaml --check || flowcli compose apply network.yaml --yes",
		Args:    command.AtMostOne,
	}
	f.define(cmd)
	check := cmd.Flags().Bool("check", false, "exit with code 11 if there are changes to apply")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		_, _, plan, err := makePlan(c, cmd, args, f)
		if err != nil {
			return err
		}
		if err := showPlan(c, plan); err != nil || !*check || len(pendingChanges(plan)) == 0 {
			return err
		}
		return command.ActionNeeded{}
	}
	return cmd
}

func newApply(c *cli.CLI) *cobra.Command {
	f := &composeFlags{}
	cmd := &cobra.Command{
		Use:   "apply FILE",
		Short: "Apply a compose file to the network",
		Long: `Apply a compose file to the network. Changes are atomic: if one is rejected, none is
applied. Use - to read the file from stdin.

In a terminal, the command shows the changes and asks for confirmation. Otherwise it
requires --yes.`,
		Example: "flowcli compose apply network.yaml\nflowcli compose apply network.yaml --yes --prune\nflowcli compose apply network.yaml --undo back.yaml",
		Args:    command.AtMostOne,
	}
	f.define(cmd)
	yes := cmd.Flags().Bool("yes", false, "skip the confirmation prompt")
	argv.Short(cmd.Flags(), "yes", "y")
	undo := cmd.Flags().String("undo", "", "path at which to save an undo file; applying that file reverts the changes")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		net, request, plan, err := makePlan(c, cmd, args, f)
		if err != nil {
			return err
		}
		if len(pendingChanges(plan)) == 0 {
			return showPlan(c, plan)
		}
		if !*yes {
			if err := showPlan(c, plan); err != nil {
				return err
			}
			if err := ask(c, cmd, "Apply these changes?"); err != nil {
				return err
			}
			request.Seen = seenIn(plan)
		}
		done, err := net.Apply(cmd.Context(), request)
		if err != nil {
			return err
		}
		if *undo != "" {
			if err := os.WriteFile(*undo, []byte(done.Inverse), 0o644); err != nil {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), *undo, "the changes were applied, but the undo file could not be written: %v", err)
			}
		}
		if *yes || c.Structured() {
			err = showPlan(c, done)
		}
		objects.NoteUnconfirmed(c, done.Unconfirmed)
		objects.NoteAllEscapes(cmd.Context(), c, net)
		if done.Pending {
			c.Notef("the changes are saved, but have not reached every node yet")
		}
		if !c.Structured() {
			c.Notef("applied")
		}
		return err
	}
	return cmd
}

// seenIn returns the changes that the user confirmed.
func seenIn(plan *messages.ComposePlan) (seen []*messages.Seen) {
	for _, change := range plan.Changes {
		seen = append(seen, &messages.Seen{Kind: change.Kind, Name: change.Name, Mark: change.Mark})
	}
	return seen
}

// makePlan compares a compose file with the network, and reports progress while repositories are read.
func makePlan(c *cli.CLI, cmd *cobra.Command, args []string, f *composeFlags) (*client.Client, *messages.ComposeRequest, *messages.ComposePlan, error) {
	text, err := readDocument(c, cmd, args)
	if err != nil {
		return nil, nil, nil, err
	}
	net, err := c.Connect()
	if err != nil {
		return nil, nil, nil, err
	}
	request := &messages.ComposeRequest{Text: text, Prune: f.prune, Force: f.force, Update: f.update, AcceptChanges: f.accepts, Owner: c.User, Quick: true,
		Uploads: map[string]string{}}
	plan, err := net.Plan(cmd.Context(), request)
	if err != nil {
		return nil, nil, nil, err
	}
	explain, err := uploadCode(cmd.Context(), c, net, request, plan)
	if err == nil {
		err = readCode(cmd.Context(), c, net, request, plan)
	}
	request.Quick = false
	if err == nil {
		plan, err = net.Plan(cmd.Context(), request)
	}
	return net, request, plan, explain(err)
}

// readDocument reads a compose file and resolves its relative repository paths.
func readDocument(c *cli.CLI, cmd *cobra.Command, args []string) (string, error) {
	if len(args) == 0 {
		return "", messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing compose file").
			WithHint("to create one from the current configuration, run: %s compose export > network.yaml", cmd.Root().Name())
	}
	text, err := c.ReadText(cmd.Context(), args[0])
	if err != nil {
		return "", err
	}
	if top, err := yamldoc.Read([]byte(text)); top == nil && err == nil {
		if check, _ := cmd.Flags().GetBool("check"); check { // a file that was not generated must not pass the check
			return "", messages.Errorf(messages.Invalid, "read", args[0], "the compose file is empty").WithHint("for a file that describes no objects, write {}")
		}
		c.Notef("the compose file is empty")
	}
	return resolveRepositories(cmd.Context(), args[0], text)
}

// readCode makes the node read the repositories that a plan needs, and reports each one.
func readCode(ctx context.Context, c *cli.CLI, net *client.Client, request *messages.ComposeRequest, plan *messages.ComposePlan) error {
	var names []string
	processors := int64(0)
	for _, change := range plan.Changes {
		if change.Reads {
			processors++
		}
		if change.Reads && change.SameCommitAs == "" {
			names = append(names, change.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	c.Notef("reading the code of %s", view.Counted(processors, "processor"))
	var mu sync.Mutex
	done := 0
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxConcurrentReads)
	for _, name := range names {
		g.Go(func() error {
			one := &messages.ComposeRequest{Text: request.Text, Update: request.Update, Uploads: request.Uploads, Read: name}
			read, err := net.Plan(ctx, one)
			if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			done++
			for _, change := range read.Changes {
				c.Notef("  %d of %d  %s  commit %s", done, len(names), name, change.Values[0].After)
			}
			return nil
		})
	}
	return g.Wait()
}

// ask prompts for confirmation. It fails if stdin is not a terminal.
func ask(c *cli.CLI, cmd *cobra.Command, question string) error {
	if c.In == nil || !cli.IsTerminal(c.In) {
		return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "cannot ask for confirmation because stdin is not a terminal; nothing was changed").WithHint("pass --yes")
	}
	fmt.Fprintf(c.Err, "\n%s [y/N] ", question)
	answer := make(chan string, 1)
	go func() { // the read cannot be interrupted, so it may last until the process exits
		line, _ := bufio.NewReader(c.In).ReadString('\n')
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case <-cmd.Context().Done():
		return cmd.Context().Err()
	case said := <-answer:
		if said == "y" || said == "yes" {
			return nil
		}
		return messages.Errorf(messages.Conflict, cmd.CommandPath(), "", "cancelled; nothing was changed")
	}
}
