package model

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/connectors"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// transferable are the kinds of objects that pass to a deleted user's successor.
var transferable = []messages.Kind{
	messages.Kind_KIND_QUEUE, messages.Kind_KIND_PROCESSOR, messages.Kind_KIND_SOCKET, messages.Kind_KIND_PLUG,
	messages.Kind_KIND_TASK, messages.Kind_KIND_ARGUMENT, messages.Kind_KIND_DEPLOYMENT, messages.Kind_KIND_WORKER,
	messages.Kind_KIND_SECRET, messages.Kind_KIND_SINK, messages.Kind_KIND_SCHEDULER, messages.Kind_KIND_JOIN_TOKEN,
	messages.Kind_KIND_QUOTA, messages.Kind_KIND_SOURCE,
}

// OwnerSince returns the time from which objects and calls under a user's name belong to that user.
func OwnerSince(user *messages.Object) int64 {
	if user.GetUser().GetInherits() {
		return 0
	}
	return user.GetCreated()
}

// LosesAccess reports whether deleting a user must also stop the user's work. That is not so
// without authentication, or if a node runs under the same name: the owner keeps all permissions.
func LosesAccess(view kv.View, user *messages.Object) bool {
	return FeatureLevel(view) >= messages.LevelUserDeletion && store.NetworkObject(view).GetNetwork().GetAccess() == Closed &&
		!slices.ContainsFunc(store.All(view, messages.Kind_KIND_NODE), func(node *messages.Object) bool { return node.Owner == user.Name })
}

// deleteUser removes a user and their tokens. Plugs, schedules and sinks act without a request, so
// they would continue with permissions that nobody has. They get a new owner, or force stops them.
func (c *change) deleteUser(op string, user *messages.Object, m *messages.Delete) *messages.Error {
	if m.NewOwner != "" && FeatureLevel(c) >= messages.LevelUserDeletion {
		if refusal := c.transferObjects(op, user, m.NewOwner); refusal != nil {
			return refusal
		}
	} else if active := ActiveObjects(c, user); len(active) > 0 {
		if !m.Force {
			return StillActive(op, user, active, nil)
		}
		c.stopObjects(active)
	}
	c.removeReferring(store.ReferenceTo(user), messages.Kind_KIND_TOKEN)
	c.revokeJoinTokens()
	c.Remove(user)
	return nil
}

func ownedBy(view kv.View, user *messages.Object, kinds ...messages.Kind) (owned []*messages.Object) {
	for _, kind := range kinds {
		for _, o := range store.All(view, kind) {
			if o.Owner == user.Name && o.OwnedSince() >= OwnerSince(user) && o.Status != Deleting {
				owned = append(owned, o)
			}
		}
	}
	return owned
}

// ActiveObjects returns the plugs, sources, sinks and scheduled sockets that must not outlive a user.
func ActiveObjects(view kv.View, user *messages.Object) []*messages.Object {
	if !LosesAccess(view, user) {
		return nil
	}
	owned := ownedBy(view, user, messages.Kind_KIND_PLUG, messages.Kind_KIND_SOCKET, messages.Kind_KIND_SINK, messages.Kind_KIND_SOURCE)
	return slices.DeleteFunc(owned, func(o *messages.Object) bool {
		return o.Kind == messages.Kind_KIND_SOCKET && !scheduleOf(view, o).GetOn()
	})
}

// StillActive returns the error for deleting a user who has active objects or running workflows.
func StillActive(op string, user *messages.Object, active []*messages.Object, workflows []string) *messages.Error {
	byKind := map[messages.Kind][]string{}
	for _, o := range active {
		byKind[o.Kind] = append(byKind[o.Kind], o.Name)
	}
	var parts []string
	add := func(what string, names []string) {
		if len(names) > 0 {
			parts = append(parts, what+" "+store.Listed(names))
		}
	}
	add("plugs", byKind[messages.Kind_KIND_PLUG])
	add("schedules", byKind[messages.Kind_KIND_SOCKET])
	add("sinks", byKind[messages.Kind_KIND_SINK])
	add("sources", byKind[messages.Kind_KIND_SOURCE])
	add("workflows", workflows)
	return messages.Errorf(messages.Conflict, op, user.Name, "the user still has %s", strings.Join(parts, "; ")).
		WithHint("--new-owner NAME transfers the user's objects. --force cancels the workflows. Without --new-owner, --force also "+
			"deletes the plugs, sources and sinks and pauses the schedules. To block logins now: flowcli update user %s --enabled false", user.Name)
}

// stopObjects deletes plugs, sources and sinks, and pauses the schedules of sockets.
func (c *change) stopObjects(active []*messages.Object) {
	c.DeletePlugs(slices.DeleteFunc(slices.Clone(active), func(o *messages.Object) bool { return o.Kind != messages.Kind_KIND_PLUG }))
	for _, o := range active {
		switch o.Kind {
		case messages.Kind_KIND_SOCKET:
			o.GetSocket().SchedulePaused = true
			c.Save(o)
			c.ConfigureSocket(o)
		case messages.Kind_KIND_SINK:
			connectors.DeleteSink(c, o)
		case messages.Kind_KIND_SOURCE:
			connectors.DeleteSource(c, o)
		}
	}
	c.reply.Objects = active
}

// transferObjects transfers a user's objects to another user.
func (c *change) transferObjects(op string, user *messages.Object, to string) *messages.Error {
	successor := store.Find(c, messages.Kind_KIND_USER, to)
	switch {
	case successor == nil:
		return store.Missing(c, op, user.Name, messages.Kind_KIND_USER, to)
	case successor.Id == user.Id:
		return messages.Errorf(messages.Invalid, op, user.Name, "the new owner must be another user")
	}
	for _, o := range ownedBy(c, user, transferable...) {
		o.Owner, o.Transferred = successor.Name, c.now
		if t := o.GetJoinToken(); t != nil {
			t.Parent = "" // it is deleted with the user
		}
		c.Save(o)
		switch o.Kind {
		case messages.Kind_KIND_TASK, messages.Kind_KIND_ARGUMENT, messages.Kind_KIND_DEPLOYMENT, messages.Kind_KIND_WORKER:
			continue // they are parts of a processor, and would only lengthen the reply
		case messages.Kind_KIND_SOCKET:
			c.ConfigureSocket(o) // the calls of its schedule belong to its owner
		}
		c.reply.Objects = append(c.reply.Objects, o)
	}
	return nil
}
