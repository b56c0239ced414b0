package agent

import (
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

func TestOutcomeListsTheRestartsOfItsAttempt(t *testing.T) {
	for name, test := range map[string]struct {
		level       uint32
		exits, want int
		unstarted   bool
	}{
		"no exit":            {level: messages.LevelRestartNotes},
		"two exits":          {level: messages.LevelRestartNotes, exits: 2, want: 2},
		"many exits":         {level: messages.LevelRestartNotes, exits: maxListedRestarts + 1, want: maxListedRestarts},
		"before the start":   {level: messages.LevelRestartNotes, exits: 1, unstarted: true},
		"before the upgrade": {level: messages.LevelRestartNotes - 1, exits: 1},
	} {
		t.Run(name, func(t *testing.T) {
			inWideWorld(t, 1, 10, func(t *testing.T, w *wideWorld) {
				w.store.set(func() { w.store.level = test.level })
				w.real.mu.Lock()
				w.real.apply(&messages.SetFeatureLevel{Level: messages.LevelRestartNotes})
				w.real.mu.Unlock()
				workers := w.workers[lead1]
				workers.set(func(f *fakeWorkers) {
					f.exit = func(e *Exited) { e.Spared = true }
					if test.unstarted {
						f.waits = time.Minute
					}
				})
				id := w.send("1m")
				for i := range test.exits {
					w.until("a worker has the call", time.Minute, func() bool { return len(workers.runs()) > i })
					time.Sleep(time.Second) // in virtual time
					workers.set(func(f *fakeWorkers) {
						for worker := range f.active {
							worker.Kill()
						}
					})
				}
				w.awaitEnded(id)
				call, restarts := w.call(id), 0
				for _, e := range call.Events {
					if e.Name == "restart" && strings.Contains(e.Note, "shared with others has ended (signal: killed)") {
						restarts++
					}
				}
				if restarts != test.want || call.Attempt != 1 || call.State != messages.CallState_FINISHED {
					t.Errorf("want %d restarts of one successful attempt, got %v", test.want, call.Events)
				}
			})
		})
	}
}
