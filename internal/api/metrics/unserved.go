package metrics

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/messages"
)

// unservedQueues collects the runnable calls of processors by queue.
type unservedQueues map[processorQueue]*messages.UnservedQueue

type processorQueue struct{ processor, queue string }

// add counts the calls of a socket that is not paused.
func (u unservedQueues) add(view kv.View, socket *messages.Object, a *messages.SocketActivity) {
	if a.OldestWait == 0 {
		return
	}
	key := processorQueue{socket.GetSocket().Processor, external.QueueOf(view, socket)}
	if u[key] == nil {
		u[key] = &messages.UnservedQueue{Queue: key.queue}
	}
	u[key].Queued, u[key].Wait = u[key].Queued+a.Queued, max(u[key].Wait, a.OldestWait)
}

// report returns the queues whose calls have had no node for longer than backlogWait, losses first.
func (u unservedQueues) report(view kv.View, now int64) (all []*messages.UnservedQueue) {
	for key, q := range u {
		if q.Wait <= backlogWait {
			continue
		}
		processor, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, key.processor)
		v, vacant := model.VacancyOf(view, processor, key.queue)
		if q.Processor, q.Wait, q.LostNode = processor.GetName(), min(q.Wait, now-v.Since), v.LostNode; vacant && q.Wait > backlogWait {
			all = append(all, q)
		}
	}
	slices.SortFunc(all, func(a, b *messages.UnservedQueue) int {
		return cmp.Or(cmp.Compare(b.LostNode, a.LostNode), cmp.Compare(a.Processor, b.Processor), cmp.Compare(a.Queue, b.Queue))
	})
	return all
}
