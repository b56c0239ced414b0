package partition

import (
	"cmp"
	"iter"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Limits returns a processor's shared limits, or one of them and a page of its keys. Without a
// processor, it returns the totals of all limits, and reads no calls. now is the reader's clock.
func Limits(view kv.View, q *messages.ListLimitsRequest, now int64) (*messages.ListLimitsResponse, error) {
	const op = "list"
	w, page := newWaits(view, now), &messages.ListLimitsResponse{}
	if q.Name == "" {
		for _, l := range limit.All(view, q.Processor) {
			if p := w.processor(l.Processor); !l.Dropped && p.Config != nil && !p.Leaving { // names must be unique
				page.Limits = append(page.Limits, w.describeLimit(l, q.Processor != ""))
			}
		}
		slices.SortStableFunc(page.Limits, func(a, b *messages.SharedLimit) int { return cmp.Compare(a.Name, b.Name) })
		return page, nil
	}
	l := limit.Load(view, limit.ID{Processor: q.Processor, Name: q.Name})
	if l == nil || l.Dropped {
		return nil, limits.NotReady(op, q.Name)
	}
	page.Limits = append(page.Limits, w.describeLimit(l, true))
	page.Limits[0].Usage.Waiters = w.waiters(l, l.Keys(view, ""), l.Waiting)
	if q.Key != nil {
		page.Keys = append(page.Keys, w.describeLimitKey(l, l.LoadKey(view, *q.Key)))
		return page, nil
	}
	from, err := keyAfter(op, cmp.Or(q.PageToken, shard.KeyToken("")))
	if err != nil {
		return nil, err
	}
	for key := range l.Keys(view, *from) {
		if len(page.Keys) == pageSize(q.Rows) {
			page.NextPageToken = shard.KeyToken(key.Name)
			break
		}
		page.Keys = append(page.Keys, w.describeLimitKey(l, key))
	}
	return page, nil
}

func (w *waits) describeLimit(l *limit.Limit, details bool) *messages.SharedLimit {
	u := w.describeUsage(&l.Usage, l.Total)
	if details {
		w.addHolders(u, w.holdersInAllShards(l, nil))
		for _, q := range l.Queues {
			w.usageOf(u, w.socketAt(q.Socket)).Waiting += int64(q.Waiting)
		}
	}
	return &messages.SharedLimit{Processor: w.processor(l.Processor).Config.GetName(), Name: l.Name, Usage: u,
		Declared: &messages.DeclaredLimit{Name: l.Name, Concurrency: int32(l.Total.Concurrency), RateLimit: l.Total.Rate,
			PerTag: l.PerTag, KeyConcurrency: int32(l.PerKey.Concurrency), KeyRate: l.PerKey.Rate, Undeclared: l.Undeclared,
			CostRate: l.Total.CostRate, KeyCostRate: l.PerKey.CostRate}}
}

func (w *waits) describeLimitKey(l *limit.Limit, key *limit.Key) *messages.LimitKey {
	u := w.describeUsage(&key.Usage, l.PerKey)
	w.addHolders(u, w.holdersInAllShards(l, key))
	for _, lane := range key.Lanes {
		w.usageOf(u, w.socketAt(l.Queue(lane.Queue).Socket)).Waiting += int64(lane.Waiting)
	}
	u.Waiters = w.waiters(l, slices.Values([]*limit.Key{key}), key.Waiting)
	if cause, until := l.Blocked(l.Total); cause == messages.LimitPaused && !u.Paused {
		if u.Cause = cause; l.Paused {
			u.Until = 0
		} else {
			u.Until = max(until, u.PausedUntil)
		}
	}
	return &messages.LimitKey{Key: key.Name, Usage: u}
}

// maxWaitingKeys limits the keys that are read to find a limit's waiting calls.
const maxWaitingKeys = 1000

// waiters returns the IDs of the first calls in the queues of some keys. total counts their waiting calls.
func (w *waits) waiters(l *limit.Limit, keys iter.Seq[*limit.Key], total uint64) (ids []string) {
	read, most := 0, int(min(total, messages.MaxLimitHolders))
	for key := range keys {
		if read++; read > maxWaitingKeys || len(ids) == most {
			break
		}
		for _, lane := range key.Lanes {
			for e := range key.Calls(w.view, lane.Queue) {
				if ids = append(ids, w.waiterAt(l, l.Queue(lane.Queue), e.Order)); len(ids) == most {
					return ids
				}
			}
		}
	}
	return ids
}

// waiterAt returns the ID of the call at a position of a queue's shard.
func (w *waits) waiterAt(l *limit.Limit, q *limit.Queue, seq uint64) string {
	if q.Shard != 0 {
		return messages.CallIDFrom(l.StandIn(w.view, q.Shard, seq).Call).String()
	}
	return idAt(w.view, seq)
}

// socketAt returns the ID of a socket. It is empty for the number 0 of a stand-in whose socket is unknown.
func (w *waits) socketAt(number uint32) string {
	if number == 0 {
		return ""
	}
	return socket.ID(w.view, number)
}

func (w *waits) describeUsage(u *limit.Usage, declared limit.Rules) *messages.LimitUsage {
	rules := u.Rules(declared)
	cause, until := u.Blocked(declared)
	return &messages.LimitUsage{Running: int64(u.Running), Waiting: int64(u.Waiting), Concurrency: int32(rules.Concurrency), Rate: rules.Rate,
		Overridden: u.HasConcurrency || u.HasRate || u.HasCostRate, Paused: u.Paused, PausedUntil: u.PausedUntil, Cause: cause, Until: until,
		CostRate: rules.CostRate, CostLastMinute: u.CostLastMinute(w.now), NextStartIn: (max(0, u.NextStart()-w.now) + 999) / 1000}
}

func (w *waits) addHolders(u *messages.LimitUsage, holders []*call.Record) {
	u.Holders = holderIDs(holders)
	for _, rec := range holders {
		w.usageOf(u, rec.Socket).Running++
	}
}

func holderIDs(holders []*call.Record) (ids []string) {
	for _, rec := range holders[:min(len(holders), messages.MaxLimitHolders)] {
		ids = append(ids, rec.ID().String())
	}
	return ids
}

// usageOf returns a socket's entry in u.Functions, and adds it if necessary.
func (w *waits) usageOf(u *messages.LimitUsage, socketID string) *messages.LimitFunction {
	if socketID == "" {
		return new(messages.LimitFunction)
	}
	name := w.socket(socketID).Config.Name
	i, found := slices.BinarySearchFunc(u.Functions, name, func(f *messages.LimitFunction, name string) int { return cmp.Compare(f.Socket, name) })
	if !found {
		u.Functions = slices.Insert(u.Functions, i, &messages.LimitFunction{Socket: name})
	}
	return u.Functions[i]
}

// holdersInAllShards is like holders, but adds incomplete records for the calls in other shards.
func (w *waits) holdersInAllShards(l *limit.Limit, key *limit.Key) []*call.Record {
	found := w.holders(l, key)
	if l.IsAway() || key != nil && key.Running == uint64(len(found)) {
		return found
	}
	for s := range l.PlacedStandIns(w.view) {
		if key == nil || s.Key == key.Name {
			found = append(found, &call.Record{Call: &messages.Call{Id: s.Call, Socket: w.socketAt(s.SocketNumber), Started: s.Grant.At}})
		}
	}
	slices.SortStableFunc(found, func(a, b *call.Record) int { return cmp.Compare(a.Started, b.Started) })
	return found
}

// holders returns this partition's calls that have a place in a key, or in the whole limit if key is nil. The
// longest-running call is first.
func (w *waits) holders(l *limit.Limit, key *limit.Key) (found []*call.Record) {
	if l.Running == 0 || key != nil && key.Running == 0 {
		return nil
	}
	for _, rec := range w.limitedAttempts(l.Processor) {
		if rec.SharedLimit == l.Name && (key == nil || rec.LimitKey == key.Name) {
			found = append(found, rec)
		}
	}
	return found
}

// limitedAttempts returns the calls that have a place in any limit of a processor.
func (w *waits) limitedAttempts(processor string) []*call.Record {
	all, known := w.limited[processor]
	if known {
		return all
	}
	for _, index := range w.processor(processor).Credits.Indexes() {
		name, _ := slot.Named(w.view, processor, index)
		l, _ := slot.Load(w.view, name)
		for _, lease := range l.Leases {
			if rec, ok := call.Get(w.view, lease.Seq); ok && rec.HasLimitPlace() {
				all = append(all, rec)
			}
		}
	}
	slices.SortFunc(all, func(a, b *call.Record) int {
		return cmp.Or(cmp.Compare(a.Started, b.Started), cmp.Compare(a.Seq, b.Seq))
	})
	w.limited = map[string][]*call.Record{processor: all}
	return all
}
