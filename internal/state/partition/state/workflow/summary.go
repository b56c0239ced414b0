package workflow

import (
	"slices"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/messages"
)

const (
	// maxSummaryCalls limits the IDs in a summary, which must fit one message between nodes.
	maxSummaryCalls = 50_000
	// maxRecentMembers is how many of a map's latest members are checked for open calls.
	maxRecentMembers = 2 * window
)

// Summary returns the counters of a workflow's maps, the choices of its switches, and the IDs of the
// calls worth showing: the steps outside maps, the first failed and the latest open members of each
// map, and the members on path. It returns nil if the workflow has no tallies, or too many steps.
func Summary(view kv.View, place uint64, id messages.CallID, path string) *messages.WorkflowSummary {
	e := reader(view, place)
	if !e.state.Tallies {
		return nil
	}
	s := &messages.WorkflowSummary{Maps: map[string]*messages.MapCounts{}, Branches: map[string]uint32{}}
	e.summarize(s, id, path)
	if e.state.OnError != 0 {
		s.Calls = append(s.Calls, messages.StepID(id, 0, 0, id.Partition()).Bytes())
	}
	if len(s.Calls) > maxSummaryCalls {
		return nil
	}
	return s
}

func (e *Engine) summarize(s *messages.WorkflowSummary, id messages.CallID, path string) {
	for n, end := e.state.Root, e.part(e.state.Root).End; n < end; n++ {
		switch p := e.part(n); p.Kind {
		case messages.PartKind_PART_STEP:
			s.Calls = append(s.Calls, e.callID(id, Step{Part: n}).Bytes())
		case messages.PartKind_PART_SWITCH:
			if index, ok := e.notedBranch(n); ok {
				s.Branches[e.path(Step{Part: n})] = index
			}
		case messages.PartKind_PART_MAP:
			e.summarizeMap(s, id, n, path)
			n = p.End - 1
		}
	}
}

func (e *Engine) summarizeMap(s *messages.WorkflowSummary, id messages.CallID, n uint32, path string) {
	l, open := e.counters(n)
	if l == nil {
		return
	}
	o, own := l.Outcomes, e.path(Step{Part: n})
	counts := &messages.MapCounts{Finished: l.Ended - l.Failed - o.GetTaken(), Taken: o.GetTaken(),
		Failed: o.GetFailed(), Cancelled: o.GetCancelled(), Expired: o.GetExpired()}
	s.Maps[own] = counts
	shown, plain := o.GetFailures(), e.part(n+1).Kind == messages.PartKind_PART_STEP
	switch rest := l.Next - counts.Finished - counts.Taken - counts.Failed - counts.Cancelled - counts.Expired; {
	case !open:
		counts.Cancelled += rest // closing a list stops its open members
	case plain:
		counts.OpenCalls, shown = rest, append(shown, e.openMembers(n, rest)...)
	default:
		counts.OpenWorkflows = rest
	}
	for _, i := range shown {
		s.Calls = append(s.Calls, e.callID(id, Step{n + 1, i}).Bytes())
	}
	i, ok := memberOn(path, own)
	if !ok {
		return
	}
	member := e.callID(id, Step{n + 1, i})
	s.Calls = append(s.Calls, member.Bytes())
	if place, ok := call.Find(e.tx, member); ok && !plain {
		reader(e.tx, place.Seq).summarize(s, member, path)
	}
}

// openMembers returns up to limit open members among the latest of a map, in ascending order.
func (e *Engine) openMembers(n, limit uint32) (open []uint32) {
	read := 0
	for k, value := range e.tx.ScanBack(memberKey(e.place, n, 0), memberKey(e.place, n+1, 0)) {
		if read++; read > maxRecentMembers || uint32(len(open)) == limit {
			break
		}
		if readCell(value).kind == runs {
			open = append(open, memberIn(k))
		}
	}
	slices.Reverse(open)
	return open
}

// memberOn returns the member of the map at mapPath that path leads to or into.
func memberOn(path, mapPath string) (member uint32, ok bool) {
	if mapPath != "" {
		if path, ok = strings.CutPrefix(path, mapPath+"."); !ok {
			return 0, false
		}
	}
	label, _, _ := strings.Cut(path, ".")
	i, err := strconv.ParseUint(label, 10, 32)
	return uint32(i), err == nil
}

// callID returns the ID of a step's call. A member that is a workflow is in its parent's partition.
func (e *Engine) callID(workflow messages.CallID, s Step) messages.CallID {
	partition := workflow.Partition()
	if p := e.part(s.Part); p.Kind == messages.PartKind_PART_STEP {
		partition = messages.GroupID(p.Partition)
	}
	return messages.StepID(workflow, s.Part, s.Member, partition)
}
