package flow

import (
	"bytes"
	"strings"
	"time"
)

// slowLoad is the load time, in milliseconds, above which the node sends an actor's calls to the worker
// that has its instance. It is messages.SlowLoad.
const slowLoad = 5

// load gives a method its actor. It reuses or activates an instance if the class has [HandleActor].
func (tx *Tx) load(f *function) (err error) {
	a := tx.attempt
	isReader, started := a.context.Kind == kindReadOnly, time.Now()
	if f.lifecycle == nil {
		if tx.actor, err = loadActor(a, a.runner.app, f, &a.context); err == nil && a.context.SlowLoad {
			tx.reportLoad(1) // an earlier release had HandleActor
		}
		return err
	}
	i := f.instances.take(a.actorKey(), a.context.Tag, !isReader)
	// A reader is always checked, or else it would be blamed for the change.
	if i != nil && (isReader || isSampled(f.reuses.Add(1))) && !i.isIntact(a, "between methods") {
		i.release(false)
		i = nil
	}
	if i != nil {
		tx.instance = i
		tx.actor, err = newActor(a, a.runner.app, f, &a.context)
	} else if tx.actor, err = loadActor(a, a.runner.app, f, &a.context); err == nil {
		tx.instance, err = activate(a, f, tx.actor.state)
		tx.reportLoad(max(milliseconds(time.Since(started)), slowLoad+1))
	}
	if err != nil {
		return err
	}
	if tx.actor.state = (state{value: tx.instance.value, stored: tx.actor.state.stored, loaded: tx.instance.loaded}); isReader {
		tx.actor.state.loaded = tx.instance.current
	}
	return nil
}

// reportLoad tells the node how long the load took, unless the worker serves several slots.
func (tx *Tx) reportLoad(millis int64) {
	if r := tx.attempt.runner; r.inNode || r.hello.Pooled || !r.hello.Together {
		tx.actor.changes.LoadTime = millis
	}
}

// keep caches the instance of a method that has succeeded, unless a new instance could differ from it.
func (tx *Tx) keep() {
	i, a, c := tx.instance, tx.attempt, &tx.actor.changes
	if i == nil || c.DeleteState || tx.actor.state.reordered || a.ctx.Err() != nil || a.tooEarly.Load() ||
		addsBlob(a.context.State, c.State) {
		return
	}
	tag := a.context.Tag
	if i.current = tx.actor.state.latest; a.context.Kind != kindReadOnly {
		i.loaded = i.current
	}
	if c.State != nil {
		tag = a.ownTag()
	}
	tx.instance = nil
	if i.methods++; i.methods == 2 && a.runner.onStall != nil { // flowtest reveals results that depend on memory
		i.release(true)
		return
	}
	a.function.instances.put(i, tag)
}

// addsBlob reports whether a state has a stored blob that the previous one lacked. Only the node knows
// the lasting handle of such a blob.
func addsBlob(before, after []byte) (adds bool) {
	if !bytes.Contains(after, []byte(blobTag)) {
		return false
	}
	known := map[string]bool{}
	_, _ = rewriteHandles(before, func(h *handle) error { known[h.URL] = true; return nil })
	_, _ = rewriteHandles(after, func(h *handle) error {
		adds = adds || !known[h.URL] && !strings.HasPrefix(h.URL, "data:")
		return nil
	})
	return adds
}
