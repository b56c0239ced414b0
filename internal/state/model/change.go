package model

import (
	"bytes"
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
)

// change is one command on its way into the state: the transaction, what the
// log says of it, and the reply as it grows.
type change struct {
	kv.Tx
	index uint64
	now   int64 // microseconds since 1970, UTC
	reply messages.Changed

	wiring   *wires    // as it was read; nil: it was not, or plugs have changed since
	together *together // with others in one entry; nil: it is alone

	nodes []*messages.Object // all nodes while slots are being placed; otherwise nil

	networkCache
	redeployed map[string]bool // the processors whose deployments it has changed; see isSettled
}

// save writes an object and its index keys. An object that is stored as it is
// already stays untouched, with its version.
func (c *change) save(o *messages.Object) {
	if c.isStored(o) {
		return
	}
	old := load(c, o.Kind, o.Id)
	if old != nil && adoptVersion(old, o) {
		return
	}
	if old != nil {
		c.unlink(old)
		o.Created = old.Created
	} else {
		o.Created = c.now
	}
	c.link(o)
	c.recount(old, o)
	c.reindex(old, o)
	c.recordAccessChange(old, o)
	o.Version, o.Lastupdated = c.index, c.now
	if o.Kind == messages.Kind_KIND_PROCESSOR && (old == nil || old.Status != o.Status) {
		c.noteStatus(o)
	}
	c.recordEndpoint(old, o)
	c.Set(objectKey(o.Kind, o.Id), encode(o))
}

// adoptVersion copies the version and the times of old to o if nothing else differs, and reports whether
// it did. Unlike same, it clones neither object.
func adoptVersion(old, o *messages.Object) bool {
	version, created, updated := o.Version, o.Created, o.Lastupdated
	o.Version, o.Created, o.Lastupdated = old.Version, old.Created, old.Lastupdated
	if bytes.Equal(encode(old), encode(o)) {
		return true
	}
	o.Version, o.Created, o.Lastupdated = version, created, updated
	return false
}

// isStored reports whether an object is stored exactly as it is, with its version.
func (c *change) isStored(o *messages.Object) bool {
	stored, ok := c.Get(objectKey(o.Kind, o.Id))
	return ok && bytes.Equal(stored, encode(o))
}

// link writes an object's index keys.
func (c *change) link(o *messages.Object) {
	c.Set(nameKey(o.Kind, indexName(c, o)), []byte(o.Id))
	for _, to := range references(o) {
		c.Set(referrerKey(to, o), []byte{})
	}
	if key := expiryKey(o); key != nil {
		c.Set(key, []byte{})
	}
}

func (c *change) unlink(o *messages.Object) {
	c.Delete(nameKey(o.Kind, indexName(c, o)))
	for _, to := range references(o) {
		c.Delete(referrerKey(to, o))
	}
	if key := expiryKey(o); key != nil {
		c.Delete(key)
	}
}

// remove deletes an object. What refers to it must be gone before.
func (c *change) remove(o *messages.Object) {
	c.unlink(o)
	c.recount(o, nil)
	c.reindex(o, nil)
	c.recordAccessChange(o, nil)
	c.Delete(objectKey(o.Kind, o.Id))
	c.Delete(configuredKey(o.Kind, o.Id))
	if o.Kind == messages.Kind_KIND_PROCESSOR {
		c.dropHistory(o.Id)
		c.dropTexts(o.Id)
		c.recordEndpoint(o, nil)
	}
	if o.Kind == messages.Kind_KIND_SOCKET {
		c.Delete(path(drawnAt, o.Id))
	}
}

// removeReferring deletes the objects of a kind that refer to another.
func (c *change) removeReferring(to reference, kind messages.Kind) {
	for _, o := range referring(c, to, kind) {
		c.remove(o)
	}
}

// send puts a command into the outbox to a partition.
func (c *change) send(to messages.GroupID, m proto.Message) uint64 {
	t, ok := messages.TypeOf(m)
	if !ok {
		panic("model: the message for a partition is not a command")
	}
	seq := outbox.Put(c, to, messages.Command{Type: t, Body: encode(m)})
	c.awaits(to, seq)
	return seq
}

// awaits names in the reply what a partition must have applied.
func (c *change) awaits(to messages.GroupID, seq uint64) {
	i, found := slices.BinarySearchFunc(c.reply.Deliveries, uint32(to), func(d *messages.Deliveries, to uint32) int {
		return cmp.Compare(d.To, to)
	})
	if !found {
		c.reply.Deliveries = slices.Insert(c.reply.Deliveries, i, &messages.Deliveries{To: uint32(to)})
	}
	c.reply.Deliveries[i].Seq = seq
}

// tell sends a partition what it must know of an object, if that differs from
// what it was told last.
func (c *change) tell(to messages.GroupID, o *messages.Object, m proto.Message) {
	if c.isNews(o, m) {
		c.send(to, m)
	}
}

// isNews says whether an object's partition was told something else last, and notes that it is told this.
func (c *change) isNews(o *messages.Object, m proto.Message) bool {
	key, value := configuredKey(o.Kind, o.Id), encode(m)
	if last, ok := c.Get(key); ok && bytes.Equal(last, value) {
		return false
	}
	c.Set(key, value)
	return true
}

// disappear lets an object go when a partition has acknowledged a message.
func (c *change) disappear(o *messages.Object, to messages.GroupID, m proto.Message) {
	seq := c.send(to, m)
	c.Set(disappearingKey(to, seq), path("", o.Kind.Word(), o.Id))
}
