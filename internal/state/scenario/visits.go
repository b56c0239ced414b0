package scenario

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

var visitCommands = []command{
	{Usage: "set-visits PROCESSOR CLASS ACTOR NODE [ids=NAMES] [number=N] [unaware]", Run: setVisits,
		Help: "States all visits that a node has to an actor. An ID is a subject and digits. The number defaults to the next one. An unaware node knows of no erasure and no move."},
	{Usage: "expire-visits NODE", Help: "Ends the visits of a node that has died, as each partition's leader does.", Run: expireVisits},
	{Usage: "erase-actor PROCESSOR CLASS ACTOR", Help: "Erases an actor.", Run: func(w *world, l *script.Line) {
		o, _ := w.processor(l.Words[0])
		w.request(w.ownerOf(o, l.Words[1], l.Words[2]), &messages.EraseActor{Processor: o.Id, Class: l.Words[1], ActorId: l.Words[2]})
	}},
}

type visitedActor struct{ processor, class, id string }

func (a visitedActor) version(g *group) *messages.ActorVersion {
	version, _ := partition.ActorVersion(g.state, g.id, &messages.ActorVersionQuery{Processor: a.processor, Class: a.class, ActorId: a.id}) // the partition may lack the class
	return version
}

func setVisits(w *world, l *script.Line) {
	o, _ := w.processor(l.Words[0])
	a := visitedActor{o.Id, l.Words[1], l.Words[2]}
	if !slices.Contains(w.visited, a) {
		w.visited = append(w.visited, a)
	}
	wanted := &messages.ActorVisits{Processor: a.processor, Class: a.class, ActorId: a.id}
	for _, id := range l.List("ids") {
		wanted.Visits = append(wanted.Visits, &messages.Visit{Id: id, Subject: strings.TrimRight(id, "0123456789")})
	}
	w.visitCommands++
	m := &messages.ChangeVisits{Server: l.Words[3] + "/1", Number: w.visitCommands, Actors: []*messages.ActorVisits{wanted}}
	if l.Has("number") {
		_, err := fmt.Sscan(l.Text("number", ""), &m.Number)
		script.Check(err)
	}
	for g := w.ownerOf(o, a.class, a.id); ; {
		if !l.Has("unaware") {
			wanted.Erased, wanted.Stay = a.version(g).GetErased(), a.version(g).GetStay()
		}
		outcomes := w.request(g, m).GetVisits().GetActors()
		if len(outcomes) == 0 || outcomes[0].Error == nil {
			return
		}
		next, hasMoved := shard.MovedTo(outcomes[0].Error.Err())
		if !hasMoved {
			w.printf("refused: %v", outcomes[0].Error.Err())
			return
		}
		g = w.groups[next]
	}
}

func expireVisits(w *world, l *script.Line) {
	for _, g := range w.partitions() {
		for more := true; more; {
			more = w.must(g, &messages.ChangeVisits{Server: l.Words[0] + "/1", Expired: true}).GetVisits().GetMore()
		}
	}
}

// visitFacts lists the visits of each actor that has some.
func visitFacts(w *world) (facts []fact) {
	for _, a := range w.visited {
		o, ok := model.Get(w.model(), messages.Kind_KIND_PROCESSOR, a.processor)
		if !ok {
			continue
		}
		for _, in := range shard.All(o.GetProcessor()) {
			var ids []string
			for _, v := range a.version(w.groups[in]).GetVisits() {
				ids = append(ids, v.Id)
			}
			subject := fmt.Sprintf("visits of %s(%s)", a.class, a.id)
			if in != shard.Home(o.GetProcessor(), shard.Identity) {
				subject += fmt.Sprintf(" in p%d", in)
			}
			if len(ids) > 0 {
				facts = append(facts, fact{subject: subject, text: strings.Join(ids, " ")})
			}
		}
	}
	return facts
}
