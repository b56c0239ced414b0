package model

import (
	"cmp"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apply"
	"github.com/elasticcode/flow/internal/state/model/auditlog"
	"github.com/elasticcode/flow/internal/state/model/rollouts"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/model/wiring"
	"github.com/elasticcode/flow/messages"
)

// nextPlace returns the position of a new plug among those that its entry adds.
func (c *change) nextPlace() uint32 {
	if c.together == nil {
		return 0
	}
	c.together.Plugs++
	return c.together.Plugs
}

// applyTogether applies changes in order. If one is rejected, all are discarded.
func (c *change) applyTogether(m *messages.ApplyChanges) *messages.Error {
	const op = "apply changes"
	if FeatureLevel(c) < messages.LevelCompose {
		return messages.Errorf(LowLevelKind(FeatureLevel(c)), op, "", "a node runs an older version that cannot apply several changes atomically").
			WithHint("upgrade all nodes to this version, or apply the changes one at a time")
	}
	over := kv.NewOverlay(c.Tx)
	all := &change{Tx: over, index: c.index, now: c.now, together: &apply.Batch{By: m.By}}
	for _, one := range m.Changes {
		if refusal := cmp.Or(all.checkVersions(op, one), rollouts.CheckLock(all, one.GetCreate()), rollouts.CheckLock(all, one.GetUpdate()), rollouts.CheckLock(all, one.GetDelete())); refusal != nil {
			return refusal
		}
	}
	for _, one := range m.Changes {
		if refusal := all.applyOne(op, one); refusal != nil {
			return refusal
		}
	}
	all.SettleBatch()
	apply.Commit(c, over)
	c.reply.Deliveries = all.reply.Deliveries
	return nil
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
	o := store.Find(c, kind, name)
	if o == nil {
		return store.Missing(c, op, name, kind, name)
	}
	if o.Version != expect {
		return messages.Errorf(messages.Conflict, op, kind.Word()+" "+o.Name, "the object was modified concurrently: its version is %d, not %d", o.Version, expect).WithHint("read the object again and retry")
	}
	return nil
}

func (c *change) applyOne(op string, m *messages.ModelChange) *messages.Error {
	by := c.together.By
	switch m := m.Change.(type) {
	case *messages.ModelChange_Create:
		return auditlog.RecordCommand(c, by, m.Create, c.Create(m.Create))
	case *messages.ModelChange_Update:
		seen := &messages.Update{Kind: m.Update.Kind, Name: m.Update.Name, Object: m.Update.Object, Fields: m.Update.Fields, Functions: m.Update.Functions, Sockets: m.Update.Sockets, Declared: m.Update.Declared}
		return auditlog.RecordCommand(c, by, seen, c.Update(seen))
	case *messages.ModelChange_Delete:
		return auditlog.RecordCommand(c, by, m.Delete, c.deleteTogether(m.Delete))
	}
	return messages.Errorf(messages.Invalid, op, "", "one of the changes in the request is empty; each must create, update or delete an object")
}

// deleteTogether deletes an object. A processor or queue is deleted with its sockets if the same
// entry deleted them all earlier, because no partition can have acknowledged their removal yet.
func (c *change) deleteTogether(m *messages.Delete) *messages.Error {
	force := m.Force
	if o := store.Find(c, m.Kind, m.Name); o != nil && (m.Kind == messages.Kind_KIND_PROCESSOR || m.Kind == messages.Kind_KIND_QUEUE) {
		force = force || len(c.PlugsOf(o)) == 0 && !c.hasLiveSocket(o) && !topics.Is(o)
	}
	return c.delete(&messages.Delete{Kind: m.Kind, Name: m.Name, Force: force})
}

// hasLiveSocket reports whether a processor or queue has a socket that is not being deleted.
func (c *change) hasLiveSocket(o *messages.Object) bool {
	for _, socket := range store.Referring(c, store.ReferenceTo(o), messages.Kind_KIND_SOCKET) {
		if socket.Status != Deleting {
			return true
		}
	}
	return false
}

// SettleBatch does the deferred work.
func (c *change) SettleBatch() {
	off := c.together
	c.together = nil
	if off.Rewire {
		wiring.Rewired(c, off.Removed, off.Present)
	}
	if off.Place {
		c.Place()
	} else if off.PlaceNew {
		c.placeNew()
	}
}
