package apps

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	socketByID    = "matches.by_id"
	socketByMatch = "matches.by_match"

	answeredCalls = 5000 // in each round
	answerRounds  = 3
	fewWaits      = 1000
	bystanders    = 8 // calls in flight while others wake
)

// matchBench has a node whose calls wait for events. Each match is used once.
type matchBench struct {
	*harness.Network
	nextMatch int
}

// Matches measures answers with a match. -suspended sets the number of other waits. It runs only on request.
func Matches(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("matches: answers") {
		return nil
	}
	b, err := startMatches(ctx, o, filepath.Join(dir, "matches"), r)
	if err != nil {
		return err
	}
	defer b.Close()
	if _, err := b.suspend(ctx, socketByMatch, b.newMatches(fewWaits)); err != nil {
		return err
	}
	byID, few, err := b.answerCosts(ctx)
	if err != nil {
		return err
	}
	r.AddResource(1, "the node's CPU time per answer by ID", byID, "us")
	r.AddResource(1, "the node's CPU time per answer with a match", few, "us")
	r.AddRatio("CPU time per answer, with a match / by ID", few, byID)

	others := max(o.Sleepers, fewWaits)
	report.Progress("suspending %d calls", others)
	if _, err := b.suspend(ctx, socketByMatch, b.newMatches(others-fewWaits)); err != nil {
		return err
	}
	if err := settle(ctx, b.Network); err != nil {
		return err
	}
	_, many, err := b.answerCosts(ctx)
	if err != nil {
		return err
	}
	r.AddRatio(fmt.Sprintf("CPU time per answer with a match, %d other waits / %d", others, fewWaits), many, few)
	return nil
}

func startMatches(ctx context.Context, o harness.Options, dir string, r *report.Report) (*matchBench, error) {
	w, err := harness.StartNetwork(ctx, o, dir, 1)
	if err != nil {
		return nil, err
	}
	if err := (goBench{w, filepath.Join(w.Dir, "project"), r}).deploy(ctx, "cmd/bench/testdata/matches", []string{"--name=matches"}); err != nil {
		w.Close()
		return nil, err
	}
	return &matchBench{Network: w}, nil
}

func (b *matchBench) newMatches(n int) []int {
	matches := make([]int, n)
	for i := range matches {
		b.nextMatch++
		matches[i] = b.nextMatch
	}
	return matches
}

// suspend submits a call for each match, and returns their IDs when all are waiting.
func (b *matchBench) suspend(ctx context.Context, socket string, matches []int) (ids []string, err error) {
	for from := 0; from < len(matches); from += harness.BatchSize {
		request := &messages.SubmitBatchRequest{Socket: socket}
		for _, match := range matches[from:min(from+harness.BatchSize, len(matches))] {
			request.Data = append(request.Data, strconv.Itoa(match))
		}
		batch, err := b.Clients[0].SubmitBatch(ctx, request)
		if err != nil {
			return nil, err
		}
		first, err := messages.ParseCallID(batch.First)
		if err != nil {
			return nil, err
		}
		for i := range request.Data {
			ids = append(ids, first.At(i).String())
		}
		if err := untilAwaiting(ctx, b.Network, ids[len(ids)-1]); err != nil {
			return nil, err
		}
	}
	return ids, harness.Pause(ctx, time.Second) // other slots may still run earlier calls
}

// answerCosts returns the medians of the node's CPU time from an answer to its call's end, in microseconds.
func (b *matchBench) answerCosts(ctx context.Context) (byID, byMatch float64, err error) {
	costs := map[string][]float64{}
	for range answerRounds {
		for _, socket := range []string{socketByID, socketByMatch} {
			cost, err := b.answerCost(ctx, socket)
			if err != nil {
				return 0, 0, err
			}
			costs[socket] = append(costs[socket], cost)
		}
	}
	return harness.MedianOf(costs[socketByID]), harness.MedianOf(costs[socketByMatch]), nil
}

func (b *matchBench) answerCost(ctx context.Context, socket string) (float64, error) {
	matches := b.newMatches(answeredCalls)
	ids, err := b.suspend(ctx, socket, matches)
	if err != nil {
		return 0, err
	}
	before := b.CPUTime()
	err = forEach(ctx, len(ids), func(ctx context.Context, i int) (err error) {
		value := strconv.Itoa(matches[i])
		if socket == socketByID {
			_, err = b.Clients[0].Answer(ctx, &messages.AnswerRequest{Id: ids[i], Event: "paid", Data: &value})
		} else {
			err = b.answer(ctx, value)
		}
		if err != nil {
			return err
		}
		return b.returns(ctx, ids[i], value)
	})
	return float64((b.CPUTime() - before).Microseconds()) / answeredCalls, err
}

// answer sends an answer whose value is its match.
func (b *matchBench) answer(ctx context.Context, match string) error {
	return b.Clients[0].AnswerSocket(ctx, &messages.AnswerSocketRequest{Socket: socketByMatch, Event: "paid", Match: &match, Data: &match})
}

func (b *matchBench) returns(ctx context.Context, id, want string) error {
	call, err := b.Clients[0].Result(ctx, id, 0)
	if err == nil && call.GetResult() != want {
		err = fmt.Errorf("call %s is %s with %q, want %s: %v", id, call.GetState(), call.GetResult(), want, call.GetError())
	}
	return err
}

// Waking measures one answer that wakes -suspended calls. Each row runs only on request.
func Waking(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	idle, loaded := o.Requests("matches: waking when idle"), o.Requests("matches: waking under load")
	if !idle && !loaded {
		return nil
	}
	b, err := startMatches(ctx, o, filepath.Join(dir, "waking"), r)
	if err != nil {
		return err
	}
	defer b.Close()
	woken := max(o.Sleepers, fewWaits)
	if idle {
		wake, err := b.suspendTogether(ctx, woken, "in an idle partition", r)
		if err != nil {
			return err
		}
		profiled := b.Network.Profiles.Take(ctx, "waking", o.Each)
		if err := errors.Join(wake(), profiled()); err != nil {
			return err
		}
	}
	if !loaded {
		return nil
	}
	return b.wakeUnderLoad(ctx, o, woken, r)
}

// wakeUnderLoad compares the latency of another processor's calls before and while one answer wakes many calls in
// their partition.
func (b *matchBench) wakeUnderLoad(ctx context.Context, o harness.Options, woken int, r *report.Report) error {
	home, err := b.Partition(ctx, socketByMatch)
	if err != nil {
		return err
	}
	other, err := b.PlaceSocket(ctx, "other", func(partition uint32) bool { return partition == home })
	if err != nil {
		return err
	}
	wake, err := b.suspendTogether(ctx, woken, "under load", r)
	if err != nil {
		return err
	}
	before, err := b.callOthers(ctx, other, func() error { return harness.Pause(ctx, o.Each) })
	if err != nil {
		return err
	}
	waking, err := b.callOthers(ctx, other, wake)
	if err != nil {
		return err
	}
	r.AddResource(1, "p99 of other calls before", before.P99, "ms")
	r.AddRatio(fmt.Sprintf("p99 of other calls, while %d calls wake / before", woken), waking.P99, before.P99)
	return nil
}

// suspendTogether suspends n calls with the same match. wake answers them, and reports the time until the last has ended.
func (b *matchBench) suspendTogether(ctx context.Context, n int, when string, r *report.Report) (wake func() error, err error) {
	report.Progress("suspending %d calls", n)
	shared := b.newMatches(1)
	ids, err := b.suspend(ctx, socketByMatch, slices.Repeat(shared, n))
	return func() error {
		began, match := time.Now(), strconv.Itoa(shared[0])
		if err := b.answer(ctx, match); err != nil {
			return err
		}
		err := b.returns(ctx, ids[n-1], match)
		r.AddResource(1, fmt.Sprintf("time to wake %d calls %s", n, when), time.Since(began).Seconds(), "s")
		return err
	}, err
}

// callOthers keeps some calls in flight until during returns.
func (b *matchBench) callOthers(ctx context.Context, socket string, during func() error) (report.Figure, error) {
	const longest = time.Hour
	loop, done := harness.NewLoop(longest), make(chan struct{})
	var callers errgroup.Group
	for range bystanders {
		callers.Go(func() error {
			for {
				select {
				case <-done:
					return nil
				default:
				}
				sent := time.Now()
				err := b.Call(ctx, b.Clients[0], socket)
				if loop.Record(sent, err); err != nil {
					return err
				}
			}
		})
	}
	err := during()
	close(done)
	err = errors.Join(err, callers.Wait())
	return loop.Figure(bystanders, 1), err
}
