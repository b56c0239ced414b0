package main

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
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/literal"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/cmd/flowcli/workflow"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

func newActor(c *cli) *cobra.Command {
	return verbOf("actor", "Inspect and edit the state of actors",
		`Inspect and edit the state of actors. An actor is an instance of a class that is marked
with @actor. Its methods are sockets, and their first argument is the actor's ID:

  flowcli run shop.Cart.add ada tea

You do not create actors: you can call a method with any ID. An actor has state only after
one of its methods has stored some.`,
		newActorLs(c), newActorShow(c), newActorWatch(c), newActorSet(c), newActorDelete(c))
}

func newActorLs(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:               "ls [CLASS]",
		Short:             "List actor classes, or the stored actors of one class",
		Example:           "flowcli ls actors\nflowcli ls actors shop.Cart\nflowcli -o jsonl ls actors shop.Cart",
		Args:              command.OneAnd("to show one actor, run: flowcli actor show CLASS %s"),
		ValidArgsFunction: c.completeClasses,
		RunE: func(cmd *cobra.Command, args []string) error {
			net, err := c.connectToLook()
			if err != nil {
				return err
			}
			if len(args) == 0 {
				return c.listClasses(cmd.Context(), net)
			}
			return c.listActors(cmd.Context(), net, resolveClass(cmd.Context(), net, args[0]))
		},
	}
}

func newActorShow(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "show CLASS ID",
		Short:   "Show an actor's state, maps, queued calls and reminders",
		Example: "flowcli actor show shop.Cart ada\nflowcli actor show game.Board weekly --map scores",
	}
	storedMap := cmd.Flags().String("map", "", "list the entries of the stored map with this `name`")
	c.takesActor(cmd, false, func(ctx context.Context, _ *client.Client, actor *client.Actor, _ []string) error {
		info, err := actor.Info(ctx)
		if err != nil {
			return err
		}
		if *storedMap != "" {
			return c.showMap(ctx, actor, info, *storedMap)
		}
		return c.showActor(actor.Class, info)
	})
	return cmd
}

func newActorSet(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "set CLASS ID STATE | NAME=VALUE…",
		Short: "Replace an actor's state, or some of its attributes",
		Long: `Replace an actor's state, or some of its attributes.

STATE is a JSON object that replaces the whole state; use '-' to read it from stdin. NAME=VALUE pairs
change only those attributes. The command fails while a call is using the actor. The change
is recorded in the audit log. Stored maps are kept.`,
		Example: `flowcli actor set shop.Cart ada '{"items": {"tea": 2}}'
flowcli actor set shop.Cart ada discount=10`,
	}
	c.takesActor(cmd, true, func(ctx context.Context, net *client.Client, actor *client.Actor, words []string) error {
		request, err := c.stateRequest(cmd, actor, words)
		if err != nil {
			return err
		}
		info, err := client.Ask(ctx, net, messagesconnect.ActorsClient.Set, request)
		if err != nil {
			return err
		}
		return c.actorChanged(actor.Class, info, "state updated")
	})
	return cmd
}

func newActorDelete(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "delete CLASS ID",
		Short:   "Delete an actor's state, maps, notifications and reminders",
		Example: "flowcli actor delete shop.Cart ada",
	}
	c.takesActor(cmd, false, func(ctx context.Context, _ *client.Client, actor *client.Actor, _ []string) error {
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
		return c.actorChanged(actor.Class, &messages.ActorInfo{ActorId: actor.ID}, "state deleted")
	})
	return cmd
}

// takesActor makes cmd take a class and an actor ID. If more is true, further arguments are required.
func (c *cli) takesActor(cmd *cobra.Command, more bool, run func(ctx context.Context, net *client.Client, actor *client.Actor, rest []string) error) {
	cmd.ValidArgsFunction = c.completeClasses
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < 2:
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "a class and an actor ID are required").
				WithHint("list them with: %s", strings.TrimSpace("flowcli ls actors "+firstOf(args...)))
		case more && len(args) == 2:
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing state").WithHint("pass a JSON object, or NAME=VALUE pairs")
		case !more && len(args) > 2:
			return noArguments(cmd, args[2:])
		}
		net, err := c.connect()
		if err != nil {
			return err
		}
		return run(cmd.Context(), net, net.Actor(resolveClass(cmd.Context(), net, args[0]), args[1]), args[2:])
	}
}

// stateRequest builds the request for a whole state, or for attributes that are merged into the current
// state. A merge fails if the state changes in the meantime.
func (c *cli) stateRequest(cmd *cobra.Command, actor *client.Actor, words []string) (request *messages.SetActorRequest, err error) {
	request = &messages.SetActorRequest{Class: actor.Class, ActorId: actor.ID}
	if name, _, found := strings.Cut(words[0], "="); !found || !literal.IsIdentifier(name) {
		switch {
		case len(words) > 1:
			return nil, hinted{noArguments(cmd, words[1:]), "quote the JSON object, or pass only NAME=VALUE pairs"}
		case words[0] == "-":
			request.State, _, err = c.stdin(cmd.Context())
		default:
			request.State, err = c.value(words[0])
		}
		return request, err
	}
	for _, word := range words {
		if name, _, found := strings.Cut(word, "="); !found || !literal.IsIdentifier(name) {
			return nil, messages.Errorf(messages.Invalid, cmd.CommandPath(), word, "expected NAME=VALUE").WithHint("quote values that contain spaces")
		}
	}
	changes, err := workflow.ParseAnswer(commandEnv{c}, cmd, words)
	if err != nil {
		return nil, err
	}
	current, err := actor.Info(cmd.Context())
	if err != nil {
		return nil, err
	}
	attributes := map[string]json.RawMessage{}
	for _, text := range []string{firstOf(current.State, "{}"), changes} {
		if err := json.Unmarshal([]byte(text), &attributes); err != nil {
			return nil, err
		}
	}
	var state bytes.Buffer
	encoder := json.NewEncoder(&state)
	encoder.SetEscapeHTML(false)
	err = encoder.Encode(attributes)
	request.State, request.ExpectTag = state.String(), &current.Tag
	return request, err
}

func (c *cli) actorChanged(class string, info *messages.ActorInfo, what string) error {
	if c.structured() {
		return c.write(actorDocument(class, info))
	}
	c.notef("actor %s %s: %s", class, info.ActorId, what)
	return nil
}

// actorClasses maps the name of each class to the sockets of its methods.
func actorClasses(ctx context.Context, net *client.Client) (map[string][]*messages.Object, error) {
	classes, nameOf := map[string][]*messages.Object{}, newNames(net).of(ctx)
	_, err := everyObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET}, maxListed, func(o *messages.Object) {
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
	typed = objectName(typed)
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

func (c *cli) completeClasses(cmd *cobra.Command, before []string, prefix string) (found []string, _ cobra.ShellCompDirective) {
	if len(before) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), lookTime)
	defer cancel()
	if net, err := c.connectToLook(); err == nil {
		classes, _ := actorClasses(ctx, net) // completion shows no errors
		found = slices.DeleteFunc(slices.Sorted(maps.Keys(classes)), func(class string) bool { return !strings.HasPrefix(class, prefix) })
	}
	return found, cobra.ShellCompDirectiveNoFileComp
}

func (c *cli) listClasses(ctx context.Context, net *client.Client) error {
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
		rows = append(rows, []string{class, strconv.FormatInt(page.Total, 10), millisText(expire), strings.Join(methods, ", ")})
		documents = append(documents, document.Object{{Name: "class", Value: class}, {Name: "actors", Value: page.Total},
			{Name: "expire", Value: expire}, {Name: "methods", Value: methods}})
	}
	if c.structured() {
		return c.writeRows(document.Object{{Name: "classes", Value: documents}})
	}
	return c.table([]string{"Class", "Actors", "Expire", "Methods"}, rows)
}

func (c *cli) listActors(ctx context.Context, net *client.Client, class string) error {
	var actors []*messages.ActorInfo
	var total int64
	for request := (&messages.ListActorsRequest{Class: class, Rows: messages.MaxPageRows, State: true}); ; {
		page, err := net.ListActors(ctx, request)
		if err != nil {
			return err
		}
		actors, total = append(actors, page.Actors...), page.Total
		if request.PageToken = page.NextPageToken; request.PageToken == "" || c.hasEnoughRows(len(actors), "actors") {
			break
		}
	}
	slices.SortFunc(actors, func(a, b *messages.ActorInfo) int { return cmp.Compare(a.ActorId, b.ActorId) })
	var rows [][]string
	documents := []document.Object{}
	for _, a := range actors {
		rows = append(rows, []string{a.ActorId, clock(a.Updated), clock(a.Expires), c.preview(a.State)})
		documents = append(documents, actorDocument(class, a))
	}
	if c.structured() {
		return c.writeRows(document.Object{{Name: "actors", Value: documents}, {Name: "total", Value: total}})
	}
	return c.table([]string{"Actor", "Updated", "Expires", "Attributes"}, rows)
}

// hasEnoughRows reports whether a list that has more pages can stop, and prints a note if so.
func (c *cli) hasEnoughRows(rows int, what string) bool {
	if c.limit == 0 && (c.wantsAllRows() || rows < messages.MaxPageRows) || rows < c.limit {
		return false
	}
	c.notef("there are more %s; to list all, use -o jsonl or -o csv without --limit", what)
	return true
}

// preview shortens a value for a table, unless the format shows whole cells.
func (c *cli) preview(value string) string {
	const maxCharacters = 60
	if head := fmt.Sprintf("%.*s", maxCharacters, value); head != value && !c.csv && c.format != asWide {
		return head + "…"
	}
	return value
}

func (c *cli) showActor(class string, a *messages.ActorInfo) error {
	if c.structured() {
		return c.write(actorDocument(class, a))
	}
	mailbox := "idle"
	if m := a.Mailbox; m != nil {
		mailbox = strings.TrimSuffix(fmt.Sprintf("%d running, %d waiting; %s", m.Running, m.Waiting, mailboxStatus(m)), "; ")
	}
	names := []string{"Class", "Actor", "Updated", "Expires", "Node", "Slot", "Mailbox", "Held by"}
	values := []string{class, a.ActorId, clock(a.Updated), clock(a.Expires), a.Node, a.Slot, mailbox, strings.Join(a.Mailbox.GetHolders(), ", ")}
	if c.csv {
		return c.table(append(names, "State"), [][]string{append(values, a.State)})
	}
	if err := c.record(names, values); err != nil {
		return err
	}
	state := bytes.NewBufferString("none")
	if a.State != "" {
		state.Reset()
		if err := json.Indent(state, []byte(a.State), "", "  "); err != nil {
			return err
		}
	}
	c.title("State")
	if _, err := fmt.Fprintln(c.out, state); err != nil {
		return err
	}
	if err := c.showMapSizes(a.Maps); err != nil || len(a.Reminders) == 0 {
		return err
	}
	reminders := table.Table{Header: []string{"Method", "Due", "Every", "ID"}}
	for _, r := range a.Reminders {
		reminders.Rows = append(reminders.Rows, []string{r.Method, clock(r.Due), millisText(r.Every), r.Call})
	}
	return c.section("Reminders", reminders)
}

func actorDocument(class string, a *messages.ActorInfo) document.Object {
	var mailbox any
	if a.Mailbox != nil {
		mailbox = mailboxDocument(a.Mailbox)
	}
	reminders := []document.Object{}
	for _, r := range a.Reminders {
		reminders = append(reminders, document.Object{{Name: "method", Value: r.Method}, {Name: "call", Value: r.Call},
			{Name: "due", Value: clock(r.Due)}, {Name: "every", Value: r.Every}})
	}
	return document.Object{
		{Name: "class", Value: class}, {Name: "actor_id", Value: a.ActorId}, {Name: "state", Value: json.RawMessage(firstOf(a.State, "null"))},
		{Name: "size", Value: a.Size}, {Name: "tag", Value: orNull(a.Tag)}, {Name: "updated", Value: orNull(clock(a.Updated))},
		{Name: "expires", Value: orNull(clock(a.Expires))}, {Name: "node", Value: orNull(a.Node)}, {Name: "slot", Value: orNull(a.Slot)},
		{Name: "mailbox", Value: mailbox}, {Name: "reminders", Value: reminders}, {Name: "maps", Value: mapDocuments(a.Maps)},
	}
}

// millisText formats a setting in milliseconds as it is typed, such as 90d or 1h30m. It returns "" for 0.
func millisText(millis int64) string {
	const day = 24 * time.Hour
	d := time.Duration(millis) * time.Millisecond
	switch {
	case d == 0:
		return ""
	case d%day == 0:
		return fmt.Sprintf("%dd", d/day)
	case d%time.Hour == 0:
		return strings.TrimSuffix(d.String(), "0m0s")
	case d%time.Minute == 0:
		return strings.TrimSuffix(d.String(), "0s")
	}
	return d.String()
}

// forceUsage describes --force for the commands that deploy code.
const forceUsage = "proceed even if the new code removes an actor class; the state of that class's actors is deleted"

// control is like Client.Control. With force, a restart can remove a class that has state.
func control(ctx context.Context, net *client.Client, processor, action string, force bool) (*messages.ObjectResponse, error) {
	return client.Ask(ctx, net, messagesconnect.ObjectsClient.Control, &messages.ControlRequest{Processor: processor, Action: action, Force: force})
}
