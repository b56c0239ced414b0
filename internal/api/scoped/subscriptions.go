package scoped

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/live"
	"github.com/elasticcode/flow/messages"
)

// A subscription is what a page follows under one ID.
type subscription struct {
	id     uint32
	handle *handle
	access string // as in guard.Holder.Allow
	socket string // of a view
	quota  *quota

	source  atomic.Pointer[live.Subscription] // nil until it has begun; its own, or else that of its visit
	failure atomic.Pointer[live.Result]       // replaces the source's results
	isEnded atomic.Bool

	isDue bool // guarded by outbox.mu

	// page.mu guards the remaining fields.
	stopRetaining func()
	visit         *visit
	wasStale      bool
}

// latest returns the result that the page must get, or nil.
func (s *subscription) latest() *live.Result {
	if s.isEnded.Load() {
		return nil
	}
	if failure := s.failure.Load(); failure != nil {
		return failure
	}
	if source := s.source.Load(); source != nil {
		return source.Latest()
	}
	return nil
}

func (s *subscription) isStale(now time.Time) bool {
	source := s.source.Load()
	return source != nil && source.IsStale(now)
}

// subscriptionsOf returns the subscriptions of a handle, or all if it is nil.
func (p *page) subscriptionsOf(h *handle) (all []*subscription) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.subscriptions {
		if h == nil || s.handle == h {
			all = append(all, s)
		}
	}
	return all
}

// subscribe begins a subscription, or sends the reason why it cannot.
func (p *page) subscribe(ctx context.Context, r *request) {
	p.closeSubscription(r.ID)
	s := &subscription{id: r.ID, handle: p.handles[r.Handle]}
	if err := p.begin(ctx, s, r); err != nil {
		p.unsubscribe(s)
		p.out.send(toJSON(struct {
			ID    uint32   `json:"id"`
			Error *refusal `json:"error"`
			Last  bool     `json:"last"`
		}{r.ID, forPage(p.service.refuse(err)), true}))
		return
	}
	p.out.notify(s) // a result may have arrived before its source was set
}

func (p *page) begin(ctx context.Context, s *subscription, r *request) error {
	if s.handle == nil {
		return errToken
	}
	holder, service := s.handle.holder, p.service
	switch {
	case r.Op == opView && holder.Methods[r.Method] != "":
		s.access, s.socket = r.Method, holder.Methods[r.Method]
	case r.Op == opStatus && holder.Call != "":
		s.access = guard.StreamAccess
	case r.Op == opMetrics:
		s.access = guard.MetricsAccess
	case r.Op == opPresence:
		s.access = guard.VisitAccess
	case r.Op == opView || r.Op == opStatus:
		return errScope
	default:
		return errOperation
	}
	quota, ok := service.limiter.admitSubscription(quotaKeyOf(holder), time.Now())
	if !ok {
		return errSubscribing
	}
	if !quota.take(&quota.subscriptions, maxSubscriptions) {
		return errSubscriptions
	}
	p.mu.Lock()
	s.quota, p.subscriptions[s.id] = quota, s
	p.mu.Unlock()
	if err := p.retain(ctx, s); err != nil {
		return err
	}
	if holder.Visit { // first, so that a view's first result includes the visit
		if err := p.joinVisit(ctx, s); err != nil {
			return err
		}
	}
	source, err := service.follows(holder.Context(ctx), holder, r, func() { p.out.notify(s) })
	if err != nil {
		return err
	}
	if source != nil {
		s.source.Store(source)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !s.isEnded.Load() {
		p.unusedSince = time.Time{}
	} else if source != nil { // it has lost its access meanwhile
		source.Close()
	}
	return nil
}

// follows returns the hub's subscription for a request. It returns nil for presence, which belongs to a visit.
func (s *Service) follows(ctx context.Context, holder *guard.Holder, r *request, notify func()) (*live.Subscription, error) {
	switch r.Op {
	case opStatus:
		return s.followStatus(ctx, holder, notify), nil
	case opMetrics:
		return s.followMetrics(ctx, holder, notify), nil
	case opPresence:
		return nil, nil
	}
	arguments, err := parseArguments(r.Args)
	if err != nil {
		return nil, err
	}
	arguments.Positional = slices.Insert(arguments.Positional, 0, []byte(toJSON(holder.Actor)))
	m, err := s.backend.TypedRequest(ctx, holder.Methods[r.Method], arguments)
	if err != nil {
		return nil, err
	}
	m.Owner, m.Tags = holder.Creator, messages.SubjectTags(holder.Subject)
	source, err := s.backend.Hub.Subscribe(ctx, m, notify)
	if errors.Is(err, messages.Invalid) {
		return nil, errLive
	}
	return source, err
}

// retain checks a subscription against its handle's current token, and ends it when that loses its access.
func (p *page) retain(ctx context.Context, s *subscription) error {
	holder := s.handle.holder
	stop, err := retainAccess(ctx, holder, s.access, func(err error) { p.fail(s, err) })
	if err != nil {
		return err
	}
	if holder.Methods[s.access] != s.socket { // the method was replaced, so the page must subscribe again
		stop()
		return errToken
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !s.isEnded.Load() {
		stop, s.stopRetaining = s.stopRetaining, stop
	}
	if stop != nil {
		stop()
	}
	return nil
}

// retainAccess is like Holder.Retain. A subscription that belongs to a visit also needs the access to the hooks.
func retainAccess(ctx context.Context, holder *guard.Holder, access string, lost func(error)) (stop func(), err error) {
	stopOwn, err := holder.Retain(ctx, access, lost)
	if err != nil || !holder.Visit {
		return stopOwn, err
	}
	stopHooks, err := holder.Retain(ctx, guard.HookAccess, lost)
	if err != nil {
		stopOwn()
		return nil, err
	}
	return func() { stopOwn(); stopHooks() }, nil
}

// fail ends a subscription with an error. It stops its runs and its visit even if the page is not reading.
func (p *page) fail(s *subscription, err error) {
	s.failure.CompareAndSwap(nil, &live.Result{Err: forPage(p.service.refuse(err)), Last: true})
	p.mu.Lock()
	p.stopSources(s, 0)
	p.mu.Unlock()
	p.out.notify(s)
}

func (p *page) closeSubscription(id uint32) {
	p.mu.Lock()
	s := p.subscriptions[id]
	p.mu.Unlock()
	if s != nil {
		p.unsubscribe(s)
	}
}

// unsubscribe ends a subscription without a frame. It can be called more than once.
func (p *page) unsubscribe(s *subscription) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.isEnded.Swap(true) || s.quota == nil {
		return
	}
	p.stopSources(s, p.grace)
	s.quota.give(&s.quota.subscriptions)
	if delete(p.subscriptions, s.id); len(p.subscriptions) == 0 && p.unusedSince.IsZero() {
		p.unusedSince = time.Now()
	}
}

// stopSources stops what a subscription follows. The caller holds p.mu.
func (p *page) stopSources(s *subscription, grace time.Duration) {
	if s.stopRetaining != nil {
		s.stopRetaining()
	}
	if source := s.source.Load(); source != nil && s.access != guard.VisitAccess {
		source.Close()
	}
	p.leaveVisit(s, grace)
}
