package processor

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
)

func TestCreditsGiveTheLeastLoadedSlotInTurn(t *testing.T) {
	var c Credits
	for i := range 3 {
		if got := c.Open(); int(got) != i {
			t.Fatalf("slot %d has index %d", i, got)
		}
		if _, open := c.Load(uint16(i)); open {
			t.Fatal("a new slot takes calls before it was said that it does")
		}
		c.Set(uint16(i), 0, true, false)
	}
	take := func() uint16 {
		i, ok := c.Take(false)
		if !ok {
			t.Fatal("no credit is free")
		}
		n, _ := c.Load(i)
		c.Set(i, n+1, n+1 < 2, false)
		return i
	}
	var got []uint16
	for range 6 {
		got = append(got, take())
	}
	if !slices.Equal(got, []uint16{0, 1, 2, 0, 1, 2}) || c.Free(false) {
		t.Errorf("taken %v; a credit is free: %v", got, c.Free(false))
	}
	homes := map[uint16]int{}
	for hash := range uint64(300) {
		homes[c.ByHash(hash*0x9e3779b97f4a7c15, false)]++
	}
	if min(homes[0], homes[1], homes[2]) < 50 {
		t.Errorf("the hashes are spread as %v", homes)
	}
}

// TestOnlySoManySlotsHoldCalls: "." is free, "s" spare and free, "x" closed, a number what a slot
// holds, with "!" if it takes no more.
func TestOnlySoManySlotsHoldCalls(t *testing.T) {
	for _, test := range []struct {
		slots string
		most  int
		want  int // -1: none
	}{
		{". . .", 0, 0}, {"1 . .", 0, 1}, {"1 2 3", 0, 0},
		{"1 . .", 2, 1}, {"1 1 .", 2, 0}, {"2 1 .", 2, 1}, {"1! . .", 1, -1}, {"1! 1 .", 1, 1}, {"1! 2! . .", 2, -1}, {"1! 2! . .", 3, 2},
		{"s . s", 0, 1}, {"s s 1", 0, 0}, {"x s 1", 2, 1}, {"x s 1", 1, 2}, {"x s", 1, 1}, {"1! s", 1, -1}, {"x x", 0, -1},
	} {
		var c Credits
		c.Limit(test.most)
		for _, slot := range strings.Fields(test.slots) {
			leases, _ := strconv.Atoi(strings.TrimSuffix(slot, "!"))
			c.Set(c.Open(), leases, slot != "x" && !strings.HasSuffix(slot, "!"), slot == "s")
		}
		got, ok := c.Take(false)
		if ok != (test.want >= 0) || ok && int(got) != test.want {
			t.Errorf("%s, %d at most: %d, %v, want %d", test.slots, test.most, got, ok, test.want)
		}
	}
}

func TestClosedIndexIsGivenAgain(t *testing.T) {
	var c Credits
	for range 3 {
		c.Open()
	}
	c.Close(1)
	if got := c.Indexes(); !slices.Equal(got, []uint16{0, 2}) {
		t.Errorf("indexes %v", got)
	}
	if got := c.Open(); got != 1 {
		t.Errorf("a new slot has index %d, want 1", got)
	}
	for _, i := range []uint16{0, 1, 2} {
		c.Close(i)
	}
	if all, free := c.Slots(); all != 0 || free != 0 {
		t.Errorf("%d slots, %d free, and all were closed", all, free)
	}
}

func TestSlotsAreBounded(t *testing.T) {
	var c Credits
	for range MaxSlots {
		c.Open()
	}
	if !c.Full() {
		t.Error("there is room for more than the most")
	}
	c.Close(7)
	if c.Full() {
		t.Error("there is no room, and a slot was closed")
	}
}

func TestTurnsAreTakenByDeficit(t *testing.T) {
	var r Turns
	r.Join(1)
	r.Join(2)
	r.Join(2)
	var got []uint32
	for range 8 {
		s, _ := r.Next()
		got = append(got, s)
		if s == 1 {
			r.Charge(2 * unitBytes) // costs three turns
		} else {
			r.Charge(0)
		}
	}
	if !slices.Equal(got, []uint32{1, 2, 2, 2, 1, 2, 2, 2}) {
		t.Errorf("turns were taken by %v", got)
	}
	r.Leave(2)
	r.Leave(2)
	if s, ok := r.Next(); !ok || s != 1 {
		t.Errorf("next is %d, %v", s, ok)
	}
}

func TestStateReadsBackAsItWasWritten(t *testing.T) {
	m := kv.NewMap()
	p := &Processor{ID: "p", Sockets: 3, Leaving: true}
	for range 3 {
		p.Credits.Open()
	}
	p.Credits.Set(1, 4, true, false)
	p.Credits.Take(false)
	p.Turns.Join(7)
	p.Turns.Join(9)
	p.Turns.Next()
	p.Turns.Charge(5 * unitBytes)
	p.SaveState(m)
	back, again := Load(m, "p", nil), kv.NewMap()
	back.SaveState(again)
	a, _ := m.Get([]byte("p/p"))
	b, ok := again.Get([]byte("p/p"))
	if !ok || string(a) != string(b) || back.Sockets != 3 || !back.Leaving {
		t.Errorf("read back as %+v", back)
	}
}

func TestTakeOwnKeepsACallOnItsSlotUntilTheWindowIsFull(t *testing.T) {
	var c Credits
	idle, own := c.Open(), c.Open()
	c.Set(idle, 0, true, false)
	c.Set(own, 9, true, false)
	if got, _ := c.TakeOwn(uint32(own)+1, false); got != own {
		t.Errorf("with a free credit: slot %d, want %d", got, own)
	}
	c.Set(own, 10, false, false)
	if got, _ := c.TakeOwn(uint32(own)+1, false); got != idle {
		t.Errorf("with a full window: slot %d, want %d", got, idle)
	}
}
