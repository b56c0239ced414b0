package partition

import (
	"bytes"
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/messages"
)

// maxOmitted limits the calls that are read for one page of a list that skips calls. It is small,
// because the console polls such a list, and a partition may have nothing but child calls.
const maxOmitted = 1000

// omission implements the filters no_steps and roots, which have no index.
type omission struct {
	q *messages.ListCallsRequest

	// The last call that was examined.
	seq      uint64
	received int64
	run      messages.CallID
	skipped  bool
}

// newOmission returns nil if the request skips no calls.
func newOmission(q *messages.ListCallsRequest) *omission {
	if !q.NoSteps && !q.Roots {
		return nil
	}
	return &omission{q: q}
}

// skips reports whether the list omits a call.
func (o *omission) skips(rec *call.Record) bool {
	if o == nil {
		return false
	}
	o.seq, o.received, o.run = rec.Seq, rec.Received, messages.CallIDFrom(rec.Tracking)
	if o.q.Sight != nil { // the reader may see a child but not its parent, unless the child is a closure
		o.skipped = rec.Kind.IsStep()
	} else {
		o.skipped = rec.Step != nil || o.q.Roots && len(rec.Parent) > 0 && !bytes.Equal(rec.Tracking, rec.Id)
	}
	return o.skipped
}

// finish reports how far a page has read. If a list of roots has stopped within a batch of child
// calls, finish moves the cursor past it. It cannot skip the run's other calls, because calls without a
// parent can share a tracking ID.
func (o *omission) finish(view kv.View, page *messages.CallPage) {
	page.Reached = o.received
	if page.Next == nil || !o.skipped || !o.q.Roots || o.q.Sight != nil {
		return
	}
	siblings, ok := seqrange.Find(view, stateindex.Run(o.run), o.seq)
	switch {
	case !ok:
	case o.q.Ascend:
		page.Next = binary.BigEndian.AppendUint64(nil, siblings.Last)
	default: // the first of them is the root if its sender has chosen the tracking ID
		page.Next = binary.BigEndian.AppendUint64(nil, min(o.seq, siblings.First+1))
	}
}
