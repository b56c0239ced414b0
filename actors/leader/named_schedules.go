package leader

import (
	"context"
	"time"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/messages"
)

// Planner returns the commands that advance a partition's named schedules at a time. If there are
// none, it returns when to plan again. Times are in microseconds.
type Planner func(now int64) (commands []*messages.FireSchedules, again int64)

// tickLoop proposes the ticks of named schedules while this node leads. It runs beside the actor,
// because a plan reads many records.
type tickLoop struct {
	wakeUp chan struct{}
	cancel context.CancelFunc
}

func (l *leader) startTickLoop() {
	if l.config.Planner == nil {
		return
	}
	ctx, cancel := context.WithCancel(l.ctx)
	wakeUp, p := make(chan struct{}, 1), l.Partition
	l.named = tickLoop{wakeUp, cancel}
	l.system.Go(func() {
		for ctx.Err() == nil {
			commands, again := p.config.Planner(time.Now().UnixMicro())
			if len(commands) == 0 {
				waitFor(ctx, again, wakeUp)
			} else if !p.proposeTicks(ctx, commands) {
				actors.Sleep(ctx, tickPause)
			}
		}
	})
}

// wake signals the loop to plan again.
func (t tickLoop) wake() {
	select {
	case t.wakeUp <- struct{}{}:
	default:
	}
}

func (t tickLoop) stop() {
	if t.cancel != nil {
		t.cancel()
	}
}

func waitFor(ctx context.Context, micros int64, wakeUp <-chan struct{}) {
	timer := time.NewTimer(time.Until(alarmFor(min(micros, time.Now().Add(clockLook).UnixMicro()))))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-wakeUp:
	case <-ctx.Done():
	}
}

// proposeTicks proposes commands in order, and reports whether each made progress.
func (p *Partition) proposeTicks(ctx context.Context, commands []*messages.FireSchedules) bool {
	for _, m := range commands {
		reply, _, err := p.propose(ctx, m)
		if err != nil {
			p.system.Log.Debug("cannot propose the ticks of named schedules", "partition", p.config.ID, "error", err)
			return false
		}
		if reply.GetTicked().GetDone() == 0 && !m.Rewound {
			return false
		}
	}
	return true
}
