package checkers

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
)

func TestTheLimitOfAShardFollowsItsLoans(t *testing.T) {
	const now = 1_000_000
	command, err := messages.NewCommand(&messages.LendSlots{Processor: "P", From: 2, LentSlots: 1})
	if err != nil {
		t.Fatal(err)
	}
	delivery, _ := outbox.Pack(2, []outbox.Message{{Seq: 1, Command: command}})
	borrows := done{now: now, command: delivery}
	sends := func(m *messages.LendSlots) done {
		m.Processor = "P"
		return done{now: now, command: &messages.Tick{}, loans: []sentLoan{{2, m}}}
	}
	lends, recalls := sends(&messages.LendSlots{LentSlots: 1}), sends(&messages.LendSlots{Wants: true})
	for name, c := range map[string]struct {
		loans   []done
		later   int64
		allowed int
	}{
		"no loan":            {nil, 0, 1},
		"borrowed":           {[]done{borrows}, 0, 2},
		"delivered twice":    {[]done{borrows, borrows}, 0, 2},
		"returned":           {[]done{borrows, sends(&messages.LendSlots{ReturnedSlots: 1})}, 0, 1},
		"lent":               {[]done{lends}, recallTimeout, 0},
		"recalled just now":  {[]done{lends, recalls}, 0, 0},
		"recalled long ago":  {[]done{lends, recalls}, recallTimeout, 1},
		"wanted before that": {[]done{recalls, lends}, recallTimeout, 0},
	} {
		log := append([]done{{command: &messages.ConfigureProcessor{Processor: "P", Concurrency: 1}}}, c.loans...)
		for i := range 3 {
			slot := fmt.Sprint("slot ", i)
			start := &messages.Start{Call: messages.NewCallID(slot, 1, 0).Bytes(), Session: "n/1", Slot: slot, Attempt: 1}
			log = append(log, done{now: now + c.later, command: &messages.Grant{Session: "n/1", Slot: slot, Processor: "P", Window: 1},
				result: messages.Result{Effects: []proto.Message{start}}})
		}
		if broken := checkLeases(log); len(broken) != 3-c.allowed {
			t.Errorf("%s: three starts break %v, want %d allowed starts", name, broken, c.allowed)
		}
	}
}

func TestAShardGivesAwayOnlyItsUnusedSlots(t *testing.T) {
	start := &messages.Start{Call: messages.NewCallID("a", 1, 0).Bytes(), Session: "n/1", Slot: "s", Attempt: 1}
	for name, c := range map[string]struct {
		sent   *messages.LendSlots
		broken int
	}{
		"the unused slot":                {&messages.LendSlots{Processor: "P", LentSlots: 1}, 0},
		"the busy slot too":              {&messages.LendSlots{Processor: "P", LentSlots: 2}, 1},
		"a slot that was never borrowed": {&messages.LendSlots{Processor: "P", ReturnedSlots: 1}, 1},
	} {
		broken := checkLeases([]done{
			{now: 1, command: &messages.ConfigureProcessor{Processor: "P", Concurrency: 2}},
			{now: 2, command: &messages.Grant{Session: "n/1", Slot: "s", Processor: "P", Window: 1}, result: messages.Result{Effects: []proto.Message{start}}},
			{now: 3, command: &messages.Tick{}, loans: []sentLoan{{2, c.sent}}},
		})
		if len(broken) != c.broken {
			t.Errorf("%s: the ledger reports %v, want %d violations", name, broken, c.broken)
		}
	}
}
