package audit

import (
	"slices"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// The guarantees of stored maps and notifications.
const (
	PromiseMaps     = "a method sees one version of its actor's attributes and maps"
	PromiseNotified = "watchers get the notifications of committed methods, once and in order"
)

// actorWrites checks the actors that have maps or notifications.
type actorWrites struct {
	*timeline
	actors    []Actor
	committed map[Actor][]string
}

func newActorWrites(t *timeline) *actorWrites {
	return &actorWrites{timeline: t, committed: map[Actor][]string{}}
}

func (ws *actorWrites) observe(c *tracked) {
	for id, moved := range ws.arrivals() {
		if moved.Feed == nil { // below Level080, notifications do not move
			delete(ws.committed, id)
		}
	}
	m, ok := ws.What.(*messages.Complete)
	if !ok || len(c.starts) == 0 || !c.last().Kind.Method() {
		return
	}
	id := Actor{c.last().Processor, c.last().ActorId}
	if !slices.Contains(ws.actors, id) {
		ws.actors = append(ws.actors, id)
	}
	if m.Failure.GetType() == standin.WrongMap {
		ws.report(PromiseMaps, "call %s of actor %s: %s", c.id, id.ID, m.Failure.Message)
	}
	if m.Outcome == messages.Outcome_OK {
		ws.committed[id] = append(ws.committed[id], m.Changes.GetNotifications()...)
	}
}

func (ws *actorWrites) finish() {
	for _, id := range ws.actors {
		if stored := ws.final.Notifications(id); !slices.Equal(stored, ws.committed[id]) {
			ws.report(PromiseNotified, "actor %s has the notifications %s, and its methods committed %s", id.ID, stored, ws.committed[id])
		}
	}
}
