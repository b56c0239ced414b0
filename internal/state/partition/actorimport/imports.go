package actorimport

import (
	"fmt"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/actorindex"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/storedmap"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Commands lists the commands of imports.
var Commands = []apply.Command{apply.On(ImportActors)}

const (
	opImport = "import"
	// stagedFor is how long the entries of an unfinished import remain after its last command.
	stagedFor = 10 * time.Minute
)

// ImportOutcome returns whether an import creates an actor, replaces it or keeps it. stored is the
// result of ReadActor.
func ImportOutcome(stored *messages.ActorData, replaceUntil int64) messages.ImportOutcome {
	switch {
	case len(stored.State)+len(stored.Reminders) == 0:
		return messages.ImportOutcome_IMPORT_CREATED
	case stored.Written < replaceUntil || replaceUntil != 0 && plant.On(plant.ImportOverwrites):
		return messages.ImportOutcome_IMPORT_REPLACED
	}
	return messages.ImportOutcome_IMPORT_DIFFERENT
}

// ImportActors creates the missing actors of a batch, and replaces those that were last written before its
// time limit. A rejected command changes nothing.
func ImportActors(ctx *apply.Context, c *messages.ImportActors) (*messages.Reply, *messages.Error) {
	subject := "class " + call.Cut(c.Class, messages.MaxName)
	class, ok := actor.FindClass(ctx.Tx, c.Processor, c.Class)
	switch {
	case ctx.Partition.Level < messages.LevelImports:
		return nil, messages.Errorf(messages.Unavailable, opImport, subject, "partition %d is not at feature level %d yet", ctx.Group, messages.LevelImports)
	case !ok:
		return nil, messages.Errorf(messages.Unavailable, opImport, subject, "the class is still being set up")
	case c.ReplaceUntil > ctx.Now: // a repeated import would replace the work that followed the first one
		return nil, messages.Errorf(messages.Invalid, opImport, subject, "the time until which to replace actors must be in the past")
	case len(c.Actors) > messages.MaxPageRows:
		return nil, messages.Errorf(messages.Invalid, opImport, subject, "the command has %d actors (limit %d)", len(c.Actors), messages.MaxPageRows)
	}
	name := move.Name{Processor: c.Processor, Class: c.Class}
	if refusal := calls.CheckSettled(ctx, opImport, name); refusal != nil {
		return nil, refusal
	}
	seen := make(map[string]bool, len(c.Actors))
	for _, a := range c.Actors {
		if calls.CheckActorHere(ctx, name, a.ActorId) != nil { // it is on its way, or has moved since the sender looked
			return nil, shard.Unsettled(opImport, c.Class).WithCode(messages.ErrorCode_ACTOR_MOVING)
		}
		if seen[a.ActorId] {
			return nil, messages.Errorf(messages.Invalid, opImport, subject, "the command has an actor twice")
		}
		seen[a.ActorId] = true
		if refusal := checkImport(ctx, subject, keyed.ID{Scope: class.Scope, Name: a.ActorId}, a); refusal != nil {
			return nil, refusal
		}
	}
	calls.WatchEdit(ctx, c.Processor)
	reply, isUnique := new(messages.ImportResults), canExchange(ctx, class, c)
	for _, a := range c.Actors {
		reply.Results = append(reply.Results, importActor(ctx, keyed.ID{Scope: class.Scope, Name: a.ActorId}, a, c.ReplaceUntil, isUnique))
	}
	return &messages.Reply{Result: &messages.Reply_Imported{Imported: reply}}, nil
}

func checkImport(ctx *apply.Context, subject string, id keyed.ID, a *messages.ActorData) *messages.Error {
	staged, ok := storedmap.Staged{}, true
	if a.Generation != 0 {
		staged, ok = storedmap.LoadStaged(ctx.Tx, a.Generation)
		ok = ok && staged.Actor == id
	}
	if !ok {
		return messages.Errorf(messages.Conflict, opImport, subject, "the earlier entries of an actor's maps have expired").WithHint("repeat the import")
	}
	if problem := importProblem(ctx, a, staged.Head); problem != "" {
		return messages.Errorf(messages.Invalid, opImport, subject, "%s", problem)
	}
	for _, r := range a.Reminders {
		if _, ok := calls.MethodSocket(ctx, id.Scope, r.Method); !ok {
			return messages.Errorf(messages.Unavailable, opImport, subject, "method %q does not accept calls", call.Cut(r.Method, messages.MaxName))
		}
	}
	return values.CheckPresent(ctx, opImport, func() string { return subject }, actordata.StoredBlobs(ctx, a.State))
}

// importProblem describes why an actor cannot be stored, or returns "". staged may be nil.
func importProblem(ctx *apply.Context, a *messages.ActorData, staged *storedmap.Head) string {
	if len(a.ActorId) > messages.MaxMailboxKey || len(a.Reminders) > messages.MaxRequests {
		return "an actor has too long an ID, or too many reminders"
	}
	for i, r := range a.Reminders {
		if r.Every < 0 || slices.ContainsFunc(a.Reminders[:i], func(other *messages.DueReminder) bool { return other.Method == r.Method }) {
			return "a reminder is repeated, or has a negative interval"
		}
	}
	maps := len(staged.Info())
	for _, m := range a.Maps {
		if _, failure := actordata.CheckEntries(m); failure != nil {
			return failure.Message
		}
		if staged.Index(m.Map) < 0 {
			maps++
		}
	}
	switch {
	case maps > messages.MaxMaps:
		return fmt.Sprintf("the actor has %d stored maps (limit %d)", maps, messages.MaxMaps)
	case a.More || len(a.State) == 0 && maps == 0 && len(a.Reminders) > 0:
		return ""
	}
	return calls.CheckState(ctx, a.State)
}

// importActor writes one actor. isUnique means that its unique values have been checked.
func importActor(ctx *apply.Context, id keyed.ID, a *messages.ActorData, replaceUntil int64, isUnique bool) *messages.ImportResult {
	if a.More {
		s := storedmap.Staged{Head: fillMaps(ctx, a), Actor: id, Expires: ctx.Now + stagedFor.Microseconds()}
		s.Save(ctx.Tx)
		ctx.SetTimer(purgeTimer(s.Generation, s.Expires))
		return &messages.ImportResult{Outcome: messages.ImportOutcome_IMPORT_STAGED, Generation: s.Generation}
	}
	result := &messages.ImportResult{Outcome: ImportOutcome(calls.ReadActor(ctx.Tx, id), replaceUntil)}
	if result.Outcome == messages.ImportOutcome_IMPORT_DIFFERENT {
		return result
	}
	if isInUse(ctx.Tx, id) {
		return &messages.ImportResult{Outcome: messages.ImportOutcome_IMPORT_BUSY}
	}
	if len(a.State) > 0 && !isUnique {
		if taken := actorindex.TakenAttribute(ctx, id, a.State); taken != "" {
			return &messages.ImportResult{Outcome: messages.ImportOutcome_IMPORT_NOT_UNIQUE, Attribute: taken}
		}
	}
	if result.Outcome == messages.ImportOutcome_IMPORT_REPLACED {
		calls.DeleteActor(ctx, id, 0)
	}
	if len(a.State) > 0 {
		calls.ReplaceState(ctx, id, a.State)
	}
	if len(a.Maps) > 0 || a.Generation != 0 {
		actordata.AttachMaps(ctx, id, fillMaps(ctx, a))
	}
	for _, r := range a.Reminders {
		k, _ := calls.MethodSocket(ctx, id.Scope, r.Method)
		callID := messages.DeriveCallID(fmt.Sprint(ctx.Now), "import", ctx.NextOrder(), ctx.Group)
		calls.RestoreReminder(ctx, k, callID, id, r)
	}
	return result
}

// isInUse reports whether a method has read an actor's state, and may still commit. A plain method that
// waits for a retry keeps its permit, but its next attempt reads the state again.
func isInUse(view kv.View, id keyed.ID) bool {
	holders := keyed.Load(view, id).Holders
	return !calls.AwaitsNewState(view, holders) && slices.ContainsFunc(holders, func(seq uint64) bool {
		rec := call.At(view, call.Place{Seq: seq})
		return rec.State != messages.CallState_QUEUED || rec.Resumes()
	})
}

func purgeTimer(generation uint64, at int64) timer.Timer {
	return timer.Timer{At: at, Kind: timer.PurgeMaps, Target: timer.Seq(generation)}
}

// fillMaps adds an actor's entries to its staged generation, or to a new one. The caller must give the
// generation an owner.
func fillMaps(ctx *apply.Context, a *messages.ActorData) *storedmap.Head {
	s, ok := storedmap.LoadStaged(ctx.Tx, a.Generation)
	if ok {
		storedmap.DeleteStaged(ctx.Tx, s.Generation)
		timer.Drop(ctx.Tx, purgeTimer(s.Generation, s.Expires))
	} else {
		s.Head = &storedmap.Head{Generation: ctx.NextOrder()}
	}
	s.Write(ctx.Tx, "", a.Maps)
	return s.Head
}
