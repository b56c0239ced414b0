package model

import (
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/accounts"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/connectors"
	"github.com/elasticcode/flow/internal/state/model/expectations"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/rollouts"
	"github.com/elasticcode/flow/internal/state/model/secrets"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/sharedlimits"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/model/values"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// delete removes an object, or has it removed once its partition knows.
func (c *change) delete(m *messages.Delete) *messages.Error {
	op := "delete " + m.Kind.Word()
	if m.Kind == messages.Kind_KIND_NODE {
		return c.nodeRemove(op, m.Name)
	}
	o := store.Find(c, m.Kind, m.Name)
	if o == nil {
		return store.Missing(c, op, m.Name, m.Kind, m.Name)
	}
	switch m.Kind {
	case messages.Kind_KIND_PLUG:
		c.DeletePlugs([]*messages.Object{o})
	case messages.Kind_KIND_SOCKET:
		if refusal := c.CheckUnplugged(op, o, m.Force); refusal != nil {
			return refusal
		}
		c.DeleteSocket(o, m.Force)
	case messages.Kind_KIND_QUEUE, messages.Kind_KIND_PROCESSOR:
		sockets := store.Referring(c, store.ReferenceTo(o), messages.Kind_KIND_SOCKET)
		if len(sockets) > 0 && !m.Force {
			return messages.Errorf(messages.Conflict, op, o.Name, "still used by sockets: %s", store.Listed(store.NamesOf(sockets))).
				WithHint("delete them first, or use --force to delete them too")
		}
		if refusal := c.CheckUnplugged(op, o, m.Force); refusal != nil {
			return refusal
		}
		if refusal := topics.Unsubscribe(c, op, o, m.Force); refusal != nil {
			return refusal
		}
		c.DeletePlugs(c.PlugsOf(o))
		for _, socket := range sockets {
			c.DeleteSocket(socket, true)
		}
		if m.Kind == messages.Kind_KIND_PROCESSOR {
			c.deleteProcessor(o)
		} else {
			c.deleteQueue(o.Id)
		}
	case messages.Kind_KIND_TOKEN:
		c.Remove(o)
		c.revokeJoinTokens()
	case messages.Kind_KIND_JOIN_TOKEN:
		pools.DeleteJoinToken(c, o)
		c.Place()
	case messages.Kind_KIND_SECRET:
		if refusal := secrets.Delete(c, op, o, m.Force); refusal != nil {
			return refusal
		}
	case messages.Kind_KIND_SCHEDULER:
		if refusal := pools.DeleteScheduler(c, op, o, m.Force); refusal != nil {
			return refusal
		}
	case messages.Kind_KIND_QUOTA:
		c.Remove(o)
		capacity.QuotasChanged(c)
	case messages.Kind_KIND_SINK:
		connectors.DeleteSink(c, o)
	case messages.Kind_KIND_SOURCE:
		connectors.DeleteSource(c, o)
	case messages.Kind_KIND_USER:
		if refusal := c.deleteUser(op, o, m); refusal != nil {
			return refusal
		}
	case messages.Kind_KIND_ROLE:
		if refusal := accounts.DeleteRole(c, op, o, m.Force); refusal != nil {
			return refusal
		}
	default:
		return messages.Errorf(messages.Invalid, op, o.Name, "a %s cannot be deleted directly", o.Kind.Word()).WithHint("%s", store.WhyNotAdded(o.Kind))
	}
	c.reply.Object = o
	return nil
}

// revokeJoinTokens deletes the join tokens that deleted tokens have created.
func (c *change) revokeJoinTokens() {
	if deleted := pools.DeleteOrphanedJoinTokens(c); len(deleted) > 0 {
		c.reply.Objects = append(c.reply.Objects, deleted...)
		c.Place()
	}
}

// CheckUnplugged refuses to delete what plugs need, unless by force.
func (c *change) CheckUnplugged(op string, o *messages.Object, force bool) *messages.Error {
	if plugs := c.PlugsOf(o); len(plugs) > 0 && !force {
		return messages.Errorf(messages.Conflict, op, o.Name, "still used by plugs: %s", store.Listed(store.NamesOf(plugs))).
			WithHint("delete them first, or use --force to delete them too")
	}
	return nil
}

// DeleteSocket has a socket's partition remove it. With force the calls it
// holds are cancelled there; a second delete can so hasten a first one.
func (c *change) DeleteSocket(o *messages.Object, force bool) {
	if o.Status == Deleting && !force {
		return
	}
	c.DeletePlugs(c.PlugsOf(o))
	expectations.Stop(c, o)
	o.Status, o.GetSocket().Deleting = Deleting, true
	c.Save(o)
	c.Unbind(o.GetSocket().Queue, o.Id)
	topics.Rebind(c, o)
	c.disappear(o, shard.All(o.GetSocket()), &messages.RemoveSocket{Socket: o.Id, Force: force})
	if s := o.GetSocket(); s.Kind.Method() && shard.IsSharded(s) && WhyHome(c, o) != "" { // it may have kept its class at home
		c.Reroute(store.Load(c, messages.Kind_KIND_PROCESSOR, s.Processor))
	}
}

// deleteProcessor takes a processor's slots and has its partition forget it.
// The message follows those that removed its sockets.
func (c *change) deleteProcessor(o *messages.Object) {
	if o.Status == Deleting {
		return
	}
	o.Status, o.RequestedStatus, o.Message = Deleting, Stopped, ""
	o.GetProcessor().Shortfall, o.GetProcessor().Serving = 0, nil
	rollouts.DropUpdate(c, o)
	external.Delete(c, o)
	shards.Forget(c, o.Id)
	values.Forget(c, o.Id)
	topics.Forget(c, o.Id)
	store.DropRecord(c, store.Path(store.PreviousCodesPrefix, o.Id))
	store.DropRecord(c, store.Path(store.ReplacedCodesPrefix, o.Id))
	store.DropRecord(c, store.Path(store.DescribedClassesPrefix, o.Id))
	store.DropRecord(c, store.Path(classes.IndexesPrefix, o.Id))
	store.DropRecord(c, store.Path(sharedlimits.Prefix, o.Id))
	if o.GetProcessor().HasManifest() {
		c.Delete(store.DeclaredKey(o.Id))
		apps.DropReview(c, o.Id)
	}
	c.Save(o)
	c.disappear(o, shard.All(o.GetProcessor()), &messages.RemoveProcessor{Processor: o.Id})
	c.Place()
}

// deleteQueue removes a queue, now or with the last of its sockets.
func (c *change) deleteQueue(id string) {
	o := store.Load(c, messages.Kind_KIND_QUEUE, id)
	if o == nil {
		return // it went with the last of its plugs
	}
	o.Status = Deleting
	c.Save(o)
	c.dropQueue(o)
}

func (c *change) dropQueue(o *messages.Object) {
	if o.Status == Deleting && store.Counted(c, store.QueueCount(o.Id)) == 0 {
		c.Send(messages.GroupID(o.GetQueue().Partition), &messages.RemoveQueue{Queue: o.Id})
		c.Remove(o)
	}
}

// acknowledged drops what a group has applied from the outbox, and lets go of
// the objects that waited for it.
func (c *change) acknowledged(m *messages.Delivered) {
	to := messages.GroupID(m.To)
	before := outbox.AcknowledgedTo(c, to)
	outbox.Drop(c, to, m.Seq)
	var keys [][]byte
	var gone []string
	end := store.DisappearingKey(to, m.Seq+1)
	if m.Seq+1 == 0 {
		end = kv.PrefixEnd(store.DisappearingKey(to, 0)[:len(store.DisappearingPrefix)+4])
	}
	for k, v := range c.Scan(store.DisappearingKey(to, before+1), end) {
		keys, gone = append(keys, append([]byte(nil), k...)), append(gone, string(v))
	}
	for _, key := range keys {
		c.Delete(key)
	}
	var awaited map[string]bool // by other shards; nil until it is needed
	for _, name := range gone {
		kind, id, _ := strings.Cut(name, store.PathSeparator)
		o := store.Load(c, store.KindOf(kind), id)
		isSharded := shard.IsSharded(o.GetSocket()) || shard.IsSharded(o.GetProcessor())
		if isSharded && awaited == nil {
			awaited = disappearing(c)
		}
		if o != nil && o.Status == Deleting && !(isSharded && awaited[name]) {
			c.vanish(o)
		}
	}
	shards.OpenPrepared(c)
	topics.Advance(c)
}

// disappearing returns the objects whose removal a partition has not acknowledged yet.
func disappearing(view kv.View) map[string]bool {
	names := map[string]bool{}
	for _, name := range view.Scan([]byte(store.DisappearingPrefix), kv.PrefixEnd([]byte(store.DisappearingPrefix))) {
		names[string(name)] = true
	}
	return names
}

// vanish removes an object that its partition no longer knows.
func (c *change) vanish(o *messages.Object) {
	self := store.ReferenceTo(o)
	if o.Kind == messages.Kind_KIND_PROCESSOR {
		for _, task := range store.Referring(c, self, messages.Kind_KIND_TASK) {
			c.RemoveTask(task)
		}
		c.removeReferring(self, messages.Kind_KIND_WORKER)
	}
	c.Remove(o)
	apps.RemovePrunedTask(c, o.GetSocket())
	if processor := store.Load(c, messages.Kind_KIND_PROCESSOR, o.GetSocket().GetProcessor()); processor.GetProcessor().GetServing() != nil {
		c.Settle(processor) // new code may have waited for this socket to go
	}
	if queue := o.GetSocket().GetQueue(); queue != "" {
		c.LeaveQueue(queue)
	}
}
