// Package actor implements flowcli actor, which lists actors and manages their state.
package actor

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/indexkey"
)

func New(c *cli.CLI) *cobra.Command {
	return command.Group("actor", "Inspect and edit the state of actors",
		`Inspect and edit the state of actors. An actor is an instance of a class that is marked
with @actor. Its methods are sockets, and their first argument is the actor's ID:

  flowcli run shop.Cart.add ada tea

You do not create actors: you can call a method with any ID. An actor has state only after
one of its methods has stored some.`,
		newActorLs(c), newActorShow(c), newActorWatch(c), newActorSet(c), newActorRewrite(c), newActorDelete(c))
}

func newActorLs(c *cli.CLI) *cobra.Command {
	var conditions []string
	cmd := &cobra.Command{
		Use:               "ls [CLASS]",
		Short:             "List actor classes, or the stored actors of one class",
		Example:           "flowcli ls actors\nflowcli ls actors shop.Cart\nflowcli ls actors shop.Account --where status=open\nflowcli -o jsonl ls actors shop.Cart",
		Args:              command.OneAnd("to show one actor, run: flowcli actor show CLASS %s"),
		ValidArgsFunction: completeClasses(c),
		RunE: func(cmd *cobra.Command, args []string) error {
			where, err := indexkey.ParseFilter(conditions)
			if err != nil {
				return err
			}
			if where != nil && len(args) == 0 {
				return messages.Errorf(messages.Invalid, "list actors", "", "--where needs a class").WithHint("list the classes with: flowcli ls actors")
			}
			net, err := c.ConnectToRead()
			if err != nil {
				return err
			}
			if len(args) == 0 {
				return listClasses(cmd.Context(), c, net)
			}
			class := resolveClass(cmd.Context(), net, args[0])
			if where != nil {
				cli.WarnAboutText(cmd.Context(), c, net, class, where)
				return findActors(cmd.Context(), c, net, class, where)
			}
			return listActors(cmd.Context(), c, net, class)
		},
	}
	cmd.Flags().StringArrayVar(&conditions, "where", nil, "list the actors whose indexed attribute meets this `condition`, such as status=open or 'due<2027-02'; repeat it for a range")
	return cmd
}

func newActorShow(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "show CLASS ID",
		Short:   "Show an actor's state, maps, queued calls, reminders and visits",
		Example: "flowcli actor show shop.Cart ada\nflowcli actor show game.Board weekly --map scores",
	}
	storedMap := cmd.Flags().String("map", "", "list the entries of the stored map with this `name`")
	takesActor(c, cmd, false, func(ctx context.Context, _ *client.Client, actor *client.Actor, _ []string) error {
		info, err := actor.Info(ctx)
		if err != nil {
			return err
		}
		if *storedMap != "" {
			return showMap(ctx, c, actor, info, *storedMap)
		}
		return showActor(c, actor.Class, info)
	})
	return cmd
}

func newActorDelete(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "delete CLASS ID",
		Short:   "Delete an actor's state, maps, notifications and reminders",
		Example: "flowcli actor delete shop.Cart ada",
	}
	takesActor(c, cmd, false, func(ctx context.Context, _ *client.Client, actor *client.Actor, _ []string) error {
		info, err := actor.Info(ctx)
		if err != nil {
			return err
		}
		if info.Tag == "" && len(info.Reminders) == 0 { // probably a mistyped ID
			return messages.Errorf(messages.NotFound, "delete", "actor "+actor.Class+" "+actor.ID, "the actor has no state or reminders").
				WithHint("list the actors with: flowcli ls actors %s", actor.Class)
		}
		if err := actor.DeleteState(ctx); err != nil {
			return err
		}
		return actorChanged(c, actor.Class, &messages.ActorInfo{ActorId: actor.ID}, "state deleted")
	})
	return cmd
}

// takesActor makes cmd take a class and an actor ID. If more is true, further arguments are required
// unless the flag --unset is given.
func takesActor(c *cli.CLI, cmd *cobra.Command, more bool, run func(ctx context.Context, net *client.Client, actor *client.Actor, rest []string) error) {
	cmd.ValidArgsFunction = completeClasses(c)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < 2:
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "a class and an actor ID are required").
				WithHint("list them with: %s", strings.TrimSpace("flowcli ls actors "+cmp.Or(args...)))
		case more && len(args) == 2 && !cmd.Flags().Changed("unset"):
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing state").WithHint("pass a JSON object, or NAME=VALUE pairs")
		case !more && len(args) > 2:
			return command.NoArguments(cmd, args[2:])
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		return run(cmd.Context(), net, net.Actor(resolveClass(cmd.Context(), net, args[0]), args[1]), args[2:])
	}
}

func actorChanged(c *cli.CLI, class string, info *messages.ActorInfo, what string) error {
	if c.Structured() {
		return c.WriteDocument(actorDocument(class, info))
	}
	c.Notef("actor %s %s: %s", class, info.ActorId, what)
	return nil
}

// actorClasses maps the name of each class to the sockets of its methods.
func actorClasses(ctx context.Context, net *client.Client) (map[string][]*messages.Object, error) {
	classes, nameOf := map[string][]*messages.Object{}, cli.NewNameCache(net).Lookup(ctx)
	_, err := cli.ForEachObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET}, cli.MaxListed, func(o *messages.Object) {
		if s := o.GetSocket(); s.GetKind().Method() {
			class := messages.ClassName(nameOf(messages.Kind_KIND_PROCESSOR, s.Processor), o)
			classes[class] = append(classes[class], o)
		}
	})
	return classes, err
}

// resolveClass returns a class as PROCESSOR.CLASS. It also accepts the start of its sockets' names, which
// differs if the processor is not named after its module.
func resolveClass(ctx context.Context, net *client.Client, typed string) string {
	typed = command.ObjectName(typed)
	processor, _ := messages.SplitClass(typed)
	if _, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, processor); !errors.Is(err, messages.NotFound) {
		return typed
	}
	classes, _ := actorClasses(ctx, net) // the next request reports any error
	for class, sockets := range classes {
		for _, o := range sockets {
			if _, method := messages.SplitMethod(o.GetSocket().Function); o.Name == typed+"."+method {
				return class
			}
		}
	}
	return typed
}

func completeClasses(c *cli.CLI) cobra.CompletionFunc {
	return func(cmd *cobra.Command, before []string, prefix string) (found []string, _ cobra.ShellCompDirective) {
		if len(before) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), calls.PollTimeout)
		defer cancel()
		if net, err := c.ConnectToRead(); err == nil {
			classes, _ := actorClasses(ctx, net) // completion shows no errors
			found = slices.DeleteFunc(slices.Sorted(maps.Keys(classes)), func(class string) bool { return !strings.HasPrefix(class, prefix) })
		}
		return found, cobra.ShellCompDirectiveNoFileComp
	}
}

func listClasses(ctx context.Context, c *cli.CLI, net *client.Client) error {
	classes, err := actorClasses(ctx, net)
	if err != nil {
		return err
	}
	var rows [][]string
	documents := []document.Object{}
	for _, class := range slices.Sorted(maps.Keys(classes)) {
		page, err := net.ListActors(ctx, &messages.ListActorsRequest{Class: class, Rows: 1})
		if errors.Is(err, messages.Denied) || errors.Is(err, messages.NotFound) {
			continue // the user can see the sockets, but not the state
		}
		if err != nil {
			return err
		}
		var methods []string
		for _, o := range classes[class] {
			_, method := messages.SplitMethod(o.GetSocket().Function)
			methods = append(methods, method)
		}
		slices.Sort(methods)
		methods = slices.Compact(methods)
		expire := classes[class][0].GetSocket().Expire
		rows = append(rows, []string{class, strconv.FormatInt(page.Total, 10), view.MillisText(expire), strings.Join(methods, ", ")})
		documents = append(documents, document.Object{{Name: "class", Value: class}, {Name: "actors", Value: page.Total},
			{Name: "expire", Value: expire}, {Name: "methods", Value: methods}})
	}
	if c.Structured() {
		return c.WriteRows(document.Object{{Name: "classes", Value: documents}})
	}
	return c.WriteTable([]string{"Class", "Actors", "Expire", "Methods"}, rows)
}

func listActors(ctx context.Context, c *cli.CLI, net *client.Client, class string) error {
	var actors []*messages.ActorInfo
	var total int64
	for request := (&messages.ListActorsRequest{Class: class, Rows: messages.MaxPageRows, State: true}); ; {
		page, err := net.ListActors(ctx, request)
		if err != nil {
			return err
		}
		actors, total = append(actors, page.Actors...), page.Total
		if request.PageToken = page.NextPageToken; request.PageToken == "" || c.HasEnoughRows(len(actors), "actors") {
			break
		}
	}
	slices.SortFunc(actors, func(a, b *messages.ActorInfo) int { return cmp.Compare(a.ActorId, b.ActorId) })
	var rows [][]string
	documents := []document.Object{}
	for _, a := range actors {
		rows = append(rows, []string{a.ActorId, view.Clock(a.Updated), view.Clock(a.Expires), c.Preview(a.State)})
		documents = append(documents, actorDocument(class, a))
	}
	if c.Structured() {
		return c.WriteRows(document.Object{{Name: "actors", Value: documents}, {Name: "total", Value: total}})
	}
	return c.WriteTable([]string{"Actor", "Updated", "Expires", "Attributes"}, rows)
}

func showActor(c *cli.CLI, class string, a *messages.ActorInfo) error {
	if c.Structured() {
		return c.WriteDocument(actorDocument(class, a))
	}
	mailbox := "idle"
	if m := a.Mailbox; m != nil {
		mailbox = strings.TrimSuffix(fmt.Sprintf("%d running, %d waiting; %s", m.Running, m.Waiting, view.MailboxStatus(m)), "; ")
	}
	names := []string{"Class", "Actor", "Updated", "Expires", "Node", "Slot", "Mailbox", "Held by"}
	values := []string{class, a.ActorId, view.Clock(a.Updated), view.Clock(a.Expires), a.Node, a.Slot, mailbox, strings.Join(a.Mailbox.GetHolders(), ", ")}
	if c.Delimited {
		return c.WriteTable(append(names, "State"), [][]string{append(values, a.State)})
	}
	if a.Partition != 0 {
		names, values = append(names, "Partition"), append(values, fmt.Sprint(a.Partition))
	}
	if err := c.WriteRecord(names, values); err != nil {
		return err
	}
	state := bytes.NewBufferString("none")
	if a.State != "" {
		state.Reset()
		if err := json.Indent(state, []byte(a.State), "", "  "); err != nil {
			return err
		}
	}
	c.WriteTitle("State")
	if _, err := fmt.Fprintln(c.Out, state); err != nil {
		return err
	}
	if err := cmp.Or(showMapSizes(c, a.Maps), showVisits(c, a.Visits)); err != nil || len(a.Reminders) == 0 {
		return err
	}
	reminders := table.Table{Header: []string{"Method", "Due", "Every", "ID"}}
	for _, r := range a.Reminders {
		due := view.Clock(r.Due)
		if r.Stalled != "" {
			due = "stalled: " + r.Stalled
		}
		reminders.Rows = append(reminders.Rows, []string{r.Method, due, view.MillisText(r.Every), r.Call})
	}
	return c.WriteSection("Reminders", reminders)
}

func actorDocument(class string, a *messages.ActorInfo) document.Object {
	var mailbox any
	if a.Mailbox != nil {
		mailbox = view.MailboxDocument(a.Mailbox)
	}
	reminders := []document.Object{}
	for _, r := range a.Reminders {
		reminders = append(reminders, view.WithStall(r.Stalled, document.Object{{Name: "method", Value: r.Method}, {Name: "call", Value: r.Call},
			{Name: "due", Value: view.Clock(r.Due)}, {Name: "every", Value: r.Every}}))
	}
	fields := document.Object{
		{Name: "class", Value: class}, {Name: "actor_id", Value: a.ActorId}, {Name: "state", Value: json.RawMessage(cmp.Or(a.State, "null"))},
		{Name: "size", Value: a.Size}, {Name: "tag", Value: document.OrNull(a.Tag)}, {Name: "updated", Value: document.OrNull(view.Clock(a.Updated))},
		{Name: "expires", Value: document.OrNull(view.Clock(a.Expires))}, {Name: "node", Value: document.OrNull(a.Node)}, {Name: "slot", Value: document.OrNull(a.Slot)},
		{Name: "mailbox", Value: mailbox}, {Name: "reminders", Value: reminders}, {Name: "maps", Value: mapDocuments(a.Maps)},
	}
	if len(a.Visits) > 0 {
		fields = append(fields, document.Object{{Name: "visits", Value: visitDocuments(a.Visits)}}...)
	}
	if a.Partition != 0 {
		fields = append(fields, document.Object{{Name: "partition", Value: a.Partition}}...)
	}
	return fields
}
