package agent

import (
	"context"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// sharingWorkers runs all workers with Sharing in one process.
type sharingWorkers struct{ twoWorkers }

type workerInProcess struct {
	Worker
	pid int
}

func (w workerInProcess) PID() int { return w.pid }

func (s *sharingWorkers) Start(ctx context.Context, env messages.Environment, events func(...Event)) (Worker, error) {
	w, err := s.twoWorkers.Start(ctx, env, events)
	if env.Sharing != nil {
		return workerInProcess{w, 1}, err
	}
	return workerInProcess{w, 1 + len(s.started)}, err
}

func TestPinnedWorkersThatShareAProcessCountOnce(t *testing.T) {
	const slots = 4 * maxIdlePinned
	for sharing, kept := range map[messages.Sharing]int{{Code: "c1", Calls: 250}: slots, {}: maxIdlePinned} {
		all := new(sharingWorkers)
		pool := newPinnedPool(all, 0)
		code := olderWork("c1", 1).Pinned.(*pinnedCode)
		code.sharing = sharing
		var borrowed []*pinnedWorker
		for range slots {
			w, _, err := pool.borrow(code, nil)
			if err != nil {
				t.Fatal(err)
			}
			borrowed = append(borrowed, w)
		}
		if _, ready := pool.prepared(code.key); !ready {
			t.Error("the environment of busy workers must be prepared again")
		}
		for _, w := range borrowed {
			pool.release(w)
		}
		if len(pool.idle) != kept {
			t.Errorf("with %+v, %d workers are kept, want %d", sharing, len(pool.idle), kept)
		}
		if other := (&pinnedCode{key: code.key, sharing: messages.Sharing{Code: "c1", Calls: 2}}); pool.find(other) >= 0 {
			t.Error("a worker is reused although its processor's settings have changed")
		}
		for _, w := range all.started {
			w.ends("signal: killed")
		}
		if _, ready := pool.prepared(code.key); ready {
			t.Error("the environment counts as prepared after its last worker has exited")
		}
	}
}
