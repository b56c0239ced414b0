package raftstore

import (
	"errors"
	"io"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/internal/conc/wake"
)

// openPipeline returns a pipeline to node b, and a function that passes it a request after entry 9.
func openPipeline(t *testing.T, e *endpoint) (p raft.AppendPipeline, send func(commit uint64, logs ...*raft.Log) func() error) {
	p, err := e.AppendEntriesPipeline("b/1", "b")
	must(t, err)
	return p, func(commit uint64, logs ...*raft.Log) func() error {
		return background(func() error {
			request := &raft.AppendEntriesRequest{Term: 1, PrevLogEntry: 9 - uint64(len(logs)), Entries: logs, LeaderCommitIndex: commit}
			future, err := p.AppendEntries(request, new(raft.AppendEntriesResponse))
			if err != nil {
				return err
			}
			if <-p.Consumer() != future {
				return errors.New("the response belongs to another request")
			}
			return future.Error()
		})
	}
}

func TestIdlePipelineBacksOffUntilThereIsNews(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEndpoint(t)
		_, send := openPipeline(t, e)
		must(t, send(0)())
		for _, factor := range []time.Duration{1, 2, 4, 8, 16, 16} {
			returnsAfter(t, send(0), factor*e.quiet, nil)
		}
		must(t, send(0, barrierAt(9))())
		returnsAfter(t, send(0), e.quiet, nil)

		commit := send(9)
		advance(e.tell / 2)
		e.peers.tell() // must not restart the delay
		returnsAfter(t, commit, e.tell/2, nil)
		returnsAfter(t, send(9), e.quiet, nil)
	})
}

func TestHeldRequestIsReleasedByATransferOrALostHeartbeat(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEndpoint(t)
		p, send := openPipeline(t, e)
		must(t, send(0, barrierAt(9))())
		held := send(0)
		done := e.peers.hand()
		must(t, held())
		done()
		held = send(0)
		wantError(t, "after the transfer", held(), errBlocked)
		e.peers.lost("b/1")
		must(t, held())

		inner := p.(*pipeline).AppendPipeline.(*pipe)
		equal(t, "bytes in flight", inner.underWay.Load(), 0)
		must(t, p.Close())
		equal(t, "listeners after close", len(e.peers.news), 0)
		equal(t, "reader is stopped", wake.Closed(inner.closed), true)
		wantError(t, "request after close", send(0, barrierAt(9))(), io.ErrClosedPipe)
	})
}

func TestPipelineEndsAfterAnyFailure(t *testing.T) {
	for name, c := range map[string]struct {
		response any
		err      error
	}{
		"rejection":  {&raft.AppendEntriesResponse{Term: 1}, nil},
		"later term": {&raft.AppendEntriesResponse{Term: 2, Success: true}, nil},
		"timeout":    {noResponse{}, os.ErrDeadlineExceeded},
	} {
		subtest(t, name, func(t *testing.T) {
			e := newEndpoint(t)
			e.remote.always(c.response)
			_, send := openPipeline(t, e)
			first := send(0)
			advance(e.rpc)
			wantError(t, "first request", first(), c.err)
			wantError(t, "second request", send(0)(), errPipeClosed)
		})
	}
}

func TestEntriesInFlightJoinOnlyTheRequestThatTheyFollow(t *testing.T) {
	for name, c := range map[string]struct {
		term, prev    uint64
		writing, want int
	}{
		"largest request": {1, 5, maxAppendEntries, maxAppendEntries},
		"too many":        {1, 5, maxAppendEntries + 1, 0},
		"another term":    {2, 5, 1, 0},
		"gap":             {1, 4, 1, 0},
	} {
		p := &peers{writing: func() []*raft.Log { return slices.Repeat([]*raft.Log{barrierAt(6)}, c.writing) }}
		request := &raft.AppendEntriesRequest{Term: c.term, PrevLogEntry: c.prev}
		p.join(request)
		equal(t, name, len(request.Entries), c.want)
	}
}
