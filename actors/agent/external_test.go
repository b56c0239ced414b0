package agent

import (
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

func TestExternalNodeKeepsItsFirstWorkerUntilItsVersionIsCurrent(t *testing.T) {
	inWorld(t, 1, 1, func(t *testing.T, w *world) {
		p := w.processor("v1~0123456789ab")
		now := Assignments{Standby: []*messages.Object{p}}
		w.agents[lead1].Assign(now)
		time.Sleep(2 * trialLimit)
		if alive, _ := w.workers[lead1].count(); alive != 1 {
			t.Fatalf("%d workers wait for a slot", alive)
		}
		now.Assignments = []Assignment{{Processor: p, Deployment: w.deployment(lead1, 1)}}
		w.agents[lead1].Assign(now)
		time.Sleep(time.Second)
		if alive, started := w.workers[lead1].count(); alive != 1 || started != 1 {
			t.Errorf("%d workers have started, and %d are alive", started, alive)
		}
	})
}
