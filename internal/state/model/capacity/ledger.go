package capacity

import (
	"container/heap"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// defaultWeight is the weight of a processor that sets none.
const defaultWeight = 10

// Ledger charges the slots of processors to quotas. Its methods take and return slices of slot counts
// that are parallel to Processors.
type Ledger struct {
	Processors []*messages.Object // by name

	limits  []quotaLimit
	charges [][]charge // by processor
}

// quotaLimit is a quota's limit on one resource. All amounts are in thousandths.
type quotaLimit struct {
	quota    *messages.Object
	resource string // empty for CPUs
	amount   int64
}

// charge is what one slot costs under one limit.
type charge struct {
	limit int
	cost  int64
}

func toThousandths(n float64) int64 { return int64(messages.Thousandths(n)) }

// cost returns what one slot of a processor counts toward the limit.
func (l quotaLimit) cost(o *messages.Object) int64 {
	switch {
	case !covers(l.quota, o):
		return 0
	case l.resource == "":
		return int64(callCPUs(o.GetProcessor()))
	}
	return toThousandths(o.GetProcessor().Resources[l.resource])
}

func (l quotaLimit) amountText() string {
	switch {
	case l.resource != "":
		return l.resource + "=" + thousandths(l.amount)
	case l.amount == 1000:
		return "1 CPU"
	}
	return thousandths(l.amount) + " CPUs"
}

// NewLedger reads all processors and quotas.
func NewLedger(view kv.View) *Ledger {
	ledger := &Ledger{Processors: store.All(view, messages.Kind_KIND_PROCESSOR)}
	for _, o := range store.All(view, messages.Kind_KIND_QUOTA) {
		q := o.GetQuota()
		if q.Cpus > 0 {
			ledger.limits = append(ledger.limits, quotaLimit{o, "", toThousandths(q.Cpus)})
		}
		for _, name := range slices.Sorted(maps.Keys(q.Resources)) {
			ledger.limits = append(ledger.limits, quotaLimit{o, name, toThousandths(q.Resources[name])})
		}
	}
	ledger.charges = make([][]charge, len(ledger.Processors))
	for i, o := range ledger.Processors {
		for j, l := range ledger.limits {
			if cost := l.cost(o); cost > 0 {
				ledger.charges[i] = append(ledger.charges[i], charge{j, cost})
			}
		}
	}
	return ledger
}

// Limits reports whether a quota limits the processor with the given index.
func (l *Ledger) Limits(processor int) bool { return len(l.charges[processor]) > 0 }

// LimitsCPUs reports whether a quota limits the CPUs of the processor with the given index.
func (l *Ledger) LimitsCPUs(processor int) bool {
	return slices.ContainsFunc(l.charges[processor], func(c charge) bool { return l.limits[c.limit].resource == "" })
}

// reservedSlots returns the slots that a processor is guaranteed under its quotas.
func reservedSlots(o *messages.Object) int32 {
	switch p := o.GetProcessor(); {
	case o.Status == store.Deleting || !o.Enabled || o.RequestedStatus == store.Stopped:
		return 0
	case p.Auto:
		return max(MinTarget(p), int32(p.Shards)) // each shard can always run a call
	default:
		return p.Concurrency
	}
}

func (l *Ledger) reserved() []int32 {
	slots := make([]int32, len(l.Processors))
	for i, o := range l.Processors {
		slots[i] = reservedSlots(o)
	}
	return slots
}

// Requested returns the slots that currently count toward the quotas.
func (l *Ledger) Requested() []int32 {
	slots := l.reserved()
	for i, o := range l.Processors {
		if slots[i] > 0 {
			slots[i] = max(slots[i], o.GetProcessor().RequestedSlots())
		}
	}
	return slots
}

// usage returns what the slots cost under each limit.
func (l *Ledger) usage(slots []int32) []int64 {
	used := make([]int64, len(l.limits))
	for i, charges := range l.charges {
		for _, c := range charges {
			used[c.limit] += c.cost * int64(slots[i])
		}
	}
	return used
}

// exceeded returns a limit that one more slot of a processor would exceed, or -1.
func (l *Ledger) exceeded(used []int64, processor int) int {
	for _, c := range l.charges[processor] {
		if used[c.limit]+c.cost > l.limits[c.limit].amount {
			return c.limit
		}
	}
	return -1
}

// Full returns, for each processor, the name of a quota that has no capacity for another of the
// processor's slots, or "".
func (l *Ledger) Full(slots []int32) []string {
	used, names := l.usage(slots), make([]string, len(slots))
	for i := range names {
		if limit := l.exceeded(used, i); limit >= 0 {
			names[i] = l.limits[limit].quota.Name
		}
	}
	return names
}

// SharingWith reports, for each processor, whether it is charged to the same limit as a marked one.
func (l *Ledger) SharingWith(marked []bool) []bool {
	slots := make([]int32, len(marked))
	for i := range marked {
		if marked[i] {
			slots[i] = 1
		}
	}
	used, sharing := l.usage(slots), make([]bool, len(marked))
	for i, charges := range l.charges {
		sharing[i] = slices.ContainsFunc(charges, func(c charge) bool { return used[c.limit] > 0 })
	}
	return sharing
}

// Share returns the slots that each processor gets if it wants the given number. Every processor gets
// its reserved slots, even beyond a quota. Those with automatic concurrency share the rest.
func (l *Ledger) Share(wanted []int32) []int32 {
	from, to := l.reserved(), slices.Clone(wanted)
	for i, o := range l.Processors {
		if from[i] == 0 || !o.GetProcessor().Auto {
			to[i] = from[i]
		}
	}
	return l.Grow(from, to)
}

// Grow raises the slot counts in from toward those in to, as far as the quotas allow. Each slot goes
// to the processor that has the smallest part of a quota for its weight, which is max-min fairness.
func (l *Ledger) Grow(from, to []int32) []int32 {
	slots := slices.Clone(from)
	for i := range slots {
		slots[i] = max(from[i], to[i])
	}
	all := l.usage(slots)
	line := &claims{slots: slots}
	for i, charges := range l.charges {
		if slots[i] > from[i] && slices.ContainsFunc(charges, func(c charge) bool { return all[c.limit] > l.limits[c.limit].amount }) {
			slots[i] = from[i]
			line.waiting = append(line.waiting, l.claimOf(i))
		}
	}
	used := l.usage(slots)
	for heap.Init(line); line.Len() > 0; {
		i := line.waiting[0].processor
		if slots[i] == to[i] || l.exceeded(used, i) >= 0 {
			heap.Pop(line)
			continue
		}
		slots[i]++
		for _, c := range l.charges[i] {
			used[c.limit] += c.cost
		}
		heap.Fix(line, 0)
	}
	return slots
}

// claim is a processor that competes for slots.
type claim struct {
	processor int
	part      float64 // the largest part of a limit that one slot takes, divided by the weight
	last      bool    // the weight is 0, so the processor gets only what is left
}

func (l *Ledger) claimOf(i int) claim {
	weight := int32(defaultWeight)
	if p := l.Processors[i].GetProcessor(); p.Weight != nil {
		weight = *p.Weight
	}
	part := 0.0
	for _, c := range l.charges[i] {
		part = max(part, float64(c.cost)/float64(max(l.limits[c.limit].amount, 1)))
	}
	return claim{i, part / float64(max(weight, 1)), weight == 0}
}

// claims is a heap whose first claim gets the next slot.
type claims struct {
	waiting []claim
	slots   []int32 // by processor
}

func (c *claims) Len() int      { return len(c.waiting) }
func (c *claims) Swap(i, j int) { c.waiting[i], c.waiting[j] = c.waiting[j], c.waiting[i] }
func (c *claims) Push(x any)    { c.waiting = append(c.waiting, x.(claim)) }

func (c *claims) Pop() any {
	last := c.waiting[len(c.waiting)-1]
	c.waiting = c.waiting[:len(c.waiting)-1]
	return last
}

func (c *claims) Less(i, j int) bool {
	a, b := c.waiting[i], c.waiting[j]
	if a.last != b.last {
		return b.last
	}
	if x, y := a.part*float64(c.slots[a.processor]), b.part*float64(c.slots[b.processor]); x != y {
		return x < y
	}
	return a.processor < b.processor
}
