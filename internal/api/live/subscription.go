package live

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/messages"
)

// A Result is what subscribers receive. They share it, and must not change it.
type Result struct {
	Call  *messages.CallInfo // of a view: the method's outcome
	Value string             // of any other subscription: JSON
	Err   error              // replaces both
	Last  bool               // the subscription has ended

	digest   string
	encoding sync.Once
	encoded  []byte
}

// sealed sets the result's digest, and returns the result.
func (r *Result) sealed() *Result {
	sum := sha256.Sum256(fmt.Append(nil, r.Value, "\x00", r.Call.GetResult(), "\x00", r.Call.GetError().GetType(), "\x00", r.Call.GetError().GetMessage(), "\x00", r.Err, r.Last))
	r.digest = base64.RawURLEncoding.EncodeToString(sum[:16])
	return r
}

// Encoded returns the result in the form that encode gives it. All subscribers share one call of encode.
func (r *Result) Encoded(encode func(*Result) []byte) []byte {
	r.encoding.Do(func() { r.encoded = encode(r) })
	return r.encoded
}

// A Subscription has the latest result of a view, of a source or of an actor's presence.
type Subscription struct {
	hub    *Hub
	notify func()
	latest atomic.Pointer[Result]

	// The hub's lock guards the remaining fields.
	needs     uint64    // the number of the first read that began after the subscriber had arrived
	publisher publisher // nil once the subscription has ended
	caller    caller    // of a view
}

// A publisher is what a subscription follows. Its methods are called under the hub's lock.
type publisher interface {
	remove(*Subscription)
	// unconfirmedSince returns since when the result may be outdated, or the zero time.
	unconfirmedSince() time.Time
}

// Latest returns the latest result, or nil before the first.
func (s *Subscription) Latest() *Result { return s.latest.Load() }

// IsStale reports whether the result has not been confirmed for five seconds.
func (s *Subscription) IsStale(now time.Time) bool {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	if s.publisher == nil {
		return false
	}
	since := s.publisher.unconfirmedSince()
	return !since.IsZero() && now.Sub(since) >= staleAfter
}

// MayBeStale reports false only if no subscription is stale. It is much cheaper than asking each.
func (h *Hub) MayBeStale(now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for since := range h.unconfirmed {
		if now.Sub(*since) >= staleAfter {
			return true
		}
	}
	for _, f := range h.feeds {
		if now.Sub(f.confirmed) >= staleAfter {
			return true
		}
	}
	return false
}

// setUnconfirmed changes a field on which a publisher's unconfirmedSince depends. The caller holds the lock.
func (h *Hub) setUnconfirmed(field *time.Time, since time.Time) {
	if *field = since; since.IsZero() {
		delete(h.unconfirmed, field)
	} else {
		h.unconfirmed[field] = struct{}{}
	}
}

// Close ends the subscription. It can be called more than once.
func (s *Subscription) Close() { s.hub.locked(s.detach) }

func (s *Subscription) detach() {
	if p := s.publisher; p != nil {
		s.publisher = nil
		p.remove(s)
	}
}

// deliver gives the subscriber a result, unless it has an equal one.
func (s *Subscription) deliver(r *Result) {
	if old := s.latest.Load(); old == nil || old.digest != r.digest {
		s.latest.Store(r)
		s.notify()
	}
	if r.Last {
		s.detach()
	}
}

// An audience has the subscribers that share results. The zero value is empty.
type audience struct {
	result  *Result
	served  map[*Subscription]struct{}
	waiting map[*Subscription]struct{} // for a result that includes all commits before their arrival
}

func (a *audience) add(s *Subscription) {
	if a.waiting == nil {
		a.served, a.waiting = map[*Subscription]struct{}{}, map[*Subscription]struct{}{}
	}
	a.waiting[s] = struct{}{}
}

func (a *audience) drop(s *Subscription) {
	delete(a.served, s)
	delete(a.waiting, s)
}

func (a *audience) isEmpty() bool { return len(a.served)+len(a.waiting) == 0 }

// all returns the subscribers.
func (a *audience) all() (all []*Subscription) {
	for _, some := range [...]map[*Subscription]struct{}{a.served, a.waiting} {
		for s := range some {
			all = append(all, s)
		}
	}
	return all
}

// publish replaces the result, which was current during the given read.
func (a *audience) publish(r *Result, read uint64) {
	if a.result == nil || a.result.digest != r.digest {
		a.result = r
		for s := range a.served {
			s.deliver(r)
		}
	}
	a.confirm(read)
}

// confirm serves the subscribers that arrived before a read, during which the result was current.
func (a *audience) confirm(read uint64) {
	for s := range a.waiting {
		if s.needs <= read {
			delete(a.waiting, s)
			a.served[s] = struct{}{}
			s.deliver(a.result)
		}
	}
}

// earliest returns the earliest time that is not zero, if there is one.
func earliest(times ...time.Time) (first time.Time) {
	for _, t := range times {
		if first.IsZero() || !t.IsZero() && t.Before(first) {
			first = t
		}
	}
	return first
}
