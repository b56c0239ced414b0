package agent

import (
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// allow sends a drain grace period to the node and returns the deadline that it reports.
func (w *world) allow(grace time.Duration) time.Time {
	w.t.Helper()
	now, err := w.system.Slots(w.t.Context(), lead1, grace)
	if err != nil {
		w.t.Fatal(err)
	}
	return time.UnixMicro(now.Until)
}

// The grace period applies whether it arrives before or after the node is drained.
func TestDrainUsesRequestedGracePeriod(t *testing.T) {
	for name, test := range map[string]struct{ before, after, want time.Duration }{
		"nothing said":    {0, 0, stopGrace},
		"said before":     {time.Minute, 0, time.Minute},
		"less than usual": {2 * time.Second, 0, 2 * time.Second},
		"more said after": {0, time.Minute, time.Minute + time.Second},
		"less said after": {time.Hour, 3 * time.Second, 4 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, 1, func(t *testing.T, w *world) {
				w.place("c1", on(1))
				w.partition.run("hang once", 1)
				w.until("it runs", time.Second, func() bool { return len(w.workers[lead1].runs()) == 1 })
				began := time.Now()
				if test.before > 0 {
					w.allow(test.before)
				}
				w.agents[lead1].Assign(Assignments{Drained: true})
				time.Sleep(time.Second)
				if test.after > 0 {
					w.allow(test.after)
				}
				if until := w.allow(0).Sub(began).Round(time.Second / 10); until != test.want {
					t.Errorf("it says that calls run for %v, want %v", until, test.want)
				}
				w.until("the slot is revoked", test.want+time.Second, func() bool { return len(w.partition.all()) == 0 })
				if took := time.Since(began); took < test.want {
					t.Errorf("its call had %v, want %v", took, test.want)
				}
				if got := commands[*messages.Revoke](w.partition); len(got) != 1 || got[0].Reason != "node "+string(lead1)+" is drained" {
					t.Errorf("revoked by %v", got)
				}
			})
		})
	}
}

// The next drain uses the default grace period again, and a shutdown uses its own.
func TestDrainGracePeriodAppliesToOneDrain(t *testing.T) {
	var d drain
	d.until = time.Now().Add(time.Hour)
	d.note(true)
	if d.grace() < 59*time.Minute {
		t.Errorf("calls have %v", d.grace())
	}
	d.note(false)
	if d.deadline() != 0 || d.grace() != stopGrace {
		t.Errorf("after it slots that stop have %v", d.grace())
	}
	if d.note(true); d.grace() > stopGrace {
		t.Errorf("the next drain gives %v", d.grace())
	}
	inWorld(t, 1, 1, func(t *testing.T, w *world) {
		w.place("c1", on(1))
		w.partition.run("hang once", 1)
		w.until("it runs", time.Second, func() bool { return len(w.workers[lead1].runs()) == 1 })
		w.allow(time.Hour)
		w.agents[lead1].Assign(Assignments{Drained: true})
		time.Sleep(time.Second)
		began := time.Now()
		w.agents[lead1].Stop(t.Context())
		if took := time.Since(began); took > shutdownGrace+time.Second {
			t.Errorf("a drained node takes %v to stop", took)
		}
	})
}

// The node is down while it stops, so it also loses its assignments.
func TestStoppingNodeKeepsItsCallForALongGracePeriod(t *testing.T) {
	const grace = 30 * time.Minute
	inWorld(t, 1, 1, func(t *testing.T, w *world) {
		a := w.agents[lead1]
		a.config.Grace = grace
		w.place("c1", on(1))
		w.partition.run("hang once", 1)
		w.until("it runs", time.Second, func() bool { return len(w.workers[lead1].runs()) == 1 })
		go a.Stop(t.Context())
		time.Sleep(time.Second)
		a.Assign(Assignments{})
		time.Sleep(grace - 2*time.Second)
		if alive, started := w.workers[lead1].count(); alive != 1 || started != 1 || len(w.partition.all()) != 1 || len(commands[*messages.ExpireSlots](w.partition)) != 0 {
			t.Fatalf("%d of %d workers are alive, and the partition has %d slots", alive, started, len(w.partition.all()))
		}
		w.until("the slot is revoked", 5*time.Second, func() bool { return len(w.partition.all()) == 0 })
	})
}
