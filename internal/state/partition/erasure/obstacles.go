package erasure

import (
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/wait"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/messages"
)

// inspector decides whether calls can be erased.
type inspector struct {
	view   kv.View
	leased map[uint64]bool // by position; loaded on first use
}

// obstacle returns why a call cannot be erased now, or "" if it can.
func (in *inspector) obstacle(rec *call.Record) string {
	switch {
	case !ended(rec):
		if rec.Resumes() || rec.Socket == messages.WorkflowSocket || rec.Answered() {
			return "running" // as lists show it
		}
		return strings.ToLower(rec.State.String())
	case rec.Group != 0, rec.BatchSeq != 0, wait.HasSteps(in.view, rec.Seq),
		rec.State != messages.CallState_FINISHED && in.isLeased(rec.Seq),
		rec.Socket == messages.WorkflowSocket && (workflow.Waits(in.view, rec.Seq) || workflow.TreeInUse(in.view, rec.Seq)):
		return "still stopping"
	}
	return ""
}

func (in *inspector) isLeased(seq uint64) bool {
	if in.leased == nil {
		in.leased = map[uint64]bool{}
		for _, s := range slot.All(in.view, "") {
			for _, lease := range s.Leases {
				in.leased[lease.Seq] = true
			}
		}
	}
	return in.leased[seq]
}

func ended(rec *call.Record) bool { return stateindex.Of(rec.State) != stateindex.Open }

// cancellable reports whether a call is a reminder that ends as soon as its actor is erased.
func cancellable(rec *call.Record) bool {
	return rec.Reminder && rec.State == messages.CallState_QUEUED && !rec.Resumes() && !rec.Answered()
}
