package audit

import "github.com/elasticcode/flow/messages"

// The guarantees of snoozes, stalls and deadlines.
const (
	PromiseSnoozes   = "a snooze lasts its time and uses no retry"
	PromiseStalling  = "a call that should stall fails only by a command or its deadline"
	PromiseDeadlines = "a deadline ends no call early, and no attempt starts after it"
)

// outages checks the calls that snooze, or whose policy has after_retries or a deadline.
type outages struct {
	*timeline
	snoozed  map[*tracked]int64 // until when
	leased   map[*tracked]int64 // the time of the last start, except for later turns
	resolved map[*tracked]bool
}

func newOutages(t *timeline) *outages {
	return &outages{t, map[*tracked]int64{}, map[*tracked]int64{}, map[*tracked]bool{}}
}

func (o *outages) observe(c *tracked) {
	switch m := o.What.(type) {
	case *messages.Complete:
		if m.Snooze != nil && c.last().After == "" { // an attempt that ran ahead may be void
			o.snoozed[c] = o.Now + max(1000*m.Snooze.After, messages.MinSnooze.Microseconds())
		}
	case *messages.Resolution:
		o.resolved[c] = true
	case *messages.Start:
		if until, ok := o.snoozed[c]; ok && (o.Now < until || m.Tries != c.starts[len(c.starts)-2].Tries) {
			o.report(PromiseSnoozes, "call %s starts %d µs after its snooze ends, with %d tries", c.id, o.Now-until, m.Tries)
		}
		if delete(o.snoozed, c); !m.Kind.Durable() || len(c.starts) == 1 {
			o.leased[c] = o.Now
		}
	}
}

func (o *outages) finish() {
	for _, c := range o.ended {
		end := c.end
		if !end.Policy.NeedsLevelStalls() || len(end.Leader) > 0 {
			continue
		}
		at := max(end.Received, end.NotBefore) + 1000*end.Policy.GetDeadline()
		has, overdue := end.Policy.GetDeadline() > 0, end.State == messages.CallState_EXPIRED || end.Error.GetType() == messages.FailureDeadline
		switch {
		case has && o.leased[c] >= at:
			o.report(PromiseDeadlines, "call %s starts %d µs after its deadline", c.id, o.leased[c]-at)
		case overdue && (!has || end.Finished < at || (end.State == messages.CallState_EXPIRED) != (len(c.starts) == 0)):
			o.report(PromiseDeadlines, "call %s is %s after %d attempts, %d µs after its deadline", c.id, end.State, len(c.starts), end.Finished-at)
		case failed(end.State) && !overdue && !o.resolved[c] && !end.Kind.Durable() && end.Policy.AfterRetries == messages.AfterRetriesStall:
			o.report(PromiseStalling, "call %s has failed with %v", c.id, end.Error)
		}
	}
}
