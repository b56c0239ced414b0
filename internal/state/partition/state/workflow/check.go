package workflow

import (
	"fmt"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Check returns a workflow's invariant violations and the steps that it considers running. It is
// for tests, simulation and recovery.
func Check(view kv.View, place uint64) (steps []Step, errs []error) {
	wrong := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("workflow %d: "+format, append([]any{place}, args...)...))
	}
	e := reader(view, place)
	waiting := 0
	begun := func(s Step, over bool) {
		kind, alone := e.part(s.Part).Kind, s.Part == e.state.Root || e.part(e.part(s.Part).Parent).Kind != messages.PartKind_PART_MAP
		_, isHeld := view.Get(heldKey(place, s))
		_, isAwaited := view.Get(awaitedKey(e.state.Tree, place, s.Part))
		switch {
		case isHeld:
		case alone && kind == messages.PartKind_PART_SLEEP:
			if !over && e.alarm(s.Part) == nil {
				wrong("part %d sleeps without a timer", s.Part)
			}
		case alone && kind == messages.PartKind_PART_EVENT:
			if !over && !isAwaited {
				wrong("part %d waits for an event that is not indexed", s.Part)
			}
		default:
			steps = append(steps, s)
			return
		}
		waiting++
	}
	if e.state.Step != 0 {
		begun(Step{Part: e.state.Step - 1}, false)
	}
	open := map[uint32]*messages.OpenList{}
	for k, value := range all(view, lists, place) {
		l := new(messages.OpenList)
		decode(value, l)
		open[numberIn(k, lists)] = l
	}
	under, ended := map[uint32]uint32{}, map[uint32]uint32{}
	for k, value := range all(view, members, place) {
		n, i, c := numberIn(k, members), memberIn(k), readCell(value)
		switch c.kind {
		case runs:
			begun(e.step(n, i, c), open[n] == nil)
			under[n]++
		case holds:
			under[n]++
		default:
			ended[n]++
		}
		if open[n] == nil && !Waits(view, place) {
			wrong("member %d of list %d is still stored after the list ended", i, n)
		}
	}
	for _, n := range slices.Sorted(maps.Keys(open)) {
		l := open[n]
		if under[n] != l.UnderWay || ended[n] != l.Ended || l.Next != l.UnderWay+l.Ended {
			wrong("list %d counts %d started, %d running and %d ended members, but stores %d running and %d ended", n, l.Next, l.UnderWay, l.Ended, under[n], ended[n])
		}
		if o := l.Outcomes; e.state.Tallies && e.part(n).Kind == messages.PartKind_PART_MAP &&
			(o.GetFailed()+o.GetCancelled()+o.GetExpired() != l.Failed || o.GetTaken() > l.Ended-l.Failed) {
			wrong("map %d has %d ended and %d failed members, but its outcomes are %v", n, l.Ended, l.Failed, o)
		}
		if _, due := view.Get(hungryKey(place, n)); inPieces(l) && !due {
			wrong("list %d is partly split or joined, and no work is scheduled for it", n)
		}
		if l.UnderWay > most(e.part(n)) || l.Ended == l.Members && !inPieces(l) {
			wrong("list %d has %d of %d members running and %d ended", n, l.UnderWay, l.Members, l.Ended)
		}
	}
	if e.state.NothingDeferred && (has(view, clearing, place) || has(view, hungries, place) || has(view, held, place)) {
		wrong("the workflow has deferred work, but its state says that it has none")
	}
	switch {
	case e.state.Over && (len(open) > 0 || e.state.Step != 0):
		wrong("the workflow has ended but has %d open lists and step %d", len(open), e.state.Step)
	case e.state.Over && has(view, sources, place):
		wrong("the workflow has ended but still stores the source of a value")
	case !e.state.Over && len(steps)+waiting == 0 && !Waits(view, place) && !Paused(view, place):
		wrong("the workflow is open but waits for nothing")
	case e.state.Step != 0 && len(open) > 0:
		wrong("a step is running alongside %d lists", len(open))
	}
	return steps, errs
}

// readOnly adapts a view to the transaction that an engine needs.
type readOnly struct{ kv.View }

func (readOnly) Set(_, _ []byte) { panic("write during a read-only check") }
func (readOnly) Delete(_ []byte) { panic("write during a read-only check") }
