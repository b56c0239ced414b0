package slots

import (
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// This file lets the shards of a processor lend each other their unused parts of its limits.
//
// A shard that is at its limit and has a runnable call wants slots, and notifies the others. That recalls its
// own loans, and asks for theirs. A shard that does not want slots lends and returns all that it does not use.
// A slot leaves the sender's limit before it enters the receiver's, so the limits never add up to more than the
// processor's, unless a borrower is silent.

const (
	// reviewDelay is how long a shard still wants slots after its queue has emptied. It limits the rate of
	// messages under a changing load.
	reviewDelay = 100 * time.Millisecond
	// checkInterval is how long a borrower has to acknowledge a recall. The lender repeats the recall while it
	// waits for its slots, so it notices silence within twice that time.
	checkInterval = 5 * time.Second
)

// LendSlots records another shard's message. Balance responds to it. A shard that cannot lend yet ignores
// the message, and StartLending has the sender repeat it.
func LendSlots(ctx *apply.Context, m *messages.LendSlots) *messages.Reply {
	p := ctx.Processor(m.Processor)
	if len(p.Config.GetLenders()) == 0 || !isOtherPartition(ctx, m.From) {
		return ctx.Unchanged(&messages.Reply{})
	}
	a := p.Loans.Account(messages.GroupID(m.From))
	if isGreeting := !a.Wants && !m.Wants && m.LentSlots+m.LentCalls+m.ReturnedSlots+m.ReturnedCalls == 0; isGreeting {
		a.Asked = false
	}
	a.Wants = m.Wants
	a.Borrowed = a.Borrowed.Plus(processor.Amount{int(m.LentSlots), int(m.LentCalls)})
	a.Lent = a.Lent.Minus(processor.Amount{int(m.ReturnedSlots), int(m.ReturnedCalls)}).Within(a.Lent)
	if a.Lent.IsZero() {
		a.Recall, a.Silent = 0, false
	}
	p.SaveLoans(ctx.Tx)
	ctx.MarkReady(p)
	return &messages.Reply{}
}

// StartLending follows a processor's configuration. before are its previous lenders. If there were none, the shard
// may have ignored requests, so it greets the possible senders with a message that has no news.
func StartLending(ctx *apply.Context, p *processor.Processor, before []uint32) {
	if len(before) > 0 || !slices.Contains(p.Config.Lenders, uint32(ctx.Group)) {
		return
	}
	for _, other := range p.Config.Lenders {
		if isOtherPartition(ctx, other) && outbox.AppliedFrom(ctx.Tx, messages.GroupID(other)) > 0 {
			values.Mail(ctx, messages.GroupID(other), &messages.LendSlots{Processor: p.ID, From: uint32(ctx.Group)})
		}
	}
}

// Balance asks for, returns and lends slots. It follows the dispatch of each command that concerns a processor.
func Balance(ctx *apply.Context, p *processor.Processor) {
	l, lenders := &p.Loans, p.Config.GetLenders()
	if len(lenders) < 2 || !slices.Contains(lenders, uint32(ctx.Group)) || l.IsEmpty() && !calls.HasRunnable(ctx, p) {
		return
	}
	b := balance{ctx: ctx, p: p}
	b.findNeed()
	if l.Wanting {
		for _, other := range lenders {
			if isOtherPartition(ctx, other) {
				l.Account(messages.GroupID(other))
			}
		}
	}
	b.exchange()
	b.setTimers()
	if b.changed {
		p.SaveLoans(ctx.Tx)
	}
}

func isOtherPartition(ctx *apply.Context, id uint32) bool {
	return id != 0 && id <= messages.MaxPartitions && messages.GroupID(id) != ctx.Group
}

// balance is one run of Balance.
type balance struct {
	ctx     *apply.Context
	p       *processor.Processor
	changed bool // the loans must be saved
}

// hasDemand reports whether a shard could use more slots, or has lent more than its share since that fell.
func hasDemand(ctx *apply.Context, p *processor.Processor) bool {
	lent, _, _ := p.Loans.Totals()
	return calls.HasRunnable(ctx, p) && !ctx.Partition.DiskHold || lent.Within(p.Share()) != lent
}

// findNeed starts to want slots if the shard has a demand that its limits do not allow.
func (b *balance) findNeed() {
	if b.p.Loans.Wanting || !hasDemand(b.ctx, b.p) {
		return
	}
	lent, borrowed, recalled := b.p.Loans.Totals()
	share := b.p.Share()
	free := share.Plus(borrowed).Minus(recalled).Minus(lent).Minus(b.p.Credits.Used())
	for i := range share {
		if share[i] > 0 && free[i] <= 0 || lent[i] > share[i] {
			b.p.Loans.Wanting, b.changed = true, true
		}
	}
}

// exchange gives away the unused slots that others have a claim to, and tells them whether this shard wants slots.
func (b *balance) exchange() {
	l, share := &b.p.Loans, b.p.Share()
	lent, borrowed, _ := l.Totals()
	unused := share.Plus(borrowed).Minus(lent).Minus(b.p.Credits.Used())
	for i := range share {
		if share[i] == 0 { // the limit is gone
			unused[i] = borrowed[i]
		}
	}
	var returns [messages.MaxPartitions + 1]processor.Amount
	for _, recalled := range [...]bool{true, false} {
		for _, a := range l.Accounts {
			if a.Wants == recalled && (recalled || !l.Wanting) {
				returns[a.Shard] = unused.Within(a.Borrowed)
				unused = unused.Minus(returns[a.Shard])
			}
		}
	}
	spare, borrowers := unused.Within(share.Minus(lent)), 0
	canBorrow := func(a *processor.Account) bool { return a.Wants && !a.Silent && !l.Wanting }
	for i := range l.Accounts {
		if canBorrow(&l.Accounts[i]) {
			borrowers++
		}
	}
	for i := range l.Accounts {
		a, loan := &l.Accounts[i], processor.Amount{}
		if canBorrow(a) {
			loan = processor.Amount{(spare[0] + borrowers - 1) / borrowers, (spare[1] + borrowers - 1) / borrowers}
			spare, borrowers = spare.Minus(loan), borrowers-1
		}
		if a.Asked != l.Wanting || !loan.IsZero() || !returns[a.Shard].IsZero() {
			mailLoan(b.ctx, b.p, a, loan, returns[a.Shard])
			b.changed = true
		}
	}
}

func mailLoan(ctx *apply.Context, p *processor.Processor, a *processor.Account, lent, returned processor.Amount) {
	a.Asked, a.Lent, a.Borrowed = p.Loans.Wanting, a.Lent.Plus(lent), a.Borrowed.Minus(returned)
	values.Mail(ctx, a.Shard, &messages.LendSlots{Processor: p.ID, From: uint32(ctx.Group), Wants: a.Asked,
		LentSlots: uint32(lent[processor.OfSlots]), LentCalls: uint32(lent[processor.OfCalls]),
		ReturnedSlots: uint32(returned[processor.OfSlots]), ReturnedCalls: uint32(returned[processor.OfCalls])})
}

// setTimers sets no timer while a shard wants slots and has lent none, because that can last for days.
func (b *balance) setTimers() {
	l := &b.p.Loans
	set := func(at *int64, delay time.Duration) {
		*at, b.changed = b.ctx.Now+delay.Microseconds(), true
		b.ctx.SetTimer(timer.Timer{At: *at, Kind: timer.Loans, Target: b.p.ID})
	}
	if l.Wanting && l.ReviewAt == 0 && !hasDemand(b.ctx, b.p) {
		set(&l.ReviewAt, reviewDelay)
	}
	if l.CheckAt != 0 {
		return
	}
	for i := range l.Accounts {
		if a := &l.Accounts[i]; !a.Lent.IsZero() && (l.Wanting || a.Silent) {
			if !a.Silent {
				a.Recall = outbox.Last(b.ctx.Tx, a.Shard)
			}
			set(&l.CheckAt, checkInterval)
		}
	}
}

// ReviewLoans handles a timer of a processor's loans. Balance follows it.
func ReviewLoans(ctx *apply.Context, p *processor.Processor) {
	l := &p.Loans
	if l.IsEmpty() { // the processor was removed
		return
	}
	if l.ReviewAt != 0 && l.ReviewAt <= ctx.Now {
		l.ReviewAt, l.Wanting = 0, hasDemand(ctx, p)
	}
	if l.CheckAt != 0 && l.CheckAt <= ctx.Now {
		l.CheckAt = 0
		for i := range l.Accounts {
			a := &l.Accounts[i]
			if a.Silent = !outbox.Acknowledged(ctx.Tx, a.Shard, a.Recall); a.Silent {
				continue
			}
			if a.Recall = 0; l.Wanting && !a.Lent.IsZero() {
				mailLoan(ctx, p, a, processor.Amount{}, processor.Amount{})
			}
		}
	}
	p.SaveLoans(ctx.Tx)
	ctx.MarkReady(p)
}

// DropLoans forgets the loans of a processor that is removed. Its other shards do the same.
func DropLoans(ctx *apply.Context, p *processor.Processor) {
	if !p.Loans.IsEmpty() {
		p.Loans = processor.Loans{}
		p.SaveLoans(ctx.Tx)
	}
}

// WriteOffLoans closes the accounts with a shard that a recovery has emptied.
func WriteOffLoans(ctx *apply.Context, emptied messages.GroupID) {
	for _, stored := range processor.All(ctx.Tx) {
		if !stored.Loans.IsEmpty() {
			p := ctx.Processor(stored.ID)
			*p.Loans.Account(emptied) = processor.Account{Shard: emptied}
			p.SaveLoans(ctx.Tx)
			ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.Dispatch, Target: p.ID})
		}
	}
}
