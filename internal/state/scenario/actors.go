package scenario

import (
	"errors"
	"fmt"

	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

var actorCommands = []command{
	{Usage: "set-state PROCESSOR CLASS ACTOR [JSON] [FIELD=VALUE...]", Run: setState,
		Help: "Replaces an actor's state as an operator does. Without JSON, it deletes the state and the reminders."},
	{Usage: "show-actor PROCESSOR CLASS ACTOR FIELD...", Help: "Prints fields of an actor's ActorInfo, such as reminders.method.", Run: showActor},
}

func setState(w *world, l *script.Line) {
	o, _ := w.processor(l.Words[0])
	g := w.ownerOf(o, l.Words[1], l.Words[2])
	m := &messages.SetState{Processor: o.Id, Class: l.Words[1], ActorId: l.Words[2]}
	if len(l.Words) > 3 {
		m.Replace = true
		m.State = []byte(l.Words[3])
	}
	w.setFields(m, l.Rest)
	refusal := w.apply(g, m).GetError()
	if holder, hasMoved := shard.MovedTo(refusal.Err()); hasMoved { // the API follows the actor too
		w.request(w.groups[holder], m)
	} else if refusal != nil {
		w.printf("refused: %v", refusal.Err())
	}
}

func showActor(w *world, l *script.Line) {
	o, _ := w.processor(l.Words[0])
	class, id := l.Words[1], l.Words[2]
	g := w.ownerOf(o, class, id)
	page, err := partition.Actors(g.state, g.id, &messages.ActorsQuery{Processor: o.Id, Class: class, ActorId: &id})
	script.Check(err)
	for _, a := range page.Actors {
		w.printf("actor %s(%s): %s", class, id, formatFields(a, l.Words[3:]))
	}
}

// actorFacts describes the state of each actor that has one.
func actorFacts(w *world) (facts []fact) {
	for _, o := range w.objects(messages.Kind_KIND_PROCESSOR) {
		for _, class := range classes.Classes(w.model(), o.Id) {
			for _, in := range shard.All(o.GetProcessor()) {
				facts = append(facts, actorsIn(w.groups[in], o, class)...)
			}
		}
	}
	return facts
}

func actorsIn(g *group, processor *messages.Object, class string) (facts []fact) {
	page, err := partition.Actors(g.state, g.id, &messages.ActorsQuery{Processor: processor.Id, Class: class, Rows: messages.MaxPageRows, State: true})
	if errors.Is(err, messages.NotFound) { // the partition has removed the class, or does not have it yet
		return nil
	}
	script.Check(err)
	for _, a := range page.Actors {
		subject := fmt.Sprintf("actor %s(%s)", class, a.ActorId)
		if g.id != shard.Home(processor.GetProcessor(), shard.Identity) {
			subject += fmt.Sprintf(" in p%d", g.id)
		}
		if a.State != "" {
			facts = append(facts, fact{subject: subject, text: a.State})
		}
	}
	return facts
}
