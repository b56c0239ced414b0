package audit

import (
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

func TestAKeyKeepsItsOrderAndLimitsAcrossShards(t *testing.T) {
	args := messages.Only([]byte(`"ben"`))
	id := func(key string, in messages.GroupID) []byte { return messages.NewCallID(key, in, 0).Bytes() }
	enqueue := func(key string, in messages.GroupID) Event {
		return Event{Partition: in, What: &messages.Enqueue{Id: id(key, in), Socket: "book", Arguments: args}}
	}
	start := func(key string, in messages.GroupID) Event {
		return Event{Partition: in, What: &messages.Start{Call: id(key, in), Socket: "book", Arguments: args}}
	}
	release := func(running ...*messages.LeftCalls) Event {
		key := &messages.MovedActor{Version: 2, Data: &messages.ActorData{ActorId: "ben"}, Key: &messages.MovedKey{Running: running}}
		return Event{Partition: 2, What: &messages.MoveActors{Class: shard.KeysOf("book"), From: 1, Released: []*messages.MovedActor{key}}}
	}
	one := &messages.LeftCalls{Left: 2, Calls: 1}
	for name, test := range map[string]struct {
		events []Event
		want   []string
	}{
		"a correct move":      {[]Event{start("a", 1), release(one), start("b", 2)}, nil},
		"a forgotten call":    {[]Event{start("a", 1), release()}, []string{PromisePermits}},
		"too many calls":      {[]Event{start("a", 1), release(one), start("b", 2), start("c", 2)}, []string{PromisePermits}},
		"an overtaking start": {[]Event{enqueue("a", 1), enqueue("b", 2), start("b", 2)}, []string{PromiseFairness}},
	} {
		book := &messages.ConfigureSocket{Socket: "book", Keys: &messages.KeyRules{Per: "key", Concurrency: 2}}
		line := &timeline{sockets: map[string]*messages.ConfigureSocket{"book": book}, calls: map[messages.CallID]*tracked{}}
		ks := newKeys(line)
		for _, line.Event = range test.events {
			ks.observe(line.record())
		}
		var got []string
		for _, p := range line.problems {
			got = append(got, p.Promise)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %q", name, line.problems, test.want)
		}
	}
}
