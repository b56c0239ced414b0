package partition

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// CallBlobs returns the blobs that a call, a message at a gate, an upload or an actor's state names.
// If hash is not empty, it omits the other blobs of a state, of items and of a checkpoint.
func CallBlobs(view kv.View, id messages.CallID, hash []byte, now int64) (*messages.CallBlobs, error) {
	if held := values.Held(view, value.StateOwner(id), hash); len(held) > 0 {
		if processor := actor.ProcessorOf(view, id); processor != "" {
			return &messages.CallBlobs{Blobs: messages.PackBlobs(held), Processor: processor}, nil
		}
	}
	if u := value.LoadUpload(view, id.Bytes()); u != nil {
		named := &messages.CallBlobs{Blobs: u.Blobs, Upload: u}
		u.Blobs = nil
		return named, nil
	}
	c, ok := GetCall(view, id, true, now)
	if !ok {
		return nil, retention.Missing(view, "get", id)
	}
	refs := append(c.Arguments.References(), messages.References(c.Result, c.Output, c.Artifacts, c.SeenState)...)
	switch {
	case c.Kind.Durable():
		refs = slices.Concat(refs, journal.ReferencesOf(view, c.Seq), inbox.Of(c).References(view))
	case c.Socket == messages.WorkflowSocket:
		refs = slices.Concat(refs, workflow.NamedBy(view, c.Seq), inbox.Of(c).References(view))
	}
	if l, ok := dead.Find(view, id); ok {
		refs = append(refs, dead.EditedTo(view, l.Letter)...)
	}
	if seq, _, err := locateItems(view, id); err == nil && seq != 0 {
		refs = append(refs, values.Held(view, value.ItemsOwner(seq), hash)...)
	}
	return &messages.CallBlobs{Blobs: messages.PackBlobs(values.BlobsOf(view, refs))}, nil
}
