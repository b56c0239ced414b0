package partition

import (
	"fmt"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/wait"
	"github.com/elasticcode/flow/messages"
)

// SharedLimit is the cause for which a call waits while its shared limit, or its key in it, is blocked.
const SharedLimit = "shared_limit"

// awaitedLimit returns the limit and the key in which a call waits, or nil.
func (w *waits) awaitedLimit(rec *call.Record) (*limit.Limit, *limit.Key) {
	at, _ := calls.LimitPosition(w.view, rec)
	if at.Calls == 0 {
		return nil, nil
	}
	l := limit.Load(w.view, limit.ID{Processor: w.socket(rec.Socket).Config.Processor, Name: at.Limit})
	return l, l.LoadKey(w.view, at.Key)
}

// blockingKey returns the key if it explains a wait better than the whole limit does, or else nil.
func blockingKey(l *limit.Limit, key *limit.Key) *limit.Key {
	total, _ := l.Blocked(l.Total)
	if own, _ := key.Blocked(l.PerKey); own == "" || total == messages.LimitPaused {
		return nil
	}
	return key
}

// limitBlocks reports whether a shared limit keeps a call from starting, and explains that in why.
func (w *waits) limitBlocks(rec *call.Record, why *messages.Explanation) bool {
	l, key := w.awaitedLimit(rec)
	if l == nil {
		return false
	}
	u, subject := w.describeUsage(&l.Usage, l.Total), "shared limit "+l.Name
	if blockingKey(l, key) != nil {
		u, subject = w.describeUsage(&key.Usage, l.PerKey), fmt.Sprintf("key %q of %s", key.Name, subject)
	}
	at, _ := calls.LimitPosition(w.view, rec)
	switch q := l.Queue(at.Queue); {
	case l.IsAway() && l.NeedsSlot(q):
		return false
	case l.IsAway():
		because(why, SharedLimit, "waiting for a place in shared limit %s", l.Name)
	case u.Cause != "":
		explainUsage(why, subject, u)
	case awaitsTrial(w.view, w.socket(socket.ID(w.view, q.Socket)), l, q):
		because(why, SharedLimit, "%s starts one call at a time until the function's cost is known", subject)
	default:
		return false
	}
	why.SharedLimit, why.LimitKey = l.Name, key.Name
	rec.SharedLimit, rec.LimitKey = l.Name, key.Name
	return true
}

// explainUsage explains a wait for a limit or key that is blocked.
func explainUsage(why *messages.Explanation, subject string, u *messages.LimitUsage) {
	switch why.Until = u.Until; {
	case u.Cause == messages.LimitFull:
		because(why, SharedLimit, "%s is at its concurrency limit of %d", subject, u.Concurrency)
	case u.Cause == messages.LimitRated:
		because(why, SharedLimit, "%s is rate limited to %s", subject, u.Rate)
	case u.Cause == messages.LimitCost:
		because(why, SharedLimit, "%s is limited to a cost of %s", subject, u.CostRate)
	case u.Until != 0:
		because(why, SharedLimit, "%s is paused by a snooze until %s", subject, apply.TimeText(u.Until))
	default:
		because(why, SharedLimit, "%s is paused", subject)
	}
}

// ExplainFromHome completes the explanation of a call that waits for a shared limit outside its processor's home.
// page is home's result of Limits for the call's key.
func ExplainFromHome(why *messages.Explanation, page *messages.ListLimitsResponse) {
	if len(page.GetLimits()) == 0 || len(page.Keys) == 0 {
		return
	}
	u, subject := page.Limits[0].Usage, "shared limit "+why.SharedLimit
	if own := page.Keys[0].Usage; own.Cause != "" && u.Cause != messages.LimitPaused {
		u, subject = own, fmt.Sprintf("key %q of %s", why.LimitKey, subject)
	}
	if u.Cause != "" {
		explainUsage(why, subject, u)
	}
	if why.Holders = u.Holders; u.CostRate != "" {
		u.Holders, u.Waiters, u.Functions = nil, nil, nil
		why.LimitUsage = u
	}
}

// explainHolders adds the holders and the costs to the explanation of a call that waits for a shared limit.
func (w *waits) explainHolders(rec *call.Record, why *messages.Explanation) {
	l, key := w.awaitedLimit(rec)
	if l.IsAway() { // see ExplainFromHome
		return
	}
	why.Holders = holderIDs(w.holdersInAllShards(l, blockingKey(l, key)))
	usage := w.describeUsage(&l.Usage, l.Total)
	if blockingKey(l, key) != nil {
		usage = w.describeUsage(&key.Usage, l.PerKey)
	}
	if usage.CostRate != "" {
		why.LimitUsage = usage
	}
	if w.neverEnds(rec) {
		because(why, Deadlock, "deadlock: %s, and its holders wait for calls that cannot start; cancel one of them, or raise the concurrency", why.Text)
	}
}

// maxLimitSearch limits the calls that neverEnds reads.
const maxLimitSearch = 4096

// neverEnds reports whether a call waits for calls that all wait for each other. It sees only this partition.
func (w *waits) neverEnds(rec *call.Record) bool {
	stuck, found := map[uint64][]need{}, []*call.Record{rec}
	seen := map[uint64]bool{rec.Seq: true}
	for i := 0; i < min(len(found), maxLimitSearch); i++ {
		needs := w.needs(found[i])
		stuck[found[i].Seq] = needs
		for _, n := range needs {
			for _, other := range n.calls {
				if !seen[other.Seq] {
					seen[other.Seq], found = true, append(found, other)
				}
			}
		}
	}
	unmet := func(n need) bool {
		left := n.blockedBy
		for _, other := range n.calls {
			if stuck[other.Seq] != nil {
				left--
			}
		}
		return left <= 0
	}
	for changed := true; changed; { // remove the calls that can end, until only cycles remain
		changed = false
		for _, other := range slices.Backward(found) {
			if needs := stuck[other.Seq]; needs != nil && !slices.ContainsFunc(needs, unmet) {
				stuck[other.Seq], changed = nil, true
			}
		}
	}
	return stuck[rec.Seq] != nil
}

// need is a condition for a call to continue. It is unmet while at least blockedBy of the calls are open.
type need struct {
	calls     []*call.Record
	blockedBy int
}

func (w *waits) needs(rec *call.Record) (needs []need) {
	awaited := w.blockers(rec)
	if rec.State == messages.CallState_RUNNING {
		for _, id := range wait.Blockers(w.view, rec.ID(), messages.MaxWaits) {
			if place, ok := call.Find(w.view, id); ok {
				awaited = append(awaited, call.At(w.view, place))
			}
		}
	}
	if len(awaited) > 0 {
		needs = append(needs, need{awaited, 1})
	}
	l, key := w.awaitedLimit(rec)
	if l == nil || l.IsAway() {
		return needs
	}
	if l.Full(l.Total) {
		needs = append(needs, need{w.holders(l, nil), int(l.Rules(l.Total).Concurrency)})
	}
	if key.Full(l.PerKey) {
		needs = append(needs, need{w.holders(l, key), int(key.Rules(l.PerKey).Concurrency)})
	}
	return needs
}
