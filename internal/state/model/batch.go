package model

import (
	"cmp"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// together holds the work that the changes of one entry defer until all are applied. Placing slots
// and checking all plugs after each of a thousand changes would stall the log.
type together struct {
	place    bool
	placeNew bool
	wire     bool
	gone     []*messages.Object // deleted plugs, and old versions of changed plugs
	there    []*messages.Object // added plugs, and new versions of changed plugs
	added    uint32             // plugs added so far
	by       *messages.By       // the sender of the changes

	records uint32 // audit records so far

	homes map[string]uint32 // see repositoryHomes; nil until it is needed
}

// nextPlace returns the position of a new plug among those that its entry adds.
func (c *change) nextPlace() uint32 {
	if c.together == nil {
		return 0
	}
	c.together.added++
	return c.together.added
}

// applyTogether applies changes in order. If one is rejected, all are discarded.
func (c *change) applyTogether(m *messages.ApplyChanges) *messages.Error {
	const op = "apply changes"
	if FeatureLevel(c) < messages.LevelCompose {
		return messages.Errorf(LowLevelKind(FeatureLevel(c)), op, "", "a node runs an older version that cannot apply several changes atomically").
			WithHint("upgrade all nodes to this version, or apply the changes one at a time")
	}
	over := kv.NewOverlay(c.Tx)
	all := &change{Tx: over, index: c.index, now: c.now, together: &together{by: m.By}}
	for _, one := range m.Changes {
		if refusal := cmp.Or(all.checkVersions(op, one), all.checkLock(one.GetCreate()), all.checkLock(one.GetUpdate()), all.checkLock(one.GetDelete())); refusal != nil {
			return refusal
		}
	}
	for _, one := range m.Changes {
		if refusal := all.applyOne(op, one); refusal != nil {
			return refusal
		}
	}
	all.settleTogether()
	c.commit(over)
	c.reply.Deliveries = all.reply.Deliveries
	return nil
}

// commit applies the writes of an overlay.
func (c *change) commit(over *kv.Overlay) {
	for w := range over.Writes() {
		if w.Delete {
			c.Delete(w.Key)
		} else {
			c.Set(w.Key, w.Value)
		}
	}
}

// checkVersions rejects a change whose object has an unexpected version. All versions are checked
// first, because one change can raise the version of another's object.
func (c *change) checkVersions(op string, m *messages.ModelChange) *messages.Error {
	kind, name, expect := m.GetUpdate().GetKind(), m.GetUpdate().GetName(), m.GetUpdate().GetExpect()
	if gone := m.GetDelete(); gone != nil {
		kind, name, expect = gone.Kind, gone.Name, m.Expect
	}
	if expect == 0 {
		return nil
	}
	o := find(c, kind, name)
	if o == nil {
		return missing(c, op, name, kind, name)
	}
	if o.Version != expect {
		return messages.Errorf(messages.Conflict, op, kind.Word()+" "+o.Name, "the object was modified concurrently: its version is %d, not %d", o.Version, expect).WithHint("read the object again and retry")
	}
	return nil
}

func (c *change) applyOne(op string, m *messages.ModelChange) *messages.Error {
	by := c.together.by
	switch m := m.Change.(type) {
	case *messages.ModelChange_Create:
		return c.audited(by, m.Create, c.create(m.Create))
	case *messages.ModelChange_Update:
		seen := &messages.Update{Kind: m.Update.Kind, Name: m.Update.Name, Object: m.Update.Object, Fields: m.Update.Fields, Functions: m.Update.Functions, Sockets: m.Update.Sockets, Declared: m.Update.Declared}
		return c.audited(by, seen, c.update(seen))
	case *messages.ModelChange_Delete:
		return c.audited(by, m.Delete, c.deleteTogether(m.Delete))
	}
	return messages.Errorf(messages.Invalid, op, "", "one of the changes in the request is empty; each must create, update or delete an object")
}

// deleteTogether deletes an object. A processor or queue is deleted with its sockets if the same
// entry deleted them all earlier, because no partition can have acknowledged their removal yet.
func (c *change) deleteTogether(m *messages.Delete) *messages.Error {
	force := m.Force
	if o := find(c, m.Kind, m.Name); o != nil && (m.Kind == messages.Kind_KIND_PROCESSOR || m.Kind == messages.Kind_KIND_QUEUE) {
		force = force || len(c.plugsOf(o)) == 0 && !c.hasLiveSocket(o)
	}
	return c.delete(&messages.Delete{Kind: m.Kind, Name: m.Name, Force: force})
}

// hasLiveSocket reports whether a processor or queue has a socket that is not being deleted.
func (c *change) hasLiveSocket(o *messages.Object) bool {
	for _, socket := range referring(c, reference{o.Kind, o.Id}, messages.Kind_KIND_SOCKET) {
		if socket.Status != Deleting {
			return true
		}
	}
	return false
}

// settleTogether does the deferred work.
func (c *change) settleTogether() {
	off := c.together
	c.together = nil
	if off.wire {
		c.rewired(off.gone, off.there)
	}
	if off.place {
		c.place()
	} else if off.placeNew {
		c.placeNew()
	}
}

// Wired returns the plug configuration that a socket's partition receives.
func Wired(view kv.View) func(socket *messages.Object) *messages.ConfigureSocket {
	w := newWires(view)
	return func(socket *messages.Object) *messages.ConfigureSocket {
		m := &messages.ConfigureSocket{Wait: socket.GetSocket().GetWait(), Correlate: socket.GetSocket().GetCorrelate()}
		w.wire(view, socket, m)
		return m
	}
}
