package raftstore

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/messages"
)

func TestWaiterThatTimesOutDoesNotAffectEqualWaiters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w waiters
		stopped, errWaiting := make(chan struct{}), errors.New("still waiting")
		results := slices.Repeat([]error{errWaiting}, 5)
		for i, index := range []uint64{9, 5, 5, 5, 3} {
			timeout := time.Hour
			if i == 2 {
				timeout = time.Second
			}
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			go func() { results[i] = w.wait(ctx, index, stopped, func() error { return errClosed }) }()
			synctest.Wait()
		}
		expect := func(queued int, want ...error) {
			t.Helper()
			if synctest.Wait(); !slices.Equal(results, want) || len(w.queue) != queued {
				t.Errorf("got %v with %d waiters, want %v with %d", results, len(w.queue), want, queued)
			}
		}
		time.Sleep(time.Minute)
		expect(4, errWaiting, errWaiting, context.DeadlineExceeded, errWaiting, errWaiting)
		w.reach(4)
		expect(3, errWaiting, errWaiting, context.DeadlineExceeded, errWaiting, nil)
		w.reach(5)
		expect(1, errWaiting, nil, context.DeadlineExceeded, nil, nil)
		close(stopped)
		expect(0, errClosed, nil, context.DeadlineExceeded, nil, nil)
	})
}

// committedEntry is the future of an entry whose commands all succeeded.
type committedEntry struct{ commands int }

func (committedEntry) Error() error    { return nil }
func (committedEntry) Index() uint64   { return 1 }
func (e committedEntry) Response() any { return make([]messages.Result, e.commands) }

func TestFullProposalQueueAcceptsAsMuchAgainAfterItDrains(t *testing.T) {
	const large = 1 << 20
	for size, capacity := range map[int]int{1: MaxQueued, large: MaxQueuedBytes / large} {
		synctest.Test(t, func(t *testing.T) {
			outcome := make(chan error) // of the entry that the batcher begins
			b := startBatcher(new(appendTime), func(<-chan struct{}) (messages.Entry, error) { return messages.Entry{}, <-outcome }, nil, func(err error) error { return err },
				func(data []byte) raft.ApplyFuture {
					e, _ := messages.DecodeEntry(data)
					return committedEntry{len(e.Commands)}
				})
			defer b.close()
			c := messages.Command{Type: messages.CommandTick, Body: make([]byte, size)}
			for _, result := range []error{raft.ErrNotLeader, nil} {
				answers := make(chan error, 2*capacity)
				p := &proposal{c, func(_ messages.Result, _ uint64, err error) { answers <- err }}
				b.enqueue(p) // blocks the batcher
				synctest.Wait()
				queued := 0
				for queued <= capacity && b.enqueue(p) == nil {
					queued++
				}
				if queued != capacity {
					t.Errorf("queued %d commands of %d bytes, want %d", queued, size, capacity)
				}
				for len(answers) <= queued {
					outcome <- result
					synctest.Wait()
				}
				for len(answers) > 0 {
					if err := <-answers; !errors.Is(err, result) {
						t.Fatalf("a command got %v, want %v", err, result)
					}
				}
				if left := b.bytes.Load(); left != 0 {
					t.Errorf("the empty queue counts %d bytes", left)
				}
			}
		})
	}
}
