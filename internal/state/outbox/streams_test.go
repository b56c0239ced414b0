package outbox

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

func TestStreamsAreReadOneByOne(t *testing.T) {
	m := kv.NewMap()
	for i := range 3 {
		Put(m, 2, messages.Command{Type: messages.CommandTick, Body: []byte{byte(i)}})
		Put(m, 300, messages.Command{Type: messages.CommandCancel})
	}
	Drop(m, 2, 1)
	got := ""
	for to, n := range Numbers(m) {
		got += fmt.Sprintf("%d at %d:", to, n)
		for p := range PendingTo(m, to) {
			got += fmt.Sprintf(" %d/%d/%d/%x", p.To, p.Seq, p.Command.Type, p.Command.Body)
		}
		got += "\n"
	}
	want := "2 at 3: 2/2/8/01 2/3/8/02\n300 at 3: 300/1/7/ 300/2/7/ 300/3/7/\n"
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// TestStreamsGoOnAfterALoss: of a sender that has given out more than it knows of, and of a
// receiver that lacks what the sender has dropped.
func TestStreamsGoOnAfterALoss(t *testing.T) {
	sender, receiver := kv.NewMap(), kv.NewMap()
	for seq := range uint64(5) {
		if _, err := Accept(receiver, 1, seq+1); err != nil {
			t.Fatal(err)
		}
	}
	Put(sender, 2, messages.Command{Type: messages.CommandTick}) // as it was before the other four
	Renumber(sender, 2, 5)
	for range PendingTo(sender, 2) {
		t.Error("what was applied is sent again")
	}
	if seq := Put(sender, 2, messages.Command{Type: messages.CommandTick}); seq != 6 {
		t.Errorf("the next message has number %d", seq)
	}
	Drop(sender, 2, 6)
	Skip(receiver, 1, 6)
	if fresh, err := Accept(receiver, 1, Put(sender, 2, messages.Command{Type: messages.CommandTick})); !fresh || err != nil {
		t.Errorf("the message behind a lost one: fresh %v, %v", fresh, err)
	}
}
