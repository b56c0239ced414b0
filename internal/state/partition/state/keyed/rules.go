package keyed

import (
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/rate"
)

// The reasons why a key cannot start its next call.
const (
	Paused    = "key_paused"
	AtLimit   = "key_limit"
	Resting   = "key_rate"
	Debounced = "debounce"
	Filling   = "batch"
)

// Limit returns how many permits the key can grant under its socket's rules, or 0 if there is no limit.
func (k *Key) Limit(rules *messages.KeyRules) uint64 {
	switch {
	case k.IsActor():
		return 1
	case k.Concurrency != nil:
		return uint64(max(0, *k.Concurrency))
	case rules.GetConcurrency() > 0:
		return uint64(rules.Concurrency)
	case Joins(rules) || rules.GetBusy() == messages.BusyReplace:
		return 1
	}
	return 0
}

// Joins reports whether a new call of a busy key follows an open one.
func Joins(rules *messages.KeyRules) bool {
	return rules.GetBusy() == messages.BusyJoin || rules.GetCache() > 0
}

// Merges reports whether a new call can follow, replace or postpone another.
func Merges(rules *messages.KeyRules) bool {
	return Joins(rules) || rules.GetBusy() == messages.BusyReplace || rules.GetDebounce() > 0
}

// Busy reports whether the key's open calls have reached its limit.
func (k *Key) Busy(rules *messages.KeyRules) bool {
	limit := k.Limit(rules)
	return limit > 0 && k.Running()+k.Waiting >= limit
}

// RateText returns the rate limit that applies to the key, as configured.
func (k *Key) RateText(rules *messages.KeyRules) string {
	if k.Rate != nil {
		return *k.Rate
	}
	return rules.GetRate()
}

// RateLimit returns the parsed RateText. An invalid rate is no limit.
func (k *Key) RateLimit(rules *messages.KeyRules) rate.Limit {
	limit, _ := rate.Parse(k.RateText(rules))
	return limit
}

// Blocked returns why the key cannot start a call, and until when if that is known. The reason is
// empty if it can.
func (k *Key) Blocked(rules *messages.KeyRules) (reason string, until int64) {
	if k.Paused {
		return Paused, 0
	}
	if limit := k.Limit(rules); limit > 0 && k.Running() >= limit && !k.canExtendChain() {
		return AtLimit, 0
	}
	if k.QuietAt != 0 && rules.GetBatch() > 0 {
		return Filling, k.QuietAt
	}
	if k.QuietAt != 0 {
		return Debounced, k.QuietAt
	}
	if until, rests := k.Pace.Rests(); rests {
		return Resting, until
	}
	return "", 0
}

// NextChange returns when time next changes the key, or 0 if it never does.
func (k *Key) NextChange() (at int64) {
	paced, rests := k.Pace.Rests()
	if !rests && k.Waiting+k.Permits == 0 {
		paced = k.Pace.UsedUntil() // an idle key must remember its pace, or short calls would escape the limit
	}
	for _, t := range [...]int64{paced, k.QuietAt, k.CachedUntil} {
		if t != 0 && (at == 0 || t < at) {
			at = t
		}
	}
	return at
}
