package demand

import (
	"time"

	"github.com/elasticcode/flow/messages"
)

// measureQueues measures each Celery queue as if it were the processor's only one. It reads the
// queues' peaks from before, and adds them to after.
func (p *state) measureQueues(before, after map[string]peaks, paused bool, now time.Duration) {
	for _, backlog := range p.backlog.GetQueues() {
		queue := *p
		queue.backlog, queue.queues = backlog, nil
		if p.usage != nil && p.backlog.Running > 0 { // CPU use is measured only for the whole processor
			share := *p.usage
			share.cpus *= float64(backlog.Running) / float64(p.backlog.Running)
			queue.usage = &share
		}
		key := p.Id + "/" + backlog.Name
		after[key] = queue.measure(before[key], paused, now)
		p.queues = append(p.queues, queue)
	}
}

// queueDemands reports the queues of a processor to which quotas allow share slots.
func (p *state) queueDemands(share int32) (all []*messages.QueueDemand) {
	for _, queue := range p.queues {
		own := &messages.SchedulerDemand{Demand: map[string]float64{}, Capacity: map[string]float64{}}
		addSlots(own, p.GetProcessor(), queue.machineSlots(share))
		b := queue.backlog
		all = append(all, &messages.QueueDemand{Queue: b.Name, Runnable: b.Runnable, Running: b.Running, Wanted: queue.wanted, Demand: own.Demand, NoNode: b.NoNode})
	}
	return all
}
