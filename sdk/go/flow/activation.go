package flow

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"sync/atomic"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
)

// HandleActor keeps the actors whose state has the type State in memory between their methods. Pass it
// beside their handlers. Either function may be nil.
//
// activate runs after the state has been decoded, and before the instance's first method. Use it to
// set fields with the tag `json:"-"`, such as dependencies and indexes. Its context ends with that
// method, and its error fails the attempt. It can run any number of times, so it must be repeatable.
// Its changes to stored fields commit with the next method that is not read-only.
//
// deactivate runs when an instance is discarded: after a method has failed or deleted the state, when
// the state has changed elsewhere, after five idle minutes, or when 10,000 newer instances exist. A
// crash skips it, and its changes are not stored.
//
// An instance is not a lock. Read-only and durable methods can have their own instances of an actor.
func HandleActor[State any](activate func(s *State, ctx context.Context, id string) error, deactivate func(*State)) Handler {
	l := &lifecycle{}
	if activate != nil {
		l.activate = func(s any, ctx context.Context, id string) error { return activate(s.(*State), ctx, id) }
	}
	if deactivate != nil {
		l.deactivate = func(s any) { deactivate(s.(*State)) }
	}
	return &function{state: reflect.TypeFor[State](), lifecycle: l}
}

// A lifecycle has the functions of [HandleActor].
type lifecycle struct {
	activate   func(state any, ctx context.Context, id string) error
	deactivate func(state any)
}

// attachLifecycles gives the methods among functions their lifecycles, and one cache of instances.
func attachLifecycles(functions, declared []*function) error {
	cache := &instanceCache{limit: maxInstances, lifetime: instanceLifetime}
	for _, d := range declared {
		used := false
		for _, f := range functions {
			if f.state != d.state {
				continue
			}
			if f.lifecycle != nil {
				return fmt.Errorf("flow.HandleActor: the type %v is registered twice", d.state)
			}
			f.lifecycle, f.instances, used = d.lifecycle, cache, true
		}
		if !used {
			return fmt.Errorf("flow.HandleActor: no method has the state %v; register one with flow.HandleMethod", d.state)
		}
	}
	return nil
}

// An instance is an activated state.
type instance struct {
	key       actorKey
	lifecycle *lifecycle
	warnings  *warningSet
	value     any // a pointer to the user's struct
	// loaded is the JSON of value that corresponds to the stored state. current is its JSON after the
	// activation or the last method. They differ until the changes of the activation have been written.
	loaded, current raw
	methods         int          // that have succeeded
	users           atomic.Int32 // the last one deactivates it
}

// activate turns a state that was just decoded into an instance with one user.
func activate(a *attempt, f *function, s state) (*instance, error) {
	i := &instance{key: actorKey{classOf(f.name), a.context.ActorID}, lifecycle: f.lifecycle, warnings: &a.runner.client.warnings, value: s.value, loaded: s.loaded}
	err := catchPanic(func() error {
		if f.lifecycle.activate == nil {
			return nil
		}
		return f.lifecycle.activate(i.value, a.ctx, i.key.id)
	})
	if err != nil {
		return nil, fmt.Errorf("activate %s: %w", i.key.class, err)
	}
	i.users.Store(1)
	if i.current, err = s.marshal(); err != nil {
		i.release(false)
		return nil, err
	}
	return i, nil
}

// retain adds a user. i may be nil.
func (i *instance) retain() {
	if i != nil {
		i.users.Add(1)
	}
}

// release removes a user, and deactivates the instance after the last one. If checked is set, the value
// should not have changed since its last method. i may be nil.
func (i *instance) release(checked bool) {
	if i == nil || i.users.Add(-1) > 0 {
		return
	}
	err := catchPanic(func() error {
		checked = checked && i.isIntact(nil, "between methods")
		if i.lifecycle.deactivate != nil {
			i.lifecycle.deactivate(i.value)
			_ = checked && i.isIntact(nil, "during deactivation")
		}
		return nil
	})
	if err != nil {
		slog.Error("flow: the deactivation of "+i.key.class+" panicked", "error", err)
	}
}

// isIntact reports whether the stored fields are as the last method left them, and warns otherwise. The
// warning goes to the log of a, or to slog if a is nil.
func (i *instance) isIntact(a *attempt, when string) bool {
	text, err := schema.Remarshal(i.value, i.current)
	if err == nil && schema.Compare(i.value, text, i.current) != schema.Different {
		return true
	}
	t := reflect.TypeOf(i.value).Elem()
	field := cmp.Or(changedField(t, i.current, text), "*")
	problem := "a change to " + t.Name() + "." + field + " is not stored, because it was made " + when + "; change stored fields only in a method, or add the tag `json:\"-\"`"
	if a != nil {
		a.warn("the actor's state", problem)
	} else if i.warnings.isNew(problem) {
		slog.Warn("flow: in the actor's state, " + problem)
	}
	return false
}

// changedField returns a declared field of t that differs between two JSON objects, or "".
func changedField(t reflect.Type, before, after raw) string {
	old, now, _, _ := decodeAll[map[string]raw]('{', before, after, raw("{}"))
	for _, field := range schema.Fields(t) {
		if string(old[field.Name]) != string(now[field.Name]) {
			return field.Name
		}
	}
	return ""
}

func catchPanic(f func() error) (err error) {
	defer func() {
		if recovered := recover(); recovered != nil {
			err = panicError(recovered)
		}
	}()
	return f()
}

// loadActivated activates the state of a durable method. A failure after the first turn stalls the call,
// because failing it would skip its compensations.
func (d *Durable) loadActivated(a *attempt) (err error) {
	if d.actor, err = loadActor(noBlobs{}, a.runner.app, d.function, &a.context); err == nil {
		d.instance, err = activate(a, d.function, d.actor.state)
	}
	if err != nil && a.context.Turn.Number > 1 {
		return stallf(errMismatch, "cannot resume the method: %v", err)
	}
	return err
}
