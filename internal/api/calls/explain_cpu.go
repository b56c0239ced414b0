package calls

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// explainCPU reports that a call is waiting for a CPU, or for a slot that is itself waiting. Only the
// nodes know this. To its partition, the call is queued or already leased.
func (s *Service) explainCPU(ctx context.Context, id messages.CallID, why *messages.Explanation) error {
	switch why.Cause {
	case "running", "leased", "turn", "no_worker", "starting", causeNoCPU:
	default:
		return nil
	}
	if starting, err := s.explainStart(ctx, id, why); starting || err != nil {
		return err
	}
	processor, placed, others, err := s.placementOf(ctx, why)
	if err != nil {
		return err
	}
	lending, busy := 0, 0
	for _, node := range placed {
		now, err := s.network.Slots(ctx, node, 0)
		if err != nil {
			continue
		}
		lending, busy = lending+countSlots(now, processor.Id, "lending"), busy+countSlots(now, processor.Id, "busy")
		err = s.reads.View(ctx, func(view kv.View, _ uint64) error {
			seen := s.guard.Seen(ctx, view)
			for _, slot := range now.Slots {
				slot.Processor = nameFor(view, seen, slot.ProcessorId)
			}
			return nil
		})
		if err != nil {
			return err
		}
		if summary, outlook := describeResourceWait(now, processor.Id); summary != "" && why.State == "queued" && busy == 0 {
			why.Cause, why.Summary, why.Text = causeNoResource, summary, summary+"; "+outlook
			return nil
		}
		if why.Cause == "starting" {
			continue // only a resource can keep the first worker from starting
		}
		if summary, position := describeCPUWait(now, processor.Id, id, why.State == "running"); summary != "" {
			why.Cause, why.Summary, why.Text = causeNoCPU, summary, summary+"; "+position
			if slices.ContainsFunc(now.Slots, func(s *messages.SlotInfo) bool { return s.ProcessorId == processor.Id && s.LacksMemory }) {
				why.Summary = fmt.Sprintf("node %s has too little free memory for the processor's --memory setting", now.Node)
				why.Text = why.Summary + "; the call will run when other workers' calls complete"
			}
			return nil
		}
	}
	if busy > 0 || why.State != "queued" || why.Cause == "starting" || processor == nil {
		return nil
	}
	for _, node := range others {
		now, _ := s.network.Slots(ctx, node, 0) // skip nodes that do not respond
		lending += countSlots(now, processor.Id, "lending")
	}
	if most := processor.GetProcessor().GetConcurrency(); lending > 0 && lending >= int(most) && processor.GetProcessor().LimitsCalls() {
		why.Cause = causeNoSlot
		why.Text = fmt.Sprintf("every running call of %s is waiting for another call, possibly this one, and -w %s allows no more; raise the concurrency: flowcli update processor %s -w %s",
			processor.Name, processor.GetProcessor().ConcurrencyText(), processor.Name, doubled(processor.GetProcessor()))
	} else if lending > 0 {
		s.explainQuotaDeadlock(ctx, why, processor, lending)
	}
	return nil
}

// placementOf returns a call's processor, the nodes it is placed on, and the other live nodes, where
// it can also have slots.
func (s *Service) placementOf(ctx context.Context, why *messages.Explanation) (processor *messages.Object, placed, others []messages.NodeID, err error) {
	err = s.reads.View(ctx, func(view kv.View, _ uint64) error {
		socket, _ := model.Get(view, messages.Kind_KIND_SOCKET, why.Socket)
		processor, _ = model.Get(view, messages.Kind_KIND_PROCESSOR, socket.GetSocket().GetProcessor())
		deployments, _ := model.List(view, messages.Kind_KIND_DEPLOYMENT, model.Filter{Processor: processor.GetName()}, "", messages.MaxPageRows)
		for _, d := range deployments {
			if d.GetDeployment().GetProcessor() == processor.GetId() && (why.Node == "" || d.GetDeployment().GetHostname() == why.Node) {
				placed = append(placed, messages.NodeID(d.GetDeployment().GetNode()))
			}
		}
		nodes, _ := model.List(view, messages.Kind_KIND_NODE, model.Filter{}, "", messages.MaxPageRows)
		for _, n := range nodes {
			if id := messages.NodeID(n.Id); n.Status == model.Up && !slices.Contains(placed, id) {
				others = append(others, id)
			}
		}
		return nil
	})
	return processor, placed, others, err
}

// countSlots counts a processor's slots in a given state on a node. A lending slot runs a call that is
// waiting for another call.
func countSlots(now *messages.NodeSlots, processor, state string) (n int) {
	for _, slot := range now.GetSlots() {
		if slot.ProcessorId == processor && slot.State == state {
			n++
		}
	}
	return n
}

// describeCPUWait describes which processors hold the CPUs that a call is waiting for. It returns "" if the
// call is not waiting for a CPU. leased is true if a slot already holds the call.
func describeCPUWait(now *messages.NodeSlots, processor string, id messages.CallID, leased bool) (summary, position string) {
	has := map[string]int{}
	var waits *messages.SlotInfo
	for _, slot := range now.Slots {
		switch {
		case slot.State == "busy":
			has[slot.Processor]++
			if slot.ProcessorId == processor && !leased {
				return "", "" // the call is queued behind the processor's own calls
			}
		case slot.Cpus > 0: // reserved with --min
			has[slot.Processor]++
		case slot.State != "waiting" || slot.LacksResource != "" || slot.ProcessorId != processor || leased && slot.Call != id.String():
		case waits == nil || slot.Place < waits.Place:
			waits = slot
		}
	}
	if waits == nil {
		return "", ""
	}
	names := slices.SortedFunc(maps.Keys(has), func(a, b string) int { return cmp.Or(cmp.Compare(has[b], has[a]), cmp.Compare(a, b)) })
	var told []string
	for _, name := range names[:min(len(names), maxHolders)] {
		told = append(told, fmt.Sprintf("%s has %d", name, has[name]))
	}
	place := "this call is next in line"
	switch {
	case waits.Place == 2:
		place = "this call is second in line"
	case waits.Place > 2:
		place = fmt.Sprintf("%d calls are ahead in line", waits.Place-1)
	}
	return fmt.Sprintf("no CPU is free on node %s: %s", now.Node, strings.Join(told, ", ")), place
}
