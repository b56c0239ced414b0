package partition

import (
	"cmp"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/item"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/messages"
)

const opRecording = "read the recording of"

// Recording responds to a RecordingQuery. The recording has the processor's ID instead of its name.
// Large values are references, and blobs have their stored form. The state that a failed method saw
// is in the call.
func Recording(view kv.View, q *messages.RecordingQuery, now int64, to *messages.QueryResponse) error {
	if q.GetProcessor() != "" {
		to.ServingSince = processor.ServingSince(view, q.Processor)
		return nil
	}
	id := messages.CallIDFrom(q.GetId())
	c, ok := GetCall(view, id, true, now)
	if !ok {
		return retention.Missing(view, opRecording, id)
	}
	place, isCall := call.Find(view, id)
	k, _ := socket.Load(view, c.Socket, nil)
	if !isCall || k == nil || k.Config.GetFunction() == "" {
		return messages.Errorf(messages.Invalid, opRecording, "call "+id.String(), "the call does not run a function")
	}
	rec, r := call.At(view, place), &messages.Recording{Processor: k.Config.Processor, Function: k.Config.Function}
	ordinary, inherited := tags.Visible(k, rec.Call)
	r.Tags, r.RunTags = ordinary, inherited.GetPairs()
	commit := cmp.Or(rec.Step.GetCommit(), rec.Commit)
	if rec.Appended {
		r.Checkpoint = string(messages.ExportBlobs(item.Checkpoint(view, rec.Seq), id))
	}
	if rec.Kind.Method() && len(rec.SeenState) == 0 {
		key := keyed.Of(rec.Call)
		r.State = string(messages.ExportBlobs(actor.Load(view, key).JSON, actor.StateID(id.Partition(), key)))
		r.LaterState = stateindex.Of(rec.State) != stateindex.Open
	}
	if string(c.SeenState) == actordata.NoState {
		c.SeenState = nil
	}
	if h, ok := journal.Load(view, rec.Seq); ok {
		if h.Dropping {
			return messages.Errorf(messages.Gone, opRecording, "call "+id.String(), "the call's journal (recorded history) is no longer stored")
		}
		addJournal(view, h, q.FromTurn, r)
		c.Arguments, commit = cmp.Or(h.Arguments(view), c.Arguments), cmp.Or(h.Pin, commit)
		r.Pinned = h.Pin != ""
	} else if rec.Kind.Durable() {
		r.Seed, r.Version, r.Runtime = messages.Seed(id, 0), durable.LatestVersion, durable.Runtime(apply.LoadPartition(view).Level, new(journal.Head))
	}
	r.Pinned = r.Pinned || rec.Step.GetCommit() != "" || rec.Step.GetPinned() != 0
	r.Code = recordedCode(view, r, rec, commit)
	to.Recording, to.Call = r, c
	return nil
}

// recordedCode returns the code of a call. It has only the commit if that code is not stored, and is
// nil if the call would run the code that serves.
func recordedCode(view kv.View, r *messages.Recording, rec *call.Record, commit string) *messages.Code {
	if commit == "" {
		code, _ := processor.CodeAt(view, r.Processor, rec.Step.GetPinned())
		return code
	}
	if current := processor.Load(view, r.Processor, nil).Config.GetCode(); current.GetCommit() == commit {
		return current
	}
	if code := journal.Code(view, r.Processor, commit); code != nil {
		return code
	}
	return cmp.Or(processor.FormerCode(view, r.Processor, commit), &messages.Code{Commit: commit})
}

// addJournal adds a page of turns. Unlike in Journal, its size includes large values.
func addJournal(view kv.View, h *journal.Head, from int32, r *messages.Recording) {
	r.Seed, r.Salt = h.Seed[:], []byte(h.Salt)
	r.Round, r.Version, r.Runtime = h.Number, h.Version, durable.Runtime(apply.LoadPartition(view).Level, h)
	if h.Turns == 0 && h.Next.Time == 0 {
		r.Version = durable.LatestVersion
	}
	if from < 0 {
		return
	}
	size := uint64(0)
	for n := max(uint32(from), 1); n <= h.Turns; n++ {
		if len(r.Turns) >= maxPageTurns || size >= maxPageBytes {
			r.NextTurn = n
			return
		}
		t, stored := h.Turn(view, n)
		r.Turns, size = append(r.Turns, t), size+uint64(stored)
		for _, in := range t.Inputs {
			if large, ok := messages.ReadReference(in.Value); ok {
				size += large.Size
			}
		}
	}
	r.OpenTurn = durable.OpenTurn(view, h)
}
