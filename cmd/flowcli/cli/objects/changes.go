// Package objects has the operations on objects that several command families share, such as reporting
// a change or waiting for a processor. It defines no commands.
package objects

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// PrintUpdated prints an object that was updated.
func PrintUpdated(c *cli.CLI, r *messages.ObjectResponse) error { return PrintChange(c, "Updated", r) }

// PrintChange prints the result of a change. action is a past participle, such as Created.
func PrintChange(c *cli.CLI, action string, r *messages.ObjectResponse) error {
	if r.Pending {
		c.Notef("%s %s: the change is saved, but has not reached every node yet", r.Object.GetKind().Word(), r.Object.GetName())
	}
	NoteUnconfirmed(c, r.Unconfirmed)
	if r.Object.GetUser() != nil {
		noteActiveObjects(c, r.Object, r.Related)
	}
	if c.Structured() {
		return c.WriteDocument(view.ObjectDocument(r.Object))
	}
	line := r.Object.GetId() + ":" + r.Object.GetName() + ":" + view.Clock(r.Object.GetLastupdated())
	switch {
	case c.HumanReadable():
		line = action + " " + r.Object.GetKind().Word() + " " + r.Object.GetName()
	case c.Format == cli.FormatName:
		line = r.Object.GetName()
	}
	_, err := fmt.Fprintln(c.Out, line)
	return err
}

// noteActiveObjects names the objects that act for a user who has lost access.
func noteActiveObjects(c *cli.CLI, user *messages.Object, active []*messages.Object) {
	for _, o := range active {
		switch o.Kind {
		case messages.Kind_KIND_SINK:
			c.Notef("sink %s writes only while %s is enabled and can read all sockets", o.Name, user.Name)
		case messages.Kind_KIND_SOCKET:
			c.Notef("the schedule of socket %s belongs to %s, and continues", o.Name, user.Name)
		default:
			c.Notef("%s %s belongs to %s, and continues", o.Kind.Word(), o.Name, user.Name)
		}
	}
}

// NoteUnconfirmed names the nodes that did not confirm the removal of a permission.
func NoteUnconfirmed(c *cli.CLI, nodes []string) {
	if len(nodes) > 0 {
		c.Notef("%s did not confirm; a disconnected node keeps the old permissions until it reconnects", strings.Join(nodes, ", "))
	}
}

// amendTries limits how often amend retries after a concurrent change.
const amendTries = 5

// Amend updates a field based on the object's current value, without overwriting a concurrent change.
func Amend(ctx context.Context, net *client.Client, kind messages.Kind, name, path string, change func(old, fresh *messages.Object) error) (*messages.ObjectResponse, error) {
	for try := 1; ; try++ {
		found, err := net.Get(ctx, kind, name)
		if err != nil {
			return nil, err
		}
		m := &messages.UpdateRequest{Kind: kind, Name: name, Fields: []string{path}, Expect: found.Object.Version, Object: &messages.Object{Kind: kind}}
		if err := change(found.Object, m.Object); err != nil {
			return nil, err
		}
		response, err := net.Update(ctx, m)
		if !errors.Is(err, messages.Conflict) || try == amendTries {
			return response, err
		}
	}
}

// EnsureQueue creates a durable queue, unless one with that name exists.
func EnsureQueue(ctx context.Context, c *cli.CLI, net *client.Client, name string) error {
	_, err := net.Get(ctx, messages.Kind_KIND_QUEUE, name)
	if !errors.Is(err, messages.NotFound) {
		return err
	}
	queue := &messages.Object{Name: name, Kind: messages.Kind_KIND_QUEUE, Enabled: true, Owner: c.User,
		Spec: &messages.Object_Queue{Queue: &messages.Queue{Qtype: "direct", Durable: true, Reliable: true}}}
	if _, err := net.Create(ctx, queue); err != nil {
		return err
	}
	c.Notef("queue %s: added", name)
	return nil
}
