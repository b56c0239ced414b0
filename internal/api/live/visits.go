package live

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// maxBatch limits the actors and visits that one command has together, unless it has only one actor.
const maxBatch = 256

// ErrFull ends a visit for which its actor has no room.
var ErrFull = messages.Errorf(messages.Exhausted, "visit", "", "the actor has too many visits (limit %d)", messages.MaxVisits)

// A Visit is a visit to an actor. As a subscription, it has the presence of all the actor's visits, by their IDs.
type Visit struct {
	Subscription
	ID string

	actor    *actor
	subject  string
	onHook   func(messages.CallID)
	presence []byte // JSON; nil if none was set
	isStored bool   // a partition has accepted it
	isLeft   bool   // its page is gone, and it only waits for the subject's return
}

// visitors is the part of an actor that concerns its visits on this server.
type visitors struct {
	visits      map[string]*Visit // by ID
	departed    map[string]*Visit // by subject: the visits whose end is not stored yet
	isUncertain bool              // a command that has failed may still be applied
	presence
}

// Visit begins a visit, which lasts until it is closed. The hub calls onHook with each call of a hook that the visit
// causes. Like notify, it must not block.
func (h *Hub) Visit(name Actor, subject string, onHook func(messages.CallID), notify func()) *Visit {
	h.mu.Lock()
	defer h.mu.Unlock()
	a := h.actor(name)
	v := &Visit{hub: h, notify: notify, ID: rand.Text()[:16], actor: a, subject: subject, onHook: onHook}
	if v.publisher = v; a.visits == nil {
		a.visits, a.departed = map[string]*Visit{}, map[string]*Visit{}
	}
	for _, other := range a.visits {
		if other.isLeft && other.subject == subject {
			other.detach()
		}
	}
	a.visits[v.ID] = v
	a.requestCheck()
	return v
}

// CloseAfter removes the visit's presence, and ends the visit after a pause. If its subject visits the actor through
// this server before then, the new visit replaces it, so that no hook runs.
func (v *Visit) CloseAfter(pause time.Duration) {
	if pause == 0 {
		v.Close()
		return
	}
	v.hub.locked(func() {
		if v.isLeft = true; v.presence != nil {
			v.setPresence([]byte("null"))
		}
	})
	time.AfterFunc(pause, v.Close)
}

func (v *Visit) remove(*Subscription) {
	a := v.actor
	delete(a.visits, v.ID)
	a.departed[v.subject] = v
	a.requestCheck()
}

func (v *Visit) unconfirmedSince() time.Time { return v.actor.unconfirmedSince() }

// ownIDs returns the IDs of this server's visits in a list.
func (a *actor) ownIDs(list []*messages.Visit) map[string]bool {
	ids := map[string]bool{}
	for _, v := range list {
		if v.Server == a.hub.server {
			ids[v.Id] = true
		}
	}
	return ids
}

// hasStoredVisits reports whether a partition may list one of this server's visits.
func (a *actor) hasStoredVisits() bool {
	return a.isUncertain || slices.ContainsFunc(a.stored.GetVisits(), func(v *messages.Visit) bool { return v.Server == a.hub.server })
}

// hasDepartures reports whether a partition may list a visit that has ended.
func (h *Hub) hasDepartures() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, a := range h.actors {
		if len(a.departed) > 0 && a.hasStoredVisits() {
			return true
		}
	}
	return false
}

// hasLostVisits reports whether a list lacks a visit that this server has stored, and has not ended.
func (a *actor) hasLostVisits(list []*messages.Visit) bool {
	listed := a.ownIDs(list)
	for id, v := range a.visits {
		if v.isStored && !listed[id] {
			return true
		}
	}
	return false
}

// wantedVisits returns the change that makes the partition list exactly this server's visits, or nil if it does.
// That also restores the visits that a leader has expired by mistake.
func (a *actor) wantedVisits() *messages.ActorVisits {
	listed := a.ownIDs(a.stored.Visits)
	wanted, differs := &messages.ActorVisits{Processor: a.Processor, Class: a.Class, ActorId: a.ID, Erased: a.stored.Erased, Stay: a.stored.Stay}, len(listed) != len(a.visits)
	for id, v := range a.visits {
		wanted.Visits = append(wanted.Visits, &messages.Visit{Id: id, Subject: v.subject})
		v.isStored, differs = listed[id], differs || !listed[id]
	}
	if !differs && !a.isUncertain {
		clear(a.departed)
		return nil
	}
	return wanted
}

// storeVisits stores this server's visits if the last check has found others. It then checks again, so that a new
// visitor's first view includes its visit.
func (a *actor) storeVisits() error {
	h := a.hub
	var wanted *messages.ActorVisits
	h.locked(func() {
		wanted = a.wantedVisits()
		a.isUncertain = wanted != nil
	})
	if wanted == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(h.ctx, queryTimeout)
	defer cancel()
	class, err := a.class(ctx)
	if err != nil {
		return err
	}
	var outcome *messages.VisitsChanged_Outcome
	if err := class.EditActor(ctx, h.query, a.ID, func(partition messages.GroupID) (err error) {
		outcome, err = h.changeVisits(ctx, partition, wanted)
		return err
	}); err != nil {
		return err
	}
	h.locked(func() { a.visitsStored(wanted, outcome) })
	if err := a.check(); err != nil {
		return err
	}
	h.locked(func() {
		if a.isUncertain = false; a.wantedVisits() != nil { // the second check may have served a later request
			a.requestCheck()
		}
	})
	return nil
}

// visitsStored handles the outcome of a change.
func (a *actor) visitsStored(sent *messages.ActorVisits, outcome *messages.VisitsChanged_Outcome) {
	bySubject := map[string]*Visit{}
	for _, m := range sent.Visits {
		if v := a.visits[m.Id]; v != nil && slices.Contains(outcome.Refused, m.Id) {
			v.deliver((&Result{Err: ErrFull, Last: true}).sealed())
		} else if v != nil {
			v.isStored, bySubject[v.subject] = true, v
		}
	}
	for _, hook := range outcome.Hooks {
		if v := cmp.Or(bySubject[hook.Subject], a.departed[hook.Subject]); v != nil {
			v.onHook(messages.CallIDFrom(hook.Call))
		}
	}
}

// A sender proposes the changes of visits to one partition. It has one command in flight, so their numbers rise.
type sender struct{ queue []*change }

type change struct {
	ctx     context.Context
	wanted  *messages.ActorVisits
	done    chan struct{}
	outcome *messages.VisitsChanged_Outcome
	err     error
}

// changeVisits adds an actor's visits to a partition's next command, and returns their outcome.
func (h *Hub) changeVisits(ctx context.Context, partition messages.GroupID, wanted *messages.ActorVisits) (*messages.VisitsChanged_Outcome, error) {
	c := &change{ctx: ctx, wanted: wanted, done: make(chan struct{})}
	h.locked(func() {
		if h.senders[partition] == nil {
			h.senders[partition] = new(sender)
			h.start(func() { h.sendChanges(partition) })
		}
		h.senders[partition].queue = append(h.senders[partition].queue, c)
	})
	select {
	case <-c.done:
		return c.outcome, c.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func (h *Hub) sendChanges(partition messages.GroupID) {
	for m, batch := h.nextCommand(partition); m != nil; m, batch = h.nextCommand(partition) {
		ctx, cancel := context.WithTimeout(h.ctx, queryTimeout)
		reply, _, err := h.config.Cluster.Propose(ctx, partition, m)
		cancel()
		for i, c := range batch {
			if c.err = rpc.Refusal(reply, err); c.err == nil {
				c.outcome = reply.GetVisits().GetActors()[i]
				c.err = c.outcome.Error.Err()
			}
			close(c.done)
		}
	}
}

// nextCommand takes the next changes from a partition's queue. If there are none, it removes the sender.
func (h *Hub) nextCommand(partition messages.GroupID) (m *messages.ChangeVisits, batch []*change) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.commands++
	s, m := h.senders[partition], &messages.ChangeVisits{Server: h.server, Number: h.commands}
	for size := 0; len(s.queue) > 0 && size < maxBatch; s.queue = s.queue[1:] {
		if c := s.queue[0]; c.ctx.Err() == nil {
			m.Actors, batch, size = append(m.Actors, c.wanted), append(batch, c), size+1+len(c.wanted.Visits)
		}
	}
	if len(batch) == 0 {
		delete(h.senders, partition)
		return nil, nil
	}
	return m, batch
}
