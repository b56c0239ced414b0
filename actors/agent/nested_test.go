package agent

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// The only slot on the only CPU waits for a call, which waits for another. Calls can nest as deep
// as the processor's slot count allows.
func TestNestedCallsToOwnModuleComplete(t *testing.T) {
	const deep = 5
	real := newRealPartition([]proto.Message{
		&messages.ConfigureProcessor{Processor: "p", Name: "p", Commit: "c1", Status: "running", Concurrency: deep + 1},
		&messages.ConfigureSocket{Socket: "nested", Name: "nested", Processor: "p", Function: "wait for another"},
		&messages.ConfigureSocket{Socket: "last", Name: "last", Processor: "p", Function: "1ms"},
	}...)
	inWorldOf(t, real, 1, 1, func(t *testing.T, w *world) {
		p, d := w.processor("c1"), w.deployment(lead1, 1)
		p.Id, p.Name, d.GetDeployment().Processor = "p", "p", "p"
		p.GetProcessor().Concurrency, p.GetProcessor().Proven = deep+1, true
		w.agents[lead1].Assign(Assignments{Lends: true, Assignments: []Assignment{{Processor: p, Deployment: d}}, Standby: []*messages.Object{p}})
		send := func(socket, key string) {
			real.mu.Lock()
			defer real.mu.Unlock()
			real.apply(&messages.Enqueue{Id: messages.NewCallID(key, 1, 0).Bytes(), Socket: socket})
		}
		for i := range deep {
			send("nested", string(rune('a'+i)))
			time.Sleep(time.Second)
		}
		send("last", "last")
		time.Sleep(time.Second)
		real.mu.Lock()
		defer real.mu.Unlock()
		if len(real.ends) != deep+1 {
			t.Errorf("%d of %d calls have ended", len(real.ends), deep+1)
		}
	})
}

// A call starts to wait while another slot is free, and that slot is then removed.
func TestANestedCallRunsAfterTheLastFreeSlotIsRemoved(t *testing.T) {
	real := newRealPartition([]proto.Message{
		&messages.ConfigureProcessor{Processor: "p", Name: "p", Commit: "c1", Status: "running", Concurrency: 2},
		&messages.ConfigureSocket{Socket: "nested", Name: "nested", Processor: "p", Function: "wait for another"},
		&messages.ConfigureSocket{Socket: "last", Name: "last", Processor: "p", Function: "1ms"},
	}...)
	inWorldOf(t, real, 1, 1, func(t *testing.T, w *world) {
		p := w.processor("c1")
		p.Id, p.Name, p.GetProcessor().Concurrency, p.GetProcessor().Proven = "p", "p", 2, true
		placeAndSend := func(d *messages.Object, socket string) {
			d.GetDeployment().Processor = "p"
			w.agents[lead1].Assign(Assignments{Lends: true, Assignments: []Assignment{{Processor: p, Deployment: d}}, Standby: []*messages.Object{p}})
			time.Sleep(time.Second)
			real.mu.Lock()
			real.apply(&messages.Enqueue{Id: messages.NewCallID(socket, 1, 0).Bytes(), Socket: socket})
			real.mu.Unlock()
			time.Sleep(time.Second)
		}
		placeAndSend(w.deployment(lead1, 2), "nested")
		placeAndSend(w.deployment(lead1, 1), "last")
		real.mu.Lock()
		defer real.mu.Unlock()
		if len(real.ends) != 2 {
			t.Errorf("%d of 2 calls have ended", len(real.ends))
		}
	})
}
