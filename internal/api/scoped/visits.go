package scoped

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/live"
	"github.com/elasticcode/flow/messages"
)

// A visit outlasts its last subscription, so that no hook runs for a user who is about to return.
const (
	leaveGrace = 2 * time.Second  // for a reload, or a subscription with other arguments
	dropGrace  = 15 * time.Second // after a lost connection
)

// visitKey identifies a visit within a page.
type visitKey struct {
	actor live.Actor
	user  quotaKey
}

func visitKeyOf(h *guard.Holder) visitKey {
	return visitKey{live.Actor{Processor: h.Processor, Class: h.Class, ID: h.Actor}, quotaKeyOf(h)}
}

// A visit lasts while its page has a subscription that belongs to it.
type visit struct {
	*live.Visit
	key     visitKey
	quota   *quota
	members atomic.Pointer[[]*subscription] // replaced under page.mu
	begun   atomic.Pointer[live.Visit]      // lets a notification read the visit without that lock
}

// graceAfter returns how long the visits outlast a WebSocket whose last read has failed with an error.
func (p *page) graceAfter(err error) time.Duration {
	switch status := websocket.CloseStatus(err); {
	case p.isSilent.Load():
		return 0
	case status != websocket.StatusNormalClosure && status != websocket.StatusGoingAway && status != websocket.StatusNoStatusRcvd:
		return dropGrace
	case p.service.isClosing(): // the page has reached another node
		return 0
	}
	return leaveGrace
}

// joinVisit adds a subscription to its visit, and begins that if necessary.
func (p *page) joinVisit(ctx context.Context, s *subscription) error {
	key := visitKeyOf(s.handle.holder)
	p.mu.Lock()
	isNew := p.visits[key] == nil
	p.mu.Unlock()
	if isNew { // the subject's hooks count as unfinished calls, so reconnecting cannot fill a mailbox
		if !p.service.enter(ctx, s.quota, "") {
			return errConcurrency
		}
		s.quota.leave("")
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.isEnded.Load() || s.failure.Load() != nil {
		return nil
	}
	v := p.visits[key]
	if v == nil {
		if !s.quota.take(&s.quota.visits, maxVisits) {
			return errVisits
		}
		v = p.beginVisit(key, s.quota)
	}
	if s.visit = v; s.access == guard.VisitAccess {
		p.out.send(toJSON(subscriptionFrame{ID: s.id, Visit: v.ID}))
		s.source.Store(&v.Subscription)
	}
	v.members.Store(new(append(slices.Clone(*v.members.Load()), s)))
	if s.handle.presence != nil {
		v.SetPresence(s.handle.presence)
	}
	p.visitChanged(v) // it may have ended already
	return nil
}

func (p *page) beginVisit(key visitKey, q *quota) *visit {
	v := &visit{key: key, quota: q}
	v.members.Store(new([]*subscription))
	countHook := func(id messages.CallID) { q.setCall(id.String(), id.String()) }
	v.Visit = p.service.backend.Hub.Visit(key.actor, key.user.subject, countHook, func() { p.visitChanged(v) })
	v.begun.Store(v.Visit)
	if p.visits == nil {
		p.visits = map[visitKey]*visit{}
	}
	p.visits[key] = v
	return v
}

// visitChanged sends a visit's presence to the subscriptions that follow it. The end of the visit ends them all.
func (p *page) visitChanged(v *visit) {
	begun := v.begun.Load()
	if begun == nil || begun.Latest() == nil {
		return
	}
	result := begun.Latest()
	for _, s := range *v.members.Load() {
		if result.Last {
			s.failure.CompareAndSwap(nil, result)
		}
		if result.Last || s.access == guard.VisitAccess {
			p.out.notify(s)
		}
	}
}

// leaveVisit removes a subscription from its visit, if it has one. A visit without subscriptions ends after the
// grace period. The caller holds p.mu.
func (p *page) leaveVisit(s *subscription, grace time.Duration) {
	v := s.visit
	if v == nil {
		return
	}
	s.visit = nil
	members := slices.DeleteFunc(slices.Clone(*v.members.Load()), func(other *subscription) bool { return other == s })
	if v.members.Store(&members); len(members) == 0 {
		v.CloseAfter(grace)
		v.quota.give(&v.quota.visits)
		delete(p.visits, v.key)
	}
}
