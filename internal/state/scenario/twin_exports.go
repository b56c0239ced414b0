package scenario

import (
	"fmt"
	"slices"

	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// exportChanges returns the records that an export of all data has gained since the previous command.
func (w *world) exportChanges() []string {
	if len(w.groups) == 0 {
		return nil
	}
	before := w.twin.exported
	w.twin.exported = slices.Concat(w.exportedCalls(), w.exportedActors())
	return subtract(w.twin.exported, before)
}

// exportedCalls describes the ended calls and the answers in an export. The lists already describe the open calls.
func (w *world) exportedCalls() (records []string) {
	for _, c := range w.calls() {
		switch {
		case shard.IsCopy(c) || shard.IsRelayed(c) || c.Finished == 0:
		case isStoredAnswer(c):
			records = append(records, "export of "+w.answerName(c))
		default:
			records = append(records, fmt.Sprintf("export of %s: %v after %d attempts, plug %q, routing key %q, tick %d (%t), tags %q",
				w.names.of(c), c.State, c.Attempt, c.Plug, c.RoutingKey, c.Tick, c.CatchUp, slices.Concat(c.Tags, c.RunTags.GetPairs())))
		}
	}
	return records
}

// exportedActors describes the states, reminders and stored maps in an export.
func (w *world) exportedActors() (records []string) {
	for _, o := range w.objects(messages.Kind_KIND_PROCESSOR) {
		for _, class := range classes.Classes(w.model(), o.Id) {
			for _, in := range shard.All(o.GetProcessor()) {
				for _, a := range partition.ActorData(w.groups[in].state, &messages.ActorDataQuery{Processor: o.Id, Class: class}, w.now).Actors {
					if len(a.State)+len(a.Reminders) > 0 {
						records = append(records, fmt.Sprintf("export of actor %s(%s): %s, reminders %v, maps %v", class, a.ActorId, a.State, a.Reminders, a.Maps))
					}
				}
			}
		}
	}
	return records
}
