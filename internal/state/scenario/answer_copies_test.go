package scenario

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestAnAnswersReplyNamesTheCopiesToWaitFor(t *testing.T) {
	s := story{newWorld(t), t}
	s.expect("", "network partitions=3", "deploy shop partition=1 shards=3", "durable fulfil", "delay p1 p3")
	o, home := s.socket("fulfil")
	send := func(key string, want ...uint32) []*messages.Deliveries {
		t.Helper()
		copies := s.must(home, &messages.AnswerSocket{Socket: o.Id, Answer: &messages.Answer{Event: "paid", Match: "m", Id: key}}).GetEnqueued().Copies
		s.settle()
		if len(copies) != len(want) {
			t.Fatalf("the answer %s has the copies %v, want them in %v", key, copies, want)
		}
		for i, d := range copies {
			if d.To != want[i] || d.Seq == 0 {
				t.Errorf("the answer %s has the copies %v, want them in %v", key, copies, want)
			}
		}
		return copies
	}
	send("x", 2, 3)
	repeated := send("x", 3)
	s.must(home, &messages.BackfillShard{Socket: o.Id, Copy: repeated[0]})
	send("y", 2) // it does not wait for the silent shard
	s.expect("", "deliver p1 p3", "advance 1s")
	send("z", 2, 3)
}
