package visits

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/moves"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/messages"
)

// Commands are the commands of visits.
var Commands = []apply.Command{apply.On(change)}

const op = "change visits"

func change(ctx *apply.Context, m *messages.ChangeVisits) (*messages.Reply, *messages.Error) {
	node, _, _ := strings.Cut(m.Server, "/")
	switch last := actor.LoadSender(ctx.Tx, m.Server); {
	case ctx.Partition.Level < messages.Level080:
		return nil, messages.Errorf(messages.Unavailable, op, "", "partition %d is not at feature level %d yet", ctx.Group, messages.Level080)
	case node == "" || len(m.Server) > messages.MaxName || slices.ContainsFunc(m.Actors, isMalformed):
		return nil, messages.Errorf(messages.Invalid, op, "", "internal error: the command has an invalid server, actor or visit")
	case m.Expired:
		return reply(expire(ctx, m.Server)), nil
	case m.Server == last.Server && m.Number <= last.Number && !plant.On(plant.LateConnect):
		return nil, messages.Errorf(messages.Conflict, op, "", "the server has already sent this command, or a later one")
	}
	actor.Sender{Server: m.Server, Number: m.Number}.Save(ctx.Tx)
	changed := new(messages.VisitsChanged)
	for _, wanted := range m.Actors {
		changed.Actors = append(changed.Actors, changeActor(ctx, m.Server, wanted))
	}
	return reply(changed), nil
}

func reply(changed *messages.VisitsChanged) *messages.Reply {
	return &messages.Reply{Result: &messages.Reply_Visits{Visits: changed}}
}

func isMalformed(a *messages.ActorVisits) bool {
	return len(a.ActorId) > messages.MaxMailboxKey || slices.ContainsFunc(a.Visits, func(v *messages.Visit) bool {
		return v.Id == "" || len(v.Id) > maxID || v.Subject == "" || len(v.Subject) > messages.MaxSubject
	})
}

const maxID = 32 // bytes

// changeActor gives an actor the visits that a server has stated.
func changeActor(ctx *apply.Context, server string, wanted *messages.ActorVisits) *messages.VisitsChanged_Outcome {
	name := move.Name{Processor: wanted.Processor, Class: wanted.Class}
	refusal := calls.CheckActorHere(ctx, name, wanted.ActorId)
	class, ok := actor.FindClass(ctx.Tx, name.Processor, name.Class)
	if refusal == nil && !ok {
		refusal = messages.Errorf(messages.NotFound, op, "", "class not found")
	}
	if refusal != nil {
		return &messages.VisitsChanged_Outcome{Error: refusal.Info()}
	}
	id := keyed.ID{Scope: class.Scope, Name: wanted.ActorId}
	// A hook would create an erased actor again. After a move, the server must first ask the former owners.
	if len(wanted.Visits) > 0 && (wanted.Erased != actor.LastErasure(ctx.Tx, id) || wanted.Stay != move.StayOf(ctx.Tx, name, id.Name)) {
		return &messages.VisitsChanged_Outcome{Error: messages.Errorf(messages.Conflict, op, "", "the actor may have been erased").Info()}
	}
	return replace(ctx, id, name, server, wanted.Visits)
}

// expire ends the visits of a server that is gone, up to a limit.
func expire(ctx *apply.Context, server string) *messages.VisitsChanged {
	work := 0
	for _, id := range actor.VisitedBy(ctx.Tx, server, apply.MaxWork) {
		if work >= ctx.MaxWork() {
			break
		}
		list := actor.Visits(ctx.Tx, id)
		name := move.Name{Processor: list.Processor, Class: list.Class}
		if !ctx.ScopeRemoved(id.Scope) && !moves.StateOf(ctx.Tx, name, id.Name).IsInFlight() {
			work += 1 + len(replace(ctx, id, name, server, nil).Hooks)
		}
	}
	return &messages.VisitsChanged{More: work > 0 && len(actor.VisitedBy(ctx.Tx, server, 1)) > 0}
}

// replace replaces a server's visits to an actor, and calls the hooks of the subjects that come or go.
func replace(ctx *apply.Context, id keyed.ID, name move.Name, server string, wanted []*messages.Visit) *messages.VisitsChanged_Outcome {
	outcome, before := new(messages.VisitsChanged_Outcome), actor.Visits(ctx.Tx, id).GetVisits()
	isWanted := map[string]bool{}
	for _, v := range wanted {
		isWanted[v.Id] = true
	}
	var after []*messages.Visit
	wasHooked, isListed := map[string]bool{}, map[string]bool{} // by subject, and by ID
	for _, v := range before {
		if wasHooked[v.Subject] = v.Hooked; v.Server != server || isWanted[v.Id] {
			after, isListed[v.Id] = append(after, v), true
		}
	}
	kept := len(after)
	connect, hasConnect := calls.HookSocket(ctx, id.Scope, messages.OnConnect)
	disconnect, hasDisconnect := calls.HookSocket(ctx, id.Scope, messages.OnDisconnect)
	var arrived []string
	for _, v := range wanted {
		if isListed[v.Id] {
			continue
		}
		if len(after) >= messages.MaxVisits {
			outcome.Refused = append(outcome.Refused, v.Id)
			continue
		}
		if _, isPresent := wasHooked[v.Subject]; !isPresent {
			wasHooked[v.Subject], arrived = hasConnect || hasDisconnect, append(arrived, v.Subject)
		}
		after, isListed[v.Id] = append(after, &messages.Visit{Id: v.Id, Subject: v.Subject, Server: server, Started: ctx.Now, Hooked: wasHooked[v.Subject]}), true
	}
	if kept == len(before) && kept == len(after) {
		return outcome
	}
	actordata.SetVisits(ctx, id, name, after) // before the hooks, which may start immediately
	if len(after) == 0 {
		calls.VisitsEnded(ctx, id)
	}
	// Between two expiries of a server, one of its commands has restored the visits.
	cause := fmt.Sprint(server, " ", actor.LoadSender(ctx.Tx, server).Number)
	if hasDisconnect {
		for _, subject := range departed(before, after) {
			outcome.Hooks = append(outcome.Hooks, &messages.VisitsChanged_Hook{Subject: subject, Call: calls.CallHook(ctx, disconnect, cause, id.Name, subject).Bytes()})
		}
	}
	if hasConnect {
		for _, subject := range arrived {
			outcome.Hooks = append(outcome.Hooks, &messages.VisitsChanged_Hook{Subject: subject, Call: calls.CallHook(ctx, connect, cause, id.Name, subject).Bytes()})
		}
	}
	return outcome
}

// departed returns the subjects whose last visit has ended, without those that are older than the hooks.
func departed(before, after []*messages.Visit) (subjects []string) {
	isSettled := map[string]bool{}
	for _, v := range after {
		isSettled[v.Subject] = true
	}
	for _, v := range before {
		if v.Hooked && !isSettled[v.Subject] {
			subjects, isSettled[v.Subject] = append(subjects, v.Subject), true
		}
	}
	return subjects
}
