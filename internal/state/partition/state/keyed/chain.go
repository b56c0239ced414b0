package keyed

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// Chain describes the holders of an actor that runs ahead. Each of them starts from the uncommitted
// state of the one before it. Any other key has the zero value.
type Chain struct {
	Stage ChainStage
	Void  uint64 // the number of the last holders that must run again; the chain is then closed
}

// ChainStage determines whether a chain can grow.
type ChainStage uint8

// The stages of a chain.
const (
	ChainClosed ChainStage = iota // the next call waits for all holders
	ChainOpen                     // the next call may follow the last holder
	ChainFull                     // the chain opens again when a holder ends
)

// Holders must list every call of a chain.
const _ = uint(messages.MaxBusyLimit - messages.MaxRunAhead)

func (k *Key) canExtendChain() bool {
	return k.Chain.Stage == ChainOpen && k.Permits < messages.MaxRunAhead
}

// BreakChain voids the holders after one that must run again.
func (k *Key) BreakChain(seq uint64) {
	later := len(k.Holders) - 1 - slices.Index(k.Holders, seq)
	k.Chain = Chain{Void: max(k.Chain.Void, uint64(later))}
}

// IsOldest reports whether all of the calls that started before a holder have ended.
func (k *Key) IsOldest(seq uint64) bool { return k.Holders[0] == seq && k.Chain.Void < k.Permits }

// shortenChain is called before the holder at a position is removed.
func (k *Key) shortenChain(position int) {
	switch {
	case len(k.Holders) == 1:
		k.Chain = Chain{}
	case uint64(len(k.Holders)-position) <= k.Chain.Void:
		k.Chain.Void--
	case k.Chain.Stage == ChainFull:
		k.Chain.Stage = ChainOpen
	}
}
