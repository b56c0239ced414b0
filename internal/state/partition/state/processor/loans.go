package processor

import (
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// This file has the record of what a shard has lent and borrowed. Package slots has the rules.
//
//	Pl/ id   Loans; absent while they are empty
const loans = "Pl/"

// The indexes of an Amount.
const (
	OfSlots = iota // ConfigureProcessor.Concurrency
	OfCalls        // ConfigureProcessor.CallLimit
)

// Amount is a part of each of a processor's two limits.
type Amount [2]int

// IsZero reports whether both parts are 0.
func (a Amount) IsZero() bool { return a == Amount{} }

// Plus returns the sum of two amounts.
func (a Amount) Plus(b Amount) Amount { return Amount{a[0] + b[0], a[1] + b[1]} }

// Minus returns the difference of two amounts, whose parts can be negative.
func (a Amount) Minus(b Amount) Amount { return Amount{a[0] - b[0], a[1] - b[1]} }

// Within returns the amount with each part between 0 and that of a limit. A negative limit counts as 0.
func (a Amount) Within(limit Amount) Amount {
	return Amount{max(min(a[0], limit[0]), 0), max(min(a[1], limit[1]), 0)}
}

// Account is the state of the loans between this shard and another.
type Account struct {
	Shard          messages.GroupID
	Lent, Borrowed Amount // Lent includes what is on its way in either direction
	Wants          bool   // the other shard wants slots
	Asked          bool   // it was last notified that this shard wants slots
	Recall         uint64 // the message that it must acknowledge by the next check, or 0
	Silent         bool   // it has failed to, so this shard also uses what it has lent
}

// Loans are a shard's dealings with the other shards of its processor.
type Loans struct {
	Wanting  bool      // this shard wants slots, so it lends none and returns only those that are recalled
	ReviewAt int64     // when it checks whether it still wants them, or 0
	CheckAt  int64     // when it checks its borrowers for silence, or 0
	Accounts []Account // sorted by shard
}

// IsEmpty reports whether there is nothing to store.
func (l *Loans) IsEmpty() bool {
	return !l.Wanting && l.ReviewAt == 0 && l.CheckAt == 0 && len(l.Accounts) == 0
}

// Account returns the account of a shard, and opens it if necessary. The next call can invalidate the pointer.
func (l *Loans) Account(shard messages.GroupID) *Account {
	i, found := slices.BinarySearchFunc(l.Accounts, shard, func(a Account, shard messages.GroupID) int { return int(a.Shard) - int(shard) })
	if !found {
		l.Accounts = slices.Insert(l.Accounts, i, Account{Shard: shard})
	}
	return &l.Accounts[i]
}

// Totals returns what the shard has lent to those that are not silent, what it has borrowed, and how much of
// that is recalled.
func (l *Loans) Totals() (lent, borrowed, recalled Amount) {
	for _, a := range l.Accounts {
		if !a.Silent {
			lent = lent.Plus(a.Lent)
		}
		if a.Wants {
			recalled = recalled.Plus(a.Borrowed)
		}
		borrowed = borrowed.Plus(a.Borrowed)
	}
	return lent, borrowed, recalled
}

// Share returns the shard's own part of the limits. A part is 0 if there is no such limit.
func (p *Processor) Share() Amount {
	return Amount{int(max(p.Config.GetConcurrency(), 0)), int(max(p.Config.GetCallLimit(), 0))}
}

// Used returns how much of each limit the slots' calls use.
func (c *Credits) Used() Amount {
	holding, wide := 0, 0
	for i := range c.load {
		if c.IsWide(uint16(i)) {
			wide += int(c.kinds[i].running) - c.Waiting(uint16(i))
		} else if c.counts(i) {
			holding++
		}
	}
	if c.callLimit == 0 { // concurrency limits the calls too
		return Amount{holding + wide, 0}
	}
	return Amount{holding, holding + wide}
}

// ApplyLoans makes the credits follow a change of the loans.
func (p *Processor) ApplyLoans() {
	lent, borrowed, recalled := p.Loans.Totals()
	if plant.On(plant.LenderKeepsSlot) {
		lent = Amount{}
	}
	p.Credits.loaned, p.Credits.owes = borrowed.Minus(recalled).Minus(lent), !recalled.IsZero()
}

// SaveLoans closes the settled accounts, writes the loans and applies them.
func (p *Processor) SaveLoans(tx kv.Tx) {
	l := &p.Loans
	l.Accounts = slices.DeleteFunc(l.Accounts, func(a Account) bool { return a == Account{Shard: a.Shard} })
	p.ApplyLoans()
	if l.IsEmpty() {
		tx.Delete([]byte(loans + p.ID))
		return
	}
	b := binary.AppendUvarint(binary.AppendUvarint(codec.Flag(nil, l.Wanting), uint64(l.ReviewAt)), uint64(l.CheckAt))
	for _, a := range l.Accounts {
		for _, n := range [...]int{int(a.Shard), a.Lent[OfSlots], a.Lent[OfCalls], a.Borrowed[OfSlots], a.Borrowed[OfCalls]} {
			b = binary.AppendUvarint(b, uint64(n))
		}
		b = codec.Flag(codec.Flag(codec.Flag(binary.AppendUvarint(b, a.Recall), a.Wants), a.Asked), a.Silent)
	}
	tx.Set([]byte(loans+p.ID), b)
}

func (p *Processor) loadLoans(view kv.View) {
	value, ok := view.Get([]byte(loans + p.ID))
	if !ok {
		return
	}
	r := codec.Reader{What: "loans of a processor", Rest: value}
	amount := func() Amount { return Amount{int(r.Uint()), int(r.Uint())} }
	p.Loans = Loans{Wanting: r.Flag(), ReviewAt: int64(r.Uint()), CheckAt: int64(r.Uint())}
	for r.More() {
		p.Loans.Accounts = append(p.Loans.Accounts, Account{Shard: messages.GroupID(r.Uint()), Lent: amount(), Borrowed: amount(),
			Recall: r.Uint(), Wants: r.Flag(), Asked: r.Flag(), Silent: r.Flag()})
	}
	p.ApplyLoans()
}
