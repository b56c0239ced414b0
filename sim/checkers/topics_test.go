package checkers

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/audit"
	"github.com/elasticcode/flow/sim/standin"
)

func TestEachWrongDeliveryBreaksItsPromise(t *testing.T) {
	encode := func(value any) []byte {
		text, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	message := func(n int, kind string, commit int) standin.Announcement {
		return standin.Announcement{Row: standin.Row{Key: "ann", Token: fmt.Sprintf("t%016x", n)}, Kind: kind, Commit: commit}
	}
	first, second, closed, forNew := message(1, standin.Bid, 0), message(2, standin.Bid, 0), message(3, standin.Closed, 0), message(4, standin.Bid, 1)
	method := func(published ...standin.Announcement) *messages.Call {
		return &messages.Call{Name: standin.Market().Socket(standin.Announce), MailboxKey: "lot", Result: encode(standin.Announced{Messages: published})}
	}
	delivery := func(function string, a standin.Announcement) *messages.Call {
		return &messages.Call{Name: standin.Market().Socket(function), Parent: []byte{1}, MailboxKey: a.Key, State: messages.CallState_FINISHED,
			Arguments: messages.Only(encode(a.Row)), Result: a.Result()}
	}
	notify := func(a standin.Announcement) *messages.Call { return delivery(standin.Notify, a) }
	shifted, misrouted, relayed := delivery(standin.Index, closed), notify(first), notify(first)
	shifted.Result, misrouted.MailboxKey, relayed.RelayOf = first.Result(), "ben", []byte{1}
	sent := "announcing client " + string(encode(closed))
	type calls = []*messages.Call
	for name, c := range map[string]struct {
		notes string
		calls calls
		want  []string
	}{
		"in order":            {"", calls{method(first, second), notify(first), notify(second)}, nil},
		"out of order":        {"", calls{method(first, second), notify(second), notify(first)}, []string{audit.PromiseMessageOrder}},
		"twice":               {"", calls{method(first), notify(first), notify(first)}, []string{audit.PromiseMessages}},
		"not committed":       {"", calls{method(), notify(first)}, []string{audit.PromiseMessages}},
		"another actor":       {"", calls{method(first), misrouted}, []string{audit.PromiseMessages}},
		"relayed":             {"", calls{method(first), relayed}, []string{promiseDirect}},
		"another binding":     {"", calls{method(first), notify(first), delivery(standin.Record, first)}, []string{audit.PromiseMessages}},
		"new subscriber":      {"", calls{method(forNew), notify(forNew), delivery("added1", forNew)}, nil},
		"missed by a new one": {"", calls{method(forNew), notify(forNew)}, []string{audit.PromiseMessages}},
		"another's result":    {sent, calls{notify(closed), delivery(standin.Record, closed), shifted}, []string{audit.PromiseMembers}},
		"no response":         {sent, nil, nil},
		"partly delivered":    {sent, calls{notify(closed), delivery(standin.Record, closed)}, []string{audit.PromiseMessages}},
		"lost":                {sent + ";announced " + closed.Token, nil, slices.Repeat([]string{audit.PromiseMessages}, 3)},
	} {
		if got := promisesOf(checkTopics(c.calls, notesOf(c.notes), 0)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestNewCodeMustNotStartBeforeItsBinding(t *testing.T) {
	bind, err := messages.NewCommand(&messages.Bind{Bound: []*messages.Binding{{Name: standin.Market().Socket(standin.AddedIn(1))}}})
	if err != nil {
		t.Fatal(err)
	}
	topic := &replayed{done: []done{{at: 5, command: &messages.Deliver{Type: uint32(bind.Type), Command: bind.Body}}}}
	for _, c := range []struct {
		at      int64
		commit  int
		isWrong bool
	}{{4, 0, false}, {6, 1, false}, {4, 1, true}, {6, 2, true}} {
		start := &messages.Start{SocketName: standin.Market().Socket(standin.Announce), Commit: standin.Commit(c.commit)}
		shard := &replayed{done: []done{{at: c.at, result: messages.Result{Effects: []proto.Message{start}}}}}
		if got := checkBindings([]*replayed{shard, topic}); (len(got) > 0) != c.isWrong {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
