package listen

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/messages"
)

func TestBacklogOfAListenerIsBoundedInBytes(t *testing.T) {
	b := new(backlogs).open()
	large := strings.Repeat("x", maxBacklogBytes/3)
	for range 5 {
		b.add(keep(&messages.Notice{Message: large}))
	}
	b.add(keep(&messages.Notice{Message: "small"}))
	want := []int64{3, 0, 0} // two large ones and the small one have room
	for _, missed := range want {
		m, err := b.take(t.Context())
		if err != nil || m.Dropped != missed {
			t.Errorf("took %.5s, missed %d, %v; want missed %d", m.GetMessage(), m.GetDropped(), err, missed)
		}
	}
	b.add(keep(&messages.Notice{Message: strings.Repeat("x", 2*maxBacklogBytes)}))
	if m, err := b.take(t.Context()); err != nil || m.Dropped != 0 {
		t.Errorf("one that is larger than all the room: %v", err)
	}
}

// TestWhatIsPastWaitsForRoom: several partitions tell it at once, and none of it is
// missed by a listener that takes its time.
func TestWhatIsPastWaitsForRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := new(backlogs).open()
		const partitions, each = 4, 3 * maxBacklog / 4
		for range partitions {
			go func() {
				for range each {
					b.wait(t.Context(), keep(&messages.Notice{}))
				}
			}()
		}
		for range partitions * each {
			if m, err := b.take(t.Context()); err != nil || m.Dropped != 0 {
				t.Fatalf("took %v, %v", m, err)
			}
		}
		gone, leave := context.WithCancel(t.Context())
		leave()
		if m, err := b.take(gone); err == nil {
			t.Errorf("took %v", m)
		}
	})
}

// TestWhoIsFurthestBehindMakesRoom: what waits for all listeners is bounded, and those who
// keep up miss nothing.
func TestWhoIsFurthestBehindMakesRoom(t *testing.T) {
	var all backlogs
	notice := func() *kept { return keep(&messages.Notice{Message: strings.Repeat("x", 1<<20)}) }
	quick := all.open()
	slow := make([]*backlog, 20)
	for i := range slow {
		slow[i] = all.open()
	}
	const told = 7 // there is room for as many in each
	for range told {
		for _, b := range slow {
			b.add(notice())
			if quick.add(notice()); all.bytes > maxAllBacklogs {
				t.Fatalf("%d bytes wait", all.bytes)
			}
			if m, err := quick.take(t.Context()); err != nil || m.Dropped != 0 {
				t.Fatalf("one that keeps up missed %d, %v", m.GetDropped(), err)
			}
		}
	}
	missed := false
	for i, b := range slow {
		heard := int64(0)
		for m := b.first(); m != nil; m = b.first() {
			heard += 1 + m.Dropped
			missed = missed || m.Dropped > 0
		}
		if heard != told {
			t.Errorf("listener %d knows of %d notices, and there were %d", i, heard, told)
		}
		b.close()
	}
	if !missed || all.bytes != 0 {
		t.Errorf("missed any: %v; %d bytes are left", missed, all.bytes)
	}
}

func TestNoticeIsKeptOnceForAll(t *testing.T) {
	var all backlogs
	var hall audience
	for range 100 {
		hall.let(all.open())
	}
	m := &messages.Notice{Message: strings.Repeat("x", 1<<20)}
	for range 7 {
		hall.add(m)
	}
	if all.bytes > 8<<20 {
		t.Errorf("%d bytes wait", all.bytes)
	}
	for _, b := range hall.now() {
		if first, err := b.take(t.Context()); err != nil || first.Dropped != 0 {
			t.Errorf("missed %d, %v", first.GetDropped(), err)
		}
		b.close()
	}
	hall.add(m)
	if all.bytes != 0 {
		t.Errorf("%d bytes wait for nobody", all.bytes)
	}
}

// TestWhatIsPastDoesNotWaitForWhoDoesNotRead: of those who listen to the same, one that
// reads hears all of it.
func TestWhatIsPastDoesNotWaitForWhoDoesNotRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all backlogs
		var hall audience
		deaf, reads := all.open(), all.open()
		hall.let(deaf)
		hall.let(reads)
		began := time.Now()
		go func() {
			for range 3 * maxBacklog {
				hall.wait(t.Context(), &messages.Notice{})
			}
		}()
		for range 3 * maxBacklog {
			if m, err := reads.take(t.Context()); err != nil || m.Dropped != 0 {
				t.Fatalf("took %v, %v", m, err)
			}
		}
		if waited := time.Since(began); waited > slowAfter {
			t.Errorf("it took %v", waited)
		}
	})
}
