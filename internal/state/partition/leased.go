package partition

import (
	"bytes"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// Lease reports whether a node holds a lease for a call, or for one of its steps. If so, it also reports
// whether the call refers to all blobs and large values of the query. A step refers to everything that
// its parent does.
func Lease(view kv.View, q *messages.LeaseQuery) *messages.LeaseStatus {
	place, ok := call.Find(view, messages.CallIDFrom(q.Call))
	if !ok {
		return &messages.LeaseStatus{}
	}
	rec := call.At(view, place)
	if !isLeasedTo(view, rec, messages.NodeID(q.Node)) {
		return &messages.LeaseStatus{}
	}
	owners := []*call.Record{rec}
	if parent, ok := call.Find(view, messages.CallIDFrom(rec.Parent)); ok && rec.Kind.IsStep() {
		owners = append(owners, call.At(view, parent))
	}
	var sources []func() []messages.Reference
	for _, owner := range owners {
		sources = append(sources, inputsOf(view, owner)...)
	}
	wanted := map[messages.Reference]bool{}
	for _, r := range messages.UnpackBlobs(q.Blobs) {
		appended := func(owner *call.Record) bool { // as an item or a checkpoint
			return slices.Contains(values.Held(view, value.ItemsOwner(owner.Seq), r.Hash[:]), r)
		}
		if !slices.ContainsFunc(owners, appended) {
			wanted[r] = true
		}
	}
	for _, hash := range q.Values {
		var r messages.Reference
		copy(r.Hash[:], hash)
		wanted[r] = true
	}
	for _, source := range sources {
		if len(wanted) == 0 {
			break
		}
		refs := source()
		for _, r := range append(refs, values.BlobsOf(view, refs)...) {
			if !r.Blob {
				r.Size = 0 // the query has only the hashes of large values
			}
			delete(wanted, r)
		}
	}
	return &messages.LeaseStatus{Held: true, Refers: len(wanted) == 0}
}

// isLeasedTo reports whether one of a node's slots holds a call, or one of its steps.
func isLeasedTo(view kv.View, rec *call.Record, node messages.NodeID) bool {
	if session, err := messages.ParseSession(rec.Session); err == nil && session.Node == node {
		return true
	}
	holds := func(l slot.Lease) bool {
		if l.Seq == rec.Seq { // a cancelled call has no session, but its slot can still store artifacts
			return true
		}
		if !rec.Kind.Durable() {
			return false
		}
		step, ok := call.Get(view, l.Seq)
		return ok && step.Kind.IsStep() && bytes.Equal(step.Parent, rec.Id)
	}
	return slices.ContainsFunc(slot.OfNode(view, node), func(s *slot.Slot) bool { return slices.ContainsFunc(s.Leases, holds) })
}

// inputsOf returns functions that read the references in a running call's inputs. The cheapest comes
// first.
func inputsOf(view kv.View, rec *call.Record) []func() []messages.Reference {
	all := []func() []messages.Reference{
		func() []messages.Reference { return call.Arguments(view, rec).References() },
		func() []messages.Reference { return messages.BlobsIn(calls.ActorState(view, rec)) },
	}
	if rec.Kind.Durable() {
		all = append(all, func() []messages.Reference {
			return append(journal.ReferencesOf(view, rec.Seq), inbox.Of(rec.Call).References(view)...)
		})
	}
	return all
}
