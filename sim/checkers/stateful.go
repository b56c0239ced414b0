package checkers

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/audit"
	"github.com/elasticcode/flow/sim/standin"
)

const (
	promiseLeftovers = "an idle key or unused code leaves no record"
	promiseRestored  = "a backup's actors, journals and calls agree"
)

// checkStateful checks the calls of package standin, if the run has any. It also returns the calls
// that requests, reminders and items account for.
func checkStateful(all []*replayed, plan audit.Plan, h History) (broken []Violation, caused []messages.CallID) {
	var events []audit.Event
	var canaries []Violation // each shard learns of a verdict at its own time
	final, at := finalState{}, int64(0)
	for _, p := range all {
		if p.group != messages.Meta {
			own := followLog(p.done).eventsIn(p.group)
			events, canaries = append(events, own...), append(canaries, checkCanaries(own)...)
			final[p.group], at = p.state, max(at, lastAt(p.done))
		}
	}
	if !slices.ContainsFunc(events, configuresSink) {
		return nil, nil
	}
	slices.SortStableFunc(events, func(a, b audit.Event) int { return cmp.Compare(a.At, b.At) })
	seen := observations(h)
	broken = addReads(h, seen)
	problems, caused := audit.Stateful(events, seen, final)
	for _, p := range problems {
		broken = append(broken, Violation(p))
	}
	for _, detail := range final.leftovers(plan) {
		broken = append(broken, Violation{promiseLeftovers, at, detail})
	}
	return slices.Concat(broken, checkItemsRead(h, final), checkWatchers(h), checkViews(h), checkImports(h), checkLookups(h), checkSurveys(h), checkMovesEnded(final, at), canaries), caused
}

func configuresSink(e audit.Event) bool {
	m, ok := e.What.(*messages.ConfigureSocket)
	return ok && m.Name == standin.Sink
}

// observations returns when clients submitted calls, and when they first saw them finished.
func observations(h History) map[messages.CallID]audit.Observation {
	byKey, byID, seen := map[string]int64{}, map[string]int64{}, map[messages.CallID]audit.Observation{}
	for _, e := range h {
		switch f := strings.SplitN(e.Line, " ", 4); {
		case f[0] == "submitting" && len(f) == 2:
			byKey[f[1]] = e.At
		case f[0] == "accepted" && len(f) == 3 && byKey[f[1]] != 0:
			byID[f[2]] = byKey[f[1]]
		case f[0] == "read" && len(f) == 4 && f[2] == "finished" && byID[f[1]] != 0:
			if id, err := messages.ParseCallID(f[1]); err == nil {
				seen[id] = audit.Observation{Invoked: byID[f[1]], Returned: e.At, Result: f[3]}
			}
			delete(byID, f[1])
		}
	}
	return seen
}

// checkItemsRead compares the items that clients read with those that are stored.
func checkItemsRead(h History, final finalState) (broken []Violation) {
	for _, e := range h {
		if f := strings.Fields(e.Line); len(f) >= 2 && f[0] == "items" {
			id, _ := messages.ParseCallID(f[1]) // an invalid ID has no items
			if stored := final.Items(id); !slices.Equal(f[2:], stored) {
				broken = append(broken, Violation{audit.PromiseStored, e.At, fmt.Sprintf("a client read %s from generator %s, which has %s", f[2:], id, stored)})
			}
		}
	}
	return broken
}

// finalState implements audit.Final on the state of each partition.
type finalState map[messages.GroupID]kv.View

func (f finalState) IsDeadLetter(id messages.CallID) bool {
	_, ok := dead.Find(f[id.Partition()], id)
	return ok
}

func (f finalState) States(a audit.Actor) (states []string) {
	for _, group := range slices.Sorted(maps.Keys(f)) {
		// A partition that is no shard of the processor returns an error.
		page, _ := partition.Actors(f[group], group, &messages.ActorsQuery{Processor: a.Processor, Class: standin.Class, ActorId: &a.ID, State: true})
		if len(page.GetActors()) > 0 && page.Actors[0].State != "" {
			states = append(states, page.Actors[0].State)
		}
	}
	return states
}

func (f finalState) Items(id messages.CallID) []string {
	page, err := partition.Items(f[id.Partition()], &messages.ItemsRequest{Id: id.String()})
	if err != nil {
		return []string{err.Error()}
	}
	return page.Items
}

// leftovers describes the keys and pins that remain although all calls have ended.
func (f finalState) leftovers(plan audit.Plan) (details []string) {
	for _, s := range plan {
		for _, view := range f {
			page, _ := partition.Mailboxes(view, &messages.ListMailboxesRequest{Socket: s.ID}) // a socket without keys has no page
			for _, box := range page.GetMailboxes() {
				details = append(details, fmt.Sprintf("socket %s still has the mailbox {%v}", s.Name, box))
			}
		}
	}
	for _, view := range f {
		for _, pin := range partition.Pins(view, "") {
			details = append(details, fmt.Sprintf("commit %s is still pinned by %d calls", pin.Code.GetCommit(), pin.Calls))
		}
	}
	slices.Sort(details)
	return details
}

// restored collects the calls of package standin in the partitions of a backup. The partitions are
// copied at different moments, but no effect may be in the backup without its cause, and no
// committed request without its call.
type restored struct {
	calls    []*messages.Call
	children map[messages.CallID]messages.CallID // the parent of each call that exists or is in an outbox
	requests []messages.CallID                   // the children that journals name
	sum      int64                               // the negated amounts of finished methods
	latest   map[audit.Actor]standin.Account     // the result of each actor's last finished method
	copies   map[audit.Actor][]actorCopy
}

func (r *restored) add(group messages.GroupID, view kv.View) error {
	if r.children == nil {
		r.children, r.latest, r.copies = map[messages.CallID]messages.CallID{}, map[audit.Actor]standin.Account{}, map[audit.Actor][]actorCopy{}
	}
	if err := r.addCopies(group, view); err != nil {
		return err
	}
	for parcel := range outbox.Pending(view) {
		if m, err := parcel.Command.Decode(); err != nil {
			return err
		} else if send, ok := m.(*messages.SendCall); ok {
			r.children[messages.CallIDFrom(send.Call.Id)] = messages.CallIDFrom(send.Call.Parent)
		}
	}
	for _, c := range recordsOf(view) {
		id := messages.CallIDFrom(c.Id)
		r.calls, r.children[id] = append(r.calls, c), messages.CallIDFrom(c.Parent)
		if c.Kind.Durable() && !audit.IsRelayed(c) {
			journal, _, err := partition.Journal(view, &messages.GetJournalRequest{Id: id.String()}, 0)
			if err != nil {
				return err
			}
			r.addRequests(journal)
		}
		if _, function, _ := strings.Cut(c.Name, "."); c.Kind.Method() && c.State == messages.CallState_FINISHED && !audit.IsRelayed(c) {
			var account standin.Account
			if err := json.Unmarshal(c.Result, &account); err != nil {
				return err
			}
			k, _ := socket.Load(view, c.Socket, nil) // no socket is removed
			if actor := (audit.Actor{Processor: k.Config.Processor, ID: c.MailboxKey}); account.Version > r.latest[actor].Version {
				r.latest[actor] = account
			}
			r.sum -= standin.Amount(function, c.Arguments)
		}
	}
	return nil
}

func (r *restored) addRequests(journal *messages.Journal) {
	for _, turn := range journal.Turns {
		for _, request := range turn.Requests {
			if len(request.Call) > 0 && !request.Kind.Answers() { // an undeliverable ask has no call
				r.requests = append(r.requests, messages.CallIDFrom(request.Call))
			}
		}
	}
}

// problems describes where the partitions disagree.
func (r *restored) problems() (details []string) {
	states, parents := map[messages.CallID]messages.CallState{}, map[messages.CallID]bool{}
	for _, c := range r.calls {
		states[messages.CallIDFrom(c.Id)] = c.State
	}
	for _, parent := range r.children {
		parents[parent] = true
	}
	for _, c := range r.calls {
		switch id := messages.CallIDFrom(c.Id); {
		case audit.IsRelayed(c):
			if _, sent := r.children[messages.CallIDFrom(c.Leader)]; !sent {
				details = append(details, fmt.Sprintf("call %s is relayed to a call that neither exists nor is in an outbox", id))
			}
		case !c.Kind.Method():
		case strings.HasSuffix(c.Name, standin.Transfer) && parents[id] != (c.State == messages.CallState_FINISHED):
			details = append(details, fmt.Sprintf("transfer %s is %s; deposit submitted: %t", id, c.State, parents[id]))
		case strings.HasSuffix(c.Name, standin.Deposit) && states[messages.CallIDFrom(c.Parent)] != messages.CallState_FINISHED:
			details = append(details, fmt.Sprintf("deposit %s has no finished transfer", id))
		}
	}
	for _, id := range r.requests {
		if _, ok := r.children[id]; !ok {
			details = append(details, fmt.Sprintf("a journal has the child %s, which is neither a call nor in an outbox", id))
		}
	}
	sum := r.sum
	for _, account := range r.latest {
		sum += account.Balance
	}
	if sum != 0 {
		details = append(details, fmt.Sprintf("the balances differ from the finished methods by %d", sum))
	}
	return append(details, r.wrongCopies()...)
}
