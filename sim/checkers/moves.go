package checkers

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/audit"
	"github.com/elasticcode/flow/sim/standin"
)

const promiseMovesEnd = "after the faults all moves of actors and keys finish"

// Notes for what only the logs show.
const (
	NoteActorMoved = "an actor moved to another shard"
	NoteActorBusy  = "a call kept an actor at its former owner"

	NoteKeyMoved    = "a mailbox key moved to another shard"
	NoteKeyInvited  = "a busy key had its calls relayed to its former owner"
	NotePermitFreed = "the end of a call followed its key"
)

// checkSurveys checks that no list or export had an actor twice. Package audit checks their states as reads.
func checkSurveys(h History) (broken []Violation) {
	for _, e := range h {
		if f := strings.Fields(e.Line); len(f) == 4 && f[0] == "surveyed" && f[3] != "-" {
			broken = append(broken, Violation{audit.PromiseOneCopy, e.At, fmt.Sprintf("the %s of %s repeats the actors %s", f[1], f[2], f[3])})
		}
	}
	return broken
}

func checkMovesEnded(final finalState, at int64) (broken []Violation) {
	for _, group := range slices.Sorted(maps.Keys(final)) {
		for _, c := range move.All(final[group]) {
			if !c.Settled() {
				broken = append(broken, Violation{promiseMovesEnd, at, fmt.Sprintf("partition %d still has the move {%v}", group, c.ClassMove)})
			}
		}
	}
	return broken
}

// actorCopy is an account in one partition of a backup.
type actorCopy struct {
	standin.Account
	Frozen bool // the partition is sending it, and runs none of its methods
}

// addCopies adds the accounts that a partition of a backup stores.
func (r *restored) addCopies(group messages.GroupID, view kv.View) error {
	for _, k := range socket.All(view) {
		if k.Config.GetFunction() != standin.Read {
			continue
		}
		class := move.Load(view, move.Name{Processor: k.Config.Processor, Class: standin.Class})
		for q, more := (&messages.ActorsQuery{Processor: k.Config.Processor, Class: standin.Class, State: true}), true; more; {
			page, err := partition.Actors(view, group, q)
			if err != nil {
				return err
			}
			for _, a := range page.Actors {
				c := actorCopy{Frozen: class != nil && class.Transit(view, a.ActorId).Frozen}
				value, _ := standin.SplitCopy([]byte(a.State))
				if err := json.Unmarshal(value, &c.Account); err != nil {
					return err
				}
				actor := audit.Actor{Processor: q.Processor, ID: a.ActorId}
				r.copies[actor] = append(r.copies[actor], c)
			}
			q.PageToken, more = page.NextPageToken, page.NextPageToken != ""
		}
	}
	return nil
}

// wrongCopies describes the accounts that a backup does not restore exactly once, with their latest state.
func (r *restored) wrongCopies() (details []string) {
	for actor, want := range r.latest {
		copies, usable := r.copies[actor], 0
		for _, c := range copies {
			if !c.Frozen {
				usable++
			}
		}
		if len(copies) == 0 || usable > 1 || slices.ContainsFunc(copies, func(c actorCopy) bool { return c.Account != want }) {
			details = append(details, fmt.Sprintf("actor %s has the copies %+v, and its last method returned %+v", actor.ID, copies, want))
		}
	}
	slices.Sort(details)
	return details
}
