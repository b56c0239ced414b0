package allowlist

import (
	"crypto/hmac"
	"crypto/sha256"
	"slices"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/messages"
)

// A call does not refer to a new value until its outcome is committed. When a node has uploaded a
// value, or the call's account may read it, a server therefore issues a receipt. The receipt is an
// HMAC of the node, the call and the reference. Any server can verify it, and none has to store it.

type receipt = [cluster.ReceiptSize]byte

// receiptSet holds the receipts that a node has presented.
type receiptSet map[receipt]bool

func readReceipts(packed []byte) receiptSet {
	set := receiptSet{}
	for ; len(packed) >= cluster.ReceiptSize; packed = packed[cluster.ReceiptSize:] {
		set[receipt(packed)] = true
	}
	return set
}

func sign(key []byte, node messages.NodeID, call messages.CallID, r messages.Reference) receipt {
	kind := []byte{0}
	if r.Blob {
		kind[0] = 1
	}
	mac := hmac.New(sha256.New, key)
	mac.Write(slices.Concat(call[:], kind, r.Value(), []byte(node)))
	return receipt(mac.Sum(nil))
}

// issueReceipts returns the receipts for refs, in the same order.
func (l *List) issueReceipts(node messages.NodeID, call messages.CallID, refs []messages.Reference) (packed []byte) {
	key := l.config.Server.ReceiptKeys()[0]
	for _, r := range refs {
		one := sign(key, node, call, r)
		packed = append(packed, one[:]...)
	}
	return packed
}

// withoutReceipt returns those of refs for which a node has presented no valid receipt.
func (l *List) withoutReceipt(node messages.NodeID, call messages.CallID, refs []messages.Reference, presented receiptSet) []messages.Reference {
	if len(presented) == 0 {
		return refs
	}
	keys := l.config.Server.ReceiptKeys()
	return slices.DeleteFunc(slices.Clone(refs), func(r messages.Reference) bool {
		return slices.ContainsFunc(keys, func(key []byte) bool { return presented[sign(key, node, call, r)] })
	})
}
