package scoped

import (
	"maps"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/api/guard"
)

const (
	requestInterval = time.Second / 20
	maxBurst        = 100
	maxConcurrent   = 16 // streams and unfinished calls

	// Subscriptions have their own limits, so that they never take the place of a call.
	subscribeInterval = time.Second / 100
	maxSubscriptions  = 256
	maxVisits         = 16

	// An unused quota is dropped after idleTTL, or after abandonedTTL if it has abandoned calls. With
	// more than maxQuotas, only idleTTL applies.
	idleTTL      = time.Minute
	abandonedTTL = 24 * time.Hour
	maxQuotas    = 100_000
)

// quotaKey identifies an end user. Renewing a token that has a subject does not reset the limits.
type quotaKey struct{ creator, subject, token string }

func quotaKeyOf(h *guard.Holder) quotaKey {
	if h.Subject == "" {
		return quotaKey{token: h.Token}
	}
	return quotaKey{creator: h.Creator, subject: h.Subject}
}

// limiter has the quotas of this node's end users. The zero value is ready to use.
type limiter struct {
	mu     sync.Mutex
	quotas map[quotaKey]*quota
	swept  time.Time
}

// quota counts what one end user is using.
type quota struct {
	// These say when a whole burst of requests or subscriptions is available again. limiter.mu guards them.
	refilled, subscribed time.Time

	mu                    sync.Mutex
	subscriptions, visits int
	uses                  map[string]use // by idempotency key, or "" for streams; has no zero values
}

// use counts once for each open request, and once if it has only an abandoned call. A retry therefore
// replaces the request that it repeats.
type use struct {
	requests int
	call     string // the ID of a call that is not known to have completed
}

// admit returns an end user's quota, and reports whether the rate limit allows another request.
func (l *limiter) admit(key quotaKey, now time.Time) (*quota, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	q := l.quota(key, now)
	return q, spend(&q.refilled, now, requestInterval, maxBurst)
}

// admitSubscription is like admit, for a new subscription.
func (l *limiter) admitSubscription(key quotaKey, now time.Time) (*quota, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	q := l.quota(key, now)
	return q, spend(&q.subscribed, now, subscribeInterval, 2*maxSubscriptions)
}

// spend takes one request from a burst, and reports whether there was one.
func spend(refilled *time.Time, now time.Time, interval time.Duration, burst int) bool {
	debt := max(refilled.Sub(now), 0) + interval
	if debt > time.Duration(burst)*interval {
		return false
	}
	*refilled = now.Add(debt)
	return true
}

func (l *limiter) quota(key quotaKey, now time.Time) *quota {
	if l.quotas == nil {
		l.quotas = map[quotaKey]*quota{}
	}
	if now.Sub(l.swept) >= idleTTL {
		l.swept = now
		maps.DeleteFunc(l.quotas, func(_ quotaKey, q *quota) bool { return q.expired(now, len(l.quotas) > maxQuotas) })
	}
	q := l.quotas[key]
	if q == nil {
		q = &quota{uses: map[string]use{}}
		l.quotas[key] = q
	}
	return q
}

// take adds one to a count of the quota, unless it is at its limit.
func (q *quota) take(count *int, limit int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if *count == limit {
		return false
	}
	*count++
	return true
}

// give reverses take.
func (q *quota) give(count *int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	*count--
}

func (q *quota) expired(now time.Time, crowded bool) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	idle := min(now.Sub(q.refilled), now.Sub(q.subscribed))
	for _, u := range q.uses {
		if u.requests > 0 || idle < abandonedTTL && !crowded {
			return false
		}
	}
	return idle >= idleTTL && q.subscriptions == 0
}

// enter adds an open request, and reports whether it fits.
func (q *quota) enter(key string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	own := q.uses[key]
	own.requests++
	total := own.requests
	for other, u := range q.uses {
		if other != key {
			total += max(u.requests, 1)
		}
	}
	if total > maxConcurrent {
		return false
	}
	q.uses[key] = own
	return true
}

func (q *quota) leave(key string) { q.update(key, func(u *use) { u.requests-- }) }

// setCall records the ID of a key's unfinished call, or "" once it has completed.
func (q *quota) setCall(key, id string) { q.update(key, func(u *use) { u.call = id }) }

func (q *quota) update(key string, change func(*use)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	u := q.uses[key]
	change(&u)
	if q.uses[key] = u; u == (use{}) {
		delete(q.uses, key)
	}
}

// abandoned returns the IDs of the calls that no request waits for, by key.
func (q *quota) abandoned() map[string]string {
	q.mu.Lock()
	defer q.mu.Unlock()
	calls := map[string]string{}
	for key, u := range q.uses {
		if u.requests == 0 {
			calls[key] = u.call
		}
	}
	return calls
}
