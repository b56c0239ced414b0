package letters_test

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/letters"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// latestDead returns the newest dead letter.
func latestDead(w *World) *messages.Call {
	w.T.Helper()
	page := letters.List(w.State, &messages.DeadQuery{Rows: 1})
	if len(page.Letters) != 1 {
		w.T.Fatal("there is no dead letter")
	}
	return page.Letters[0].Call
}

// refusesToRedrive checks that a retry is rejected with the given reason and leaves the letter in
// place.
func refusesToRedrive(w *World, id []byte, kind messages.KindError, reason string) {
	w.T.Helper()
	before := w.State.Clone()
	r := w.Do(&messages.RedriveDead{Ids: [][]byte{id}}).Reply.GetReplies().Replies[0]
	if e := r.GetError(); e == nil || e.Kind != messages.ErrorKind(kind) || !strings.Contains(e.Err().Error(), reason) {
		w.T.Errorf("sent again: %v, want %q", r, reason)
	}
	Same(w.T, before, w.State)
}

func TestRedriveToARemovedGateIsRejected(t *testing.T) {
	w := Gated(t)
	w.Runs("E", "e", "1")
	w.Link("G RESULT S") // removes the plugs from E and F
	refusesToRedrive(w, latestDead(w).Id, messages.Conflict, "function mod.S now needs all its arguments in one message")

	w.Link(Adder)
	if r := w.Do(&messages.RedriveDead{Ids: [][]byte{latestDead(w).Id}}).Reply.GetReplies().Replies[0]; r.Error != nil {
		t.Errorf("the gate is there again, and %v", r)
	}
	w.WantGate("S", "one:1 two:0")
}

func TestRedriveToARemovedInputIsRejected(t *testing.T) {
	w := NewWorld(t)
	w.Link(Adder + "; G RESULT S three")
	w.Grant("n1/1", "0", 8)
	w.Runs("G", "g", "1")
	w.Link(Adder)
	refusesToRedrive(w, latestDead(w).Id, messages.Conflict, "no longer has an input for plug")
}

func TestRedriveToAFullGateIsRejected(t *testing.T) {
	w := Gated(t, func(c *messages.ConfigureSocket) { c.MaxLength, c.Overflow = 1, "dead_letter" })
	w.Runs("E", "e1", "1")
	w.Runs("E", "e2", "2")
	refusesToRedrive(w, latestDead(w).Id, messages.Exhausted, "too many values for one are already waiting for the function's other arguments (limit 1)")
}

func TestClientArgumentIsRedrivenByName(t *testing.T) {
	w := Gated(t, func(c *messages.ConfigureSocket) { c.GateTimeout = 1000 })
	w.Do(ToGate("c", "one", "5"))
	w.Later(2 * Second)
	w.Ticks()
	if r := w.Do(&messages.RedriveDead{Ids: [][]byte{latestDead(w).Id}}).Reply.GetReplies().Replies[0]; r.Error != nil {
		t.Errorf("sent again: %v", r)
	}
	w.WantGate("S", "one:1 two:0")
}

func TestLettersOfASocketThatIsGoneAreFoundByItsName(t *testing.T) {
	w := NewWorld(t)
	failing(w, "a")
	name := w.Is("a", IsFailed).Name
	for _, test := range []struct {
		query *messages.DeadQuery
		want  int
	}{
		{&messages.DeadQuery{Socket: "another", Name: name}, 1},
		{&messages.DeadQuery{Socket: "another", Name: "another"}, 0},
		{&messages.DeadQuery{Socket: "A"}, 1},
	} {
		if got := letters.List(w.State, test.query).Letters; len(got) != test.want {
			t.Errorf("%v gives %d letters, want %d", test.query, len(got), test.want)
		}
	}
}

func TestRedriveNeedsASocketWithCapacity(t *testing.T) {
	w := NewWorld(t)
	w.Do(&messages.Arrive{Id: ID("message").Bytes(), Socket: "unknown", Value: []byte("1")})
	refusesToRedrive(w, latestDead(w).Id, messages.NotFound, "no longer exists")
	w.Socket("B")
	w.Do(&messages.RemoveSocket{Socket: "B"})
	w.Later(Second)
	w.Do(&messages.FanOut{Publish: PublishOf("p", ""), Copies: []*messages.Copy{{Id: ID("copy").Bytes(), Socket: "B"}}})
	w.Socket("B", func(c *messages.ConfigureSocket) { c.MaxLength = 1 })
	w.Send("B", "waiting")
	refusesToRedrive(w, latestDead(w).Id, messages.Exhausted, "")
}
