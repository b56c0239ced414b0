package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/messages"
)

// newAdd is the verb that makes objects.
func newAdd(c *cli) *cobra.Command {
	add := verbOf("add", "Add an object to the network",
		`Add an object to the network. If the output is piped to another program, the new object is
printed as ID:NAME:TIME.

The network creates nodes, agents, workers, deployments, tasks and calls
automatically. If you try to add one, flowcli prints what to do instead.`)
	add.Aliases = []string{"create"}
	for _, t := range things() {
		if t.ownCommands {
			continue
		}
		if t.notAdded != "" {
			add.AddCommand(refusal("add", t, t.notAdded))
			continue
		}
		switch t.kind {
		case messages.Kind_KIND_PROCESSOR:
			add.AddCommand(newAddProcessor(c, t))
		case messages.Kind_KIND_SOCKET:
			add.AddCommand(newAddSocket(c, t))
		case messages.Kind_KIND_ARGUMENT:
			add.AddCommand(newAddArgument(c, t))
		case messages.Kind_KIND_JOIN_TOKEN:
			add.AddCommand(newAddJoinToken(c, t))
		case messages.Kind_KIND_SECRET:
			add.AddCommand(newAddSecret(c, t))
		case messages.Kind_KIND_SOURCE:
			add.AddCommand(newAddSource(c, t))
		default:
			add.AddCommand(newAddObject(c, t))
		}
	}
	add.AddCommand(newPrivilege(c, "add"), newAddRepository(c))
	return add
}

var addExamples = map[messages.Kind]string{
	messages.Kind_KIND_QUEUE: "flowcli add queue -n pyfi.queue1 -t direct\nflowcli add queue pyfi.events -t topic --max-length 10000",
	messages.Kind_KIND_USER:  "flowcli add user -n joe -e joe@example.com --role author\nflowcli add user -n ci --service",
	messages.Kind_KIND_ROLE:  "flowcli add role -n developer\nflowcli add privilege -r developer -n ADD_PROCESSOR",
	messages.Kind_KIND_SINK:  "flowcli add sink -n files --to /var/results\nflowcli add sink -n people --to postgres://flow@db/people --secret db -s 'billing.*'",
	messages.Kind_KIND_PLUG: "flowcli add plug -n plug1 -q pyfi.queue1 -s pyfi.processors.sample.emit_one -t pyfi.processors.sample.add_two --argument one\n" +
		"flowcli add plug -n errors -s pyfi.processors.sample.do_this -t pyfi.processors.sample.do_something --type ERROR",
	messages.Kind_KIND_QUOTA:     "flowcli add quota shop --processors 'shop*' --cpus 40 --resource gpu=2",
	messages.Kind_KIND_SCHEDULER: "flowcli add scheduler -n gpu --strategy EFFICIENT\nflowcli update node b --scheduler gpu\nflowcli update processor train --scheduler gpu",
}

// addLongs has the help of the commands whose object needs an introduction.
var addLongs = map[messages.Kind]string{
	messages.Kind_KIND_PLUG: "Add a plug, which forwards the output of one socket's function to another socket.",
	messages.Kind_KIND_QUOTA: `Add a quota for a group of processors. The quota limits how many CPUs and other resources,
such as GPUs, the processors can request in total.`,
	messages.Kind_KIND_USER:      "Add a user. If you omit the name in a terminal, flowcli asks for the name, email and password.",
	messages.Kind_KIND_SCHEDULER: "Add a scheduler, which is a named group of nodes that you can assign processors to.",
	messages.Kind_KIND_SINK:      "Add a sink, which exports completed calls to a destination such as a directory or a database.",
}

// newAddObject adds what needs no more than its fields.
func newAddObject(c *cli, t thing) *cobra.Command {
	cmd := addCommand(c, t)
	cmd.Long = addLongs[t.kind]
	cmd.Example = addExamples[t.kind]
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if t.kind == messages.Kind_KIND_USER && len(args) == 0 && !cmd.Flags().Changed("name") && isTerminal(c.in) {
			if err := c.promptForUser(cmd.Context(), cmd.Flags()); err != nil {
				return err
			}
		}
		object, err := newObject(cmd, args, t)
		if err != nil {
			return err
		}
		if u := object.GetUser(); u != nil && !u.Service && u.Password == "" {
			if u.Password, err = c.secret(cmd.Context(), "Password: "); err != nil {
				c.notef("user %s has no password and can only authenticate with a token; to create one, run: flowcli token add -u %[1]s", object.Name)
			}
		}
		if err = c.create(cmd.Context(), object); err == nil && object.GetUser().GetPassword() != "" {
			c.noteLogin(cmd.Context(), object.Name)
		}
		return err
	}
	return cmd
}

// addCommand is what all kinds of add have in common.
func addCommand(c *cli, t thing) *cobra.Command {
	cmd := &cobra.Command{
		Use:     t.name + " [NAME]",
		Aliases: []string{t.plural},
		Short:   "Add a " + t.name,
		Args:    atMostOne,
	}
	cmd.Flags().String("name", "", "name of the "+t.name+" [required]")
	argv.Short(cmd.Flags(), "name", "n")
	define(cmd.Flags(), fieldsOf(t, onAdd))
	c.completeFields(cmd)
	return cmd
}

// newObject is the object that add's flags describe.
func newObject(cmd *cobra.Command, args []string, t thing) (*messages.Object, error) {
	if len(args) == 0 && flagText(cmd.Flags(), "name") == "" {
		return nil, messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing name for the new %s", t.name).WithHint("pass -n NAME")
	}
	name, err := named(cmd, args)
	if err != nil {
		return nil, err
	}
	fields := fieldsOf(t, onAdd)
	if err := missing(cmd, fields); err != nil {
		return nil, err
	}
	object := &messages.Object{Name: name, Kind: t.kind}
	if err := fillInitial(cmd, fields, object); err != nil {
		return nil, err
	}
	switch t.kind { // which need no fields
	case messages.Kind_KIND_USER:
		object.Spec = &messages.Object_User{User: &messages.User{}}
	case messages.Kind_KIND_SCHEDULER:
		object.Spec = &messages.Object_Scheduler{Scheduler: &messages.Scheduler{}}
	case messages.Kind_KIND_ROLE:
		object.Spec = &messages.Object_Role{Role: &messages.Role{}}
	}
	_, err = fill(cmd, fields, object)
	return object, err
}

// create sends a new object and prints what the network made of it.
func (c *cli) create(ctx context.Context, object *messages.Object) error {
	made, err := c.createObject(ctx, object)
	if err != nil {
		return err
	}
	return c.confirm("Created", made)
}

func (c *cli) createObject(ctx context.Context, object *messages.Object) (*messages.ObjectResponse, error) {
	net, err := c.connect()
	if err != nil {
		return nil, err
	}
	object.Owner = c.asUser // else whoever the network finds this to be
	return net.Create(ctx, object)
}

// changed prints an object that was updated.
func (c *cli) changed(r *messages.ObjectResponse) error { return c.confirm("Updated", r) }

// confirm prints the result of a change. action is a past participle, such as Created.
func (c *cli) confirm(action string, r *messages.ObjectResponse) error {
	if r.Pending {
		c.notef("%s %s: the change is saved, but has not reached every node yet", r.Object.GetKind().Word(), r.Object.GetName())
	}
	if c.structured() {
		return c.write(objectDocument(r.Object))
	}
	line := r.Object.GetId() + ":" + r.Object.GetName() + ":" + clock(r.Object.GetLastupdated())
	switch {
	case c.forPeople():
		line = action + " " + r.Object.GetKind().Word() + " " + r.Object.GetName()
	case c.format == asName:
		line = r.Object.GetName()
	}
	_, err := fmt.Fprintln(c.out, line)
	return err
}

// refusal is a command that only says why it is none, and what to do instead.
func refusal(verb string, t thing, instead string) *cobra.Command {
	return &cobra.Command{
		Use:                t.name,
		Aliases:            []string{t.plural},
		Short:              "Not supported; prints the command to use instead",
		Hidden:             true,
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "%s cannot be %s manually", t.plural, map[string]string{"add": "added", "update": "updated", "delete": "deleted"}[verb]).WithHint("%s", instead)
		},
	}
}
