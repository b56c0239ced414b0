package calls

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/actorindex"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/stable"
)

// BindClass links a socket that was just configured to its actor class, and creates the class if
// necessary.
func BindClass(ctx *apply.Context, k *socket.Socket) {
	if k.Class = 0; !k.Config.Kind.Method() {
		return
	}
	name, method := messages.SplitMethodAt(ctx.Partition.Level, k.Config.Function)
	class, ok := actor.FindClass(ctx.Tx, k.Config.Processor, name)
	if !ok {
		class = actor.NewClass(ctx.Tx, k.Config.Processor, name, keyed.ClassScope|ctx.NewNumber())
	}
	applyNewExpiry(ctx, class, k.Config.Expire)
	class.Expire = k.Config.Expire
	class.Save(ctx.Tx)
	actor.SetMethod(ctx.Tx, class.Scope, method, k.ID)
	if k.Config.On != "" && ctx.Partition.Level >= messages.Level080 {
		actor.SetMethod(ctx.Tx, class.Scope, actor.HookMethod(k.Config.On), k.ID)
	}
	k.Class = class.Scope
}

// MethodSocket returns the socket of a class's method, if it accepts calls.
func MethodSocket(ctx *apply.Context, scope uint32, method string) (*socket.Socket, bool) {
	if _, ok := actor.LoadClass(ctx.Tx, scope); !ok {
		return nil, false
	}
	k, ok := ctx.Socket(actor.Method(ctx.Tx, scope, method))
	return k, ok && k.Stage == socket.Open && k.Class == scope
}

// saveState writes an actor's state and the changes of its maps, unless its class was removed. commit
// is the code of the method that writes them, or "".
func saveState(ctx *apply.Context, id keyed.ID, commit string, state actor.State, writes ...*messages.MapWrites) {
	class, ok := actor.LoadClass(ctx.Tx, id.Scope)
	if !ok {
		return
	}
	if !actor.Exists(ctx.Tx, id) {
		class.Actors++
		class.Save(ctx.Tx)
	}
	actordata.ExchangeStateBlobs(ctx, id, state.JSON)
	actorindex.Reindex(ctx, class, id, state.JSON, commit)
	if len(writes) > 0 && !class.HasMaps && actordata.HasStoredMaps(ctx) {
		class.HasMaps = true
		class.Save(ctx.Tx)
	}
	if class.HasMaps {
		actordata.WriteMaps(ctx, id, writes)
	}
	state.Save(ctx.Tx, id)
	actordata.Changed(ctx, id)
}

// DeleteActor deletes an actor's state and reminders. running is the seq of the call that asks for it.
func DeleteActor(ctx *apply.Context, id keyed.ID, running uint64) {
	for _, r := range actor.Reminders(ctx.Tx, id) {
		cancelReminder(ctx, r, running, "the actor was deleted")
	}
	dropExpiry(ctx, id)
	if class, ok := actor.LoadClass(ctx.Tx, id.Scope); ok && actor.Exists(ctx.Tx, id) {
		actordata.ExchangeStateBlobs(ctx, id, nil)
		actorindex.Reindex(ctx, class, id, nil, "")
		actordata.DeleteMaps(ctx, id)
		actordata.DeleteNotifications(ctx, id)
		actor.Delete(ctx.Tx, id)
		actordata.Changed(ctx, id)
		class.Actors--
		class.Save(ctx.Tx)
	}
}

// cancelReminder deletes a reminder, and cancels its call unless that is the running one.
func cancelReminder(ctx *apply.Context, r actor.Reminder, running uint64, reason string) {
	r.Delete(ctx.Tx)
	if r.Seq != running {
		Stop(ctx, call.Place{Seq: r.Seq}, reason)
	}
}

// setReminder creates a delayed call from an actor to itself. Each reminder starts a run, so a
// repeating one never reaches the hop limit.
func setReminder(ctx *apply.Context, parent *call.Record, r *messages.Reminder) {
	k, ok := MethodSocket(ctx, parent.Scope, r.Method)
	if !ok {
		return
	}
	id := idempotency.UnusedID(ctx, parent.ID(), messages.ChildID(parent.ID(), nil, []byte("reminder "+r.Method), 0, ctx.Group))
	e := &messages.Enqueue{Parent: parent.Id, Delay: r.After}
	if !plant.On(plant.ReminderLosesTags) {
		e.RunTags = tags.OfReminder(reminderTags(ctx, parent, r))
	}
	addReminder(ctx, k, id, actor.Reminder{Actor: keyed.Of(parent.Call), Method: r.Method, Every: max(0, r.Every)}, e, 0)
}

// reminderTags returns the run tags of a reminder that a call sets.
func reminderTags(ctx *apply.Context, parent *call.Record, r *messages.Reminder) []string {
	if ctx.Partition.Level < messages.Level080 {
		return nil
	}
	return tags.Submitted(tags.PassedOn(parent.Call), r.RunTags).GetPairs()
}

// RestoreReminder stores a reminder that was moved or imported.
func RestoreReminder(ctx *apply.Context, k *socket.Socket, id messages.CallID, of keyed.ID, r *messages.DueReminder) {
	e := new(messages.Enqueue)
	if ctx.Partition.Level >= messages.Level080 {
		e.RunTags = tags.OfReminder(r.RunTags)
	}
	addReminder(ctx, k, id, actor.Reminder{Actor: of, Method: r.Method, Every: r.Every}, e, r.Due)
}

// addReminder stores a reminder and its call. If due is in the future, it replaces the delay of e.
func addReminder(ctx *apply.Context, k *socket.Socket, id messages.CallID, r actor.Reminder, e *messages.Enqueue, due int64) {
	actorID, _ := json.Marshal(r.Actor.Name) // a string always has a JSON form
	e.Arguments, e.Owner = messages.Only(actorID), AccountOf(ctx, k)
	rec := Accept(ctx, k, id, e, call.Size(e.Arguments))
	rec.Reminder, rec.Scope, rec.MailboxKey = true, r.Actor.Scope, r.Actor.Name
	if due > ctx.Now {
		rec.NotBefore = due
	}
	r.Seq = rec.Seq
	r.Save(ctx.Tx)
	admit(ctx, k, rec, e.Arguments)
}

// methodEnded repeats a reminder and restarts the actor's expiry.
func methodEnded(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	id := keyed.Of(rec.Call)
	methodStopped(ctx, k, rec)
	if rec.Reminder {
		_, method := messages.SplitMethodAt(ctx.Partition.Level, k.Config.Function)
		if r, ok := actor.LoadReminder(ctx.Tx, id, method); ok && r.Seq == rec.Seq {
			r.Delete(ctx.Tx)
			if r.Every > 0 && rec.State != messages.CallState_CANCELLED {
				setReminder(ctx, rec, &messages.Reminder{Method: method, After: r.Every, Every: r.Every})
			}
		}
	}
	if k.Config.Expire > 0 {
		touchActor(ctx, id)
	}
}

// countDelayed counts a delayed call toward its actor, whose state must not expire before the call
// has run. Reminders have their own records.
func countDelayed(ctx *apply.Context, rec *call.Record, delta int64) {
	if id := keyed.Of(rec.Call); id.IsActor() && !rec.Reminder {
		actor.AddDelayed(ctx.Tx, id, delta)
	}
}

// ExpiryTimer returns the timer that checks whether an actor has expired.
func ExpiryTimer(id keyed.ID, at int64) timer.Timer {
	return timer.Timer{At: at, Kind: timer.ActorExpiry, Target: string(id.StoreKey(""))}
}

// touchActor records that an actor is active. It leaves an earlier timer in place, which sets the
// next one when it fires.
func touchActor(ctx *apply.Context, id keyed.ID) {
	class, ok := actor.LoadClass(ctx.Tx, id.Scope)
	if !ok || class.Expire <= 0 || !actor.Exists(ctx.Tx, id) {
		return
	}
	e := actor.LoadExpiry(ctx.Tx, id)
	if at := ctx.Now + apply.Micros(class.Expire); e.Timer == 0 || at < e.Timer {
		dropExpiry(ctx, id)
		e.Timer = at
		ctx.SetTimer(ExpiryTimer(id, at))
	}
	e.Active = ctx.Now
	e.Save(ctx.Tx, id)
}

func dropExpiry(ctx *apply.Context, id keyed.ID) {
	if e := actor.LoadExpiry(ctx.Tx, id); e.Timer != 0 {
		timer.Drop(ctx.Tx, ExpiryTimer(id, e.Timer))
		actor.Expiry{}.Save(ctx.Tx, id)
	}
}

// ExpireActor deletes an actor's state if it has had no open call for long enough.
func ExpireActor(ctx *apply.Context, t timer.Timer) {
	id, _ := keyed.ReadID([]byte(t.Target))
	class, ok := actor.LoadClass(ctx.Tx, id.Scope)
	e, key := actor.LoadExpiry(ctx.Tx, id), keyed.Load(ctx.Tx, id)
	switch {
	case !ok || class.Expire <= 0 || key.Waiting+key.Permits > 0 || actor.Delayed(ctx.Tx, id) > 0 || len(actor.Reminders(ctx.Tx, id)) > 0,
		class.HasVisits && actor.HasVisits(ctx.Tx, id):
		dropExpiry(ctx, id) // the end of an open call or of the last visit restarts the expiry
	case ctx.Gaps().Due(e.Active, apply.Micros(class.Expire)) > ctx.Now:
		e.Timer = ctx.Gaps().Due(e.Active, apply.Micros(class.Expire))
		e.Save(ctx.Tx, id)
		ctx.SetTimer(ExpiryTimer(id, e.Timer))
	case isActorMoving(ctx, id):
		e.Timer = ctx.Now + movingExpiryDelay.Microseconds()
		e.Save(ctx.Tx, id)
		ctx.SetTimer(ExpiryTimer(id, e.Timer))
	default:
		DeleteActor(ctx, id, 0)
	}
}

// movingExpiryDelay is the time after which the expiry of a moving actor is checked again.
const movingExpiryDelay = time.Minute

// SetState replaces or deletes an actor's state.
func SetState(ctx *apply.Context, c *messages.SetState) (*messages.Reply, *messages.Error) {
	const op = "edit actor"
	subject := stable.Sprintf("%s %q", c.Class, call.Cut(c.ActorId, messages.MaxName))
	class, ok := actor.FindClass(ctx.Tx, c.Processor, c.Class)
	if !ok {
		return nil, messages.Errorf(messages.NotFound, op, subject, "class not found")
	}
	if len(c.ActorId) > messages.MaxMailboxKey {
		return nil, messages.Errorf(messages.Invalid, op, subject, "the ID is too long: %d bytes (limit %d)", len(c.ActorId), messages.MaxMailboxKey)
	}
	if problem := CheckState(ctx, c.State); c.Replace && problem != "" {
		return nil, messages.Errorf(messages.Invalid, op, subject, "%s", problem)
	}
	if refusal := values.CheckPresent(ctx, op, func() string { return subject }, actordata.StoredBlobs(ctx, c.State, c.CreateState)); refusal != nil {
		return nil, refusal
	}
	if refusal := CheckActorHere(ctx, move.Name{Processor: c.Processor, Class: c.Class}, c.ActorId); refusal != nil {
		return nil, refusal
	}
	id := keyed.ID{Scope: class.Scope, Name: c.ActorId}
	if key := keyed.Load(ctx.Tx, id); key.Permits > 0 && (c.AddUpTo > 0 || !AwaitsNewState(ctx.Tx, key.Holders)) {
		return nil, messages.Errorf(messages.Conflict, op, subject, "the state cannot be changed while call %s is using the actor", call.At(ctx.Tx, call.Place{Seq: key.Holders[0]}).ID()).
			WithHint("wait for the call to end, or pause the actor with `flowcli update mailbox`")
	}
	if c.Replace && c.AddUpTo > 0 {
		return addAttribute(ctx, id, subject, c)
	}
	if c.ExpectTag != nil && *c.ExpectTag != actor.Load(ctx.Tx, id).Tag {
		return nil, messages.Errorf(messages.Conflict, op, subject, "the actor's state has changed since it was read; read it again and retry")
	}
	if !c.Replace {
		DeleteActor(ctx, id, 0)
		WatchEdit(ctx, c.Processor)
		return &messages.Reply{}, nil
	}
	if attribute := actorindex.TakenAttribute(ctx, id, c.State); attribute != "" {
		return nil, messages.Errorf(messages.Conflict, op, subject, "%s", actorindex.NotUnique(attribute))
	}
	ReplaceState(ctx, id, c.State)
	WatchEdit(ctx, c.Processor)
	return &messages.Reply{}, nil
}

// ReplaceState writes a state that a client sent.
func ReplaceState(ctx *apply.Context, id keyed.ID, state []byte) {
	ctx.Partition.Order++ // makes the tag unique
	saveState(ctx, id, "", actor.State{Tag: fmt.Sprintf("edit/%d/%d", ctx.Now, ctx.Partition.Order), Updated: ctx.Now, JSON: state})
	touchActor(ctx, id)
}

// RemoveClass deletes a class. Its actors' state is unreachable at once, and is deleted in pieces.
func RemoveClass(ctx *apply.Context, c *messages.RemoveClass) *messages.Reply {
	class, ok := actor.FindClass(ctx.Tx, c.Processor, c.Class)
	if !ok {
		return ctx.Unchanged(&messages.Reply{})
	}
	removeClass(ctx, class, c.Processor, c.Class)
	return &messages.Reply{}
}

// RemoveClasses deletes all classes of a processor.
func RemoveClasses(ctx *apply.Context, processor string) {
	for _, name := range actor.ClassNames(ctx.Tx, processor) {
		class, _ := actor.FindClass(ctx.Tx, processor, name)
		removeClass(ctx, class, processor, name)
	}
}

func removeClass(ctx *apply.Context, class *actor.Class, processor, name string) {
	actorindex.ReplaceIndexes(ctx, class, processor, nil)
	class.Delete(ctx.Tx, processor, name)
	actordata.AllChanged(ctx)
	ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.PurgeClass, Target: timer.Seq(uint64(class.Scope))})
	RulesChanged(ctx, class.Scope, nil)
}

// PurgeClass deletes up to budget entries of a removed class, and sets a timer for the rest. It
// returns their number. Each handle of a blob counts as an entry.
func PurgeClass(ctx *apply.Context, t timer.Timer, budget int) int {
	work := 0
	for _, key := range actor.Remains(ctx.Tx, uint32(t.Number()), t.Value, budget) {
		if r, ok := actor.ReminderAt(ctx.Tx, key); ok {
			cancelReminder(ctx, r, 0, "the actor's class was removed")
		} else if id, ok := actor.ExpiryOf(key); ok {
			dropExpiry(ctx, id)
		} else if id, ok := actor.VisitsOf(key); ok {
			work += actordata.DropVisits(ctx, id)
		} else if id, ok := actor.StateOf(key); ok {
			actordata.DeleteMaps(ctx, id)
			actordata.DeleteNotifications(ctx, id)
			work += actordata.PurgeState(ctx, id)
		} else {
			ctx.Tx.Delete(key)
		}
		if work++; work >= budget {
			ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.PurgeClass, Target: t.Target, Value: key})
			break
		}
	}
	return max(1, work)
}

// ReadActor returns an actor's state and reminders. Setting a reminder counts as a write.
func ReadActor(view kv.View, id keyed.ID) *messages.ActorData {
	state := actor.Load(view, id)
	a := &messages.ActorData{ActorId: id.Name, State: state.JSON, Written: state.Updated}
	for _, r := range actor.Reminders(view, id) {
		rec := call.At(view, call.Place{Seq: r.Seq})
		a.Reminders = append(a.Reminders, &messages.DueReminder{Method: r.Method, Due: max(rec.NotBefore, rec.Received), Every: r.Every, RunTags: rec.RunTags.GetPairs()})
		a.Written = max(a.Written, rec.Received)
	}
	return a
}
