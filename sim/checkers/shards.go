package checkers

import (
	"fmt"
	"strings"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/audit"
)

const promiseDivided = "the shards of a processor divide its concurrency"

// NoteRelayed is added to the history for each call that was relayed to another shard.
const NoteRelayed = "a call was relayed"

// The notes for each loan of slots and each grant of places that has reached a shard.
const (
	NoteSlotLent     = "a shard borrowed a slot"
	NotePlaceGranted = "a shard was granted a place"
)

// checkResent checks that a request that is sent again returns its first call.
func checkResent(h History) (broken []Violation) {
	first := map[string]string{}
	for _, e := range h {
		switch f := strings.Fields(e.Line); {
		case len(f) == 3 && f[0] == "accepted":
			first[f[1]] = f[2]
		case len(f) == 3 && f[0] == "resent" && f[2] != first[f[1]]:
			broken = append(broken, Violation{promiseOnce, e.At, fmt.Sprintf("key %s is call %s, but sending it again returned %s", f[1], first[f[1]], f[2])})
		}
	}
	return broken
}

// isAwayFromHome reports whether a partition has a socket only as one of its later shards. Their
// configurations lack the socket's gate and schedule.
func isAwayFromHome(m *messages.ConfigureSocket, in messages.GroupID) bool {
	return m.Route != nil && m.Route.Partitions[0] != uint32(in)
}

// eventsIn returns the events of a partition's ledger, with the configurations of only those sockets whose home
// it is. Each socket then has one history.
func (l *ledger) eventsIn(partition messages.GroupID) (events []audit.Event) {
	for _, e := range l.events {
		if m, ok := e.What.(*messages.ConfigureSocket); !ok || !isAwayFromHome(m, partition) {
			e.Partition = partition
			events = append(events, e)
		}
	}
	return events
}

// checkDivided checks the limits that a processor's shards have at the end of a run. The ledger checks that each
// shard keeps its own.
func checkDivided(meta *replayed, events []audit.Event) (broken []Violation) {
	limits := map[string]map[messages.GroupID]int32{} // by processor
	for _, e := range events {
		if m, ok := e.What.(*messages.ConfigureProcessor); ok && m.Shards > 1 && !m.Strict {
			if limits[m.Processor] == nil {
				limits[m.Processor] = map[messages.GroupID]int32{}
			}
			limits[m.Processor][e.Partition] = m.Concurrency
		}
	}
	processors, _ := model.List(meta.state, messages.Kind_KIND_PROCESSOR, model.Filter{}, "", messages.MaxPageRows)
	for _, o := range processors {
		var sum int32
		for _, limit := range limits[o.Id] {
			sum += limit
		}
		if want := o.GetProcessor().Concurrency; len(limits[o.Id]) > 0 && sum != want {
			broken = append(broken, Violation{promiseDivided, lastAt(meta.done), fmt.Sprintf("processor %s has -w %d, but its shards have %v", o.Name, want, limits[o.Id])})
		}
	}
	return broken
}

// shardNotes returns notes for relays, loans, grants and moves, which only the logs show.
func shardNotes(events []audit.Event) (notes History) {
	for _, e := range events {
		note := func(line string, happened bool) {
			if happened {
				notes = append(notes, Entry{At: e.At, Machine: "world", Line: line})
			}
		}
		switch m := e.What.(type) {
		case *messages.Ended:
			note(NoteRelayed, audit.IsRelayed(m.Call))
		case *messages.LendSlots:
			note(NoteSlotLent, m.LentSlots+m.LentCalls > 0)
		case *messages.GrantPlaces:
			note(NotePlaceGranted, len(m.Grants) > 0)
		case *messages.MoveActors:
			_, areKeys := shard.SocketOfKeys(m.Class)
			note(NoteActorMoved, !areKeys && len(m.Actors) > 0)
			note(NoteActorBusy, !areKeys && len(m.Busy) > 0)
			note(NoteKeyMoved, areKeys && len(m.Actors) > 0)
			note(NoteKeyInvited, len(m.Invited) > 0)
			note(NotePermitFreed, len(m.Freed) > 0)
		}
	}
	return notes
}
