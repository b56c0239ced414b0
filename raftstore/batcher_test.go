package raftstore

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/messages"
)

// A pendingEntry is a proposed entry whose outcome the test decides.
type pendingEntry struct {
	commands int
	outcome  chan error
	response any
}

func (e *pendingEntry) Error() error  { return <-e.outcome }
func (e *pendingEntry) Index() uint64 { return 7 }
func (e *pendingEntry) Response() any { return e.response }

func TestBatchEndsAtItsLimits(t *testing.T) {
	for name, c := range map[string]struct{ sizes, batches []int }{
		"commands":                        {make([]int, MaxBatchCommands+1), []int{MaxBatchCommands, 1}},
		"bytes":                           {[]int{MaxBatchBytes - 1, 1, 1}, []int{2, 1}},
		"largest entry":                   {[]int{100, messages.MaxEntryBytes - 100}, []int{2}},
		"command moves to the next entry": {[]int{100, messages.MaxEntryBytes - 99, 1, 1}, []int{1, 1, 2}},
	} {
		subtest(t, name, func(t *testing.T) {
			b := &batcher{queue: make(chan *proposal, len(c.sizes))}
			for _, size := range c.sizes {
				must(t, b.enqueue(&proposal{command: messages.Command{Body: make([]byte, size)}}))
			}
			for _, want := range c.batches {
				equal(t, "commands in the batch", len(b.gather()), want)
			}
		})
	}
}

func TestProposerReceivesTheOutcomeOfItsEntry(t *testing.T) {
	bubble(t, func(t *testing.T) {
		var commits trace
		proposed := make(chan *pendingEntry, 1)
		b := startBatcher(new(appendTime),
			func(<-chan struct{}) (messages.Entry, error) {
				return messages.Entry{Commands: []messages.Command{assignment("gap")}}, nil
			},
			func(took time.Duration) { commits.add("%v", took) },
			func(err error) error { return err },
			func(data []byte) raft.ApplyFuture {
				decoded, _ := messages.DecodeEntry(data)
				e := &pendingEntry{commands: len(decoded.Commands), outcome: make(chan error)}
				proposed <- e
				return e
			})
		defer b.close()
		submit := func(outcome error, response any) (a answer) {
			done := background(func() error { a = b.submit(t.Context(), assignment("x=1")); return nil })
			e := <-proposed
			equal(t, "commands", e.commands, 2)
			advance(time.Second)
			e.response = response
			e.outcome <- outcome
			must(t, done())
			return a
		}
		own := messages.Result{Reply: new(messages.Reply)}
		equal(t, "answer", submit(nil, []messages.Result{{}, own}), answer{result: own, index: 7})
		wantError(t, "failure of raft", submit(raft.ErrLeadershipLost, errInjected).err, raft.ErrLeadershipLost)
		wantError(t, "failure of the replica", submit(nil, errInjected).err, errInjected)
		wantText(t, submit(nil, nil).err, "no results")
		equal(t, "measured commits", commits.take(), "1s")
		b.bytes.Store(MaxQueuedBytes)
		wantError(t, "full queue", b.submit(t.Context(), assignment("x=1")).err, errFull)
	})
}
