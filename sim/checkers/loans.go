package checkers

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
)

// recallTimeout is how long a shard must wait before it uses slots that it has recalled, in microseconds.
const recallTimeout = 5_000_000

// sentLoan is a message that an entry has put into the outbox.
type sentLoan struct {
	to messages.GroupID
	*messages.LendSlots
}

// loansSent returns the messages about loans that one state has in its outbox, and an earlier one lacks.
func loansSent(before, after kv.View) (sent []sentLoan, err error) {
	for to := range outbox.Numbers(after) {
		for m := range outbox.PendingAfter(after, to, outbox.Last(before, to)) {
			if m.Command.Type != messages.CommandLendSlots {
				continue
			}
			decoded, err := m.Command.Decode()
			if err != nil {
				return nil, err
			}
			sent = append(sent, sentLoan{to, decoded.(*messages.LendSlots)})
		}
	}
	return sent, nil
}

// loanParts are the amounts of a processor's concurrency and call limit.
type loanParts struct{ slots, calls int }

// loanAccount is what a partition has exchanged with another shard of a processor.
type loanAccount struct {
	lent, borrowed loanParts
	recalledAt     int64 // when it first recalled what it has lent now, or 0
}

// loanBook has a partition's accounts, by processor and shard.
type loanBook map[string]map[messages.GroupID]*loanAccount

func (b loanBook) account(processor string, shard messages.GroupID) *loanAccount {
	if b[processor] == nil {
		b[processor] = map[messages.GroupID]*loanAccount{}
	}
	if b[processor][shard] == nil {
		b[processor][shard] = &loanAccount{}
	}
	return b[processor][shard]
}

func (b loanBook) received(m *messages.LendSlots) {
	a := b.account(m.Processor, messages.GroupID(m.From))
	a.borrowed.slots, a.borrowed.calls = a.borrowed.slots+int(m.LentSlots), a.borrowed.calls+int(m.LentCalls)
	a.lent.slots, a.lent.calls = a.lent.slots-int(m.ReturnedSlots), a.lent.calls-int(m.ReturnedCalls)
}

// sent follows a message after the whole entry that has sent it, so a later command of that entry is not checked
// against it.
func (b loanBook) sent(m sentLoan, now int64) {
	a := b.account(m.Processor, m.to)
	if a.lent == (loanParts{}) && m.LentSlots+m.LentCalls > 0 {
		a.recalledAt = 0
	}
	a.lent.slots, a.lent.calls = a.lent.slots+int(m.LentSlots), a.lent.calls+int(m.LentCalls)
	a.borrowed.slots, a.borrowed.calls = a.borrowed.slots-int(m.ReturnedSlots), a.borrowed.calls-int(m.ReturnedCalls)
	if m.Wants && a.recalledAt == 0 {
		a.recalledAt = now
	}
}

const promiseLoans = "a shard gives away only slots that it has and does not use"

// checkLoan follows all messages of an entry. Together with the check of each start, it shows that the shards never
// exceed their processor's limit, unless one is silent. An entry may also have lowered the limit after the loan.
func (l *ledger) checkLoan(m sentLoan) {
	if a := l.loans.account(m.Processor, m.to); a.borrowed.slots < 0 || a.borrowed.calls < 0 {
		l.wrong(promiseLoans, "processor %s returns more to partition %d than it has borrowed", m.Processor, m.to)
	}
	most := l.most[m.Processor]
	if m.LentSlots+m.ReturnedSlots == 0 || most == 0 || l.configuredAt[m.Processor] == l.now {
		return
	}
	if left := most + l.loans.balance(m.Processor, l.now).slots; l.holders(m.Processor) > left {
		l.wrong(promiseLoans, "processor %s gives slots to partition %d and keeps %d, but %d hold calls", m.Processor, m.to, left, l.holders(m.Processor))
	}
}

// balance returns what the loans add to a processor's limits. A lender may use what it has recalled long ago,
// because the log does not show whether the borrower is silent.
func (b loanBook) balance(processor string, now int64) (sum loanParts) {
	for _, a := range b[processor] {
		sum.slots, sum.calls = sum.slots+a.borrowed.slots, sum.calls+a.borrowed.calls
		if a.recalledAt == 0 || now-a.recalledAt < recallTimeout {
			sum.slots, sum.calls = sum.slots-a.lent.slots, sum.calls-a.lent.calls
		}
	}
	return sum
}
