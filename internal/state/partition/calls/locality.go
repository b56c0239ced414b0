package calls

import (
	"cmp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// Limits on the records that one lease reads to find a slot near its blobs.
const (
	maxLocalBlobs = 16
	maxLocalSlots = 256
)

// localSlot returns the index plus 1 of the idle slot whose node has the most bytes of the blobs in
// the arguments. It returns 0 if no idle slot's node has any.
func localSlot(view kv.View, p *processor.Processor, args *messages.Arguments, alone bool) (affinity uint32) {
	idle := p.Credits.Idle(maxLocalSlots, alone)
	if len(idle) < 2 {
		return 0
	}
	scores, highest := nodeScores(view, args)
	var best uint64
	for i := 0; i < len(idle) && best < highest; i++ {
		name, _ := slot.Named(view, p.ID, idle[i])
		if node, _, _ := strings.Cut(name.Session, "/"); scores[node] > best {
			best, affinity = scores[node], uint32(idle[i])+1
		}
	}
	return affinity
}

// nodeScores returns how many bytes of the largest blobs each node has, and the highest score. A
// producer wins a tie, because a holder may still be copying the blob.
func nodeScores(view kv.View, args *messages.Arguments) (scores map[string]uint64, highest uint64) {
	blobs := values.BlobsOf(view, args.References())
	slices.SortStableFunc(blobs, func(a, b messages.Reference) int { return cmp.Compare(b.Size, a.Size) })
	scores = map[string]uint64{}
	add := func(node string, score uint64) {
		scores[node] += score
		highest = max(highest, scores[node])
	}
	for _, r := range blobs[:min(len(blobs), maxLocalBlobs)] {
		b := value.LoadBlob(view, r.Hash)
		if b.GetProducer() != "" {
			add(b.Producer, r.Size+1)
		}
		for _, holder := range b.GetSealed().GetHolders() {
			if holder != b.Producer {
				add(holder, r.Size)
			}
		}
	}
	return scores, highest
}
