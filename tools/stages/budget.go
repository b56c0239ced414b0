package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// These times count from the start of .ci/run.
const (
	warmBudget = 40 * time.Minute
	coldBudget = 55 * time.Minute
	stopTime   = 70 * time.Minute
)

const (
	// maxDeferrals is the number of runs in a row that may defer a job.
	maxDeferrals = 4
	// A stopped job has hung if it has taken this many times its usual duration.
	hungFactor = 3
	// native is the configuration of the jobs that need no other build than the fixed part's.
	native = "native"
)

var errStopped = errors.New("stopped at the time limit of CI")

// A rank is the reason to run a job. Jobs of a lower rank start first.
type rank int

const (
	rankFixed   rank = iota
	rankFailed       // it, or its setup, failed last time
	rankOverdue      // it has been deferred maxDeferrals times
	rankChanged      // its own files have changed since it passed
	rankWaiting
)

// required reports whether a job of this rank starts even if the budget has no time for it.
func (r rank) required() bool { return r <= rankOverdue }

// A budget is the policy of CI. It runs the fixed part, and then the other jobs that fit its time.
//
// It keeps two promises on each machine. Every job starts at least once in maxDeferrals+1 runs, and
// every run fails until a job that has failed passes.
type budget struct {
	record  *record
	commit  string // empty if the checkout has uncommitted changes
	start   time.Time
	reserve time.Duration // the time to leave for the tests that need root
	verify  bool          // there is no time limit, and passes on the same commit count

	deadline time.Time
	ranks    map[string]rank // by the name of the job
	saveErr  error
}

// run returns the results, and the jobs that it has deferred.
func (b *budget) run(ctx context.Context, s scheduler, plan []stage, jobs []job) ([]result, []job) {
	cold := b.record.Runs == 0
	b.record.beginRun(jobs)
	b.saveErr = b.record.save()
	jobs = b.ranked(plan, jobs)

	var deferred []job
	b.deadline = b.start.Add(warmBudget - b.reserve)
	switch {
	case b.verify:
		total := len(jobs)
		jobs = slices.DeleteFunc(jobs, b.passedOnThisCommit)
		fmt.Fprintf(s.out, "%d of %d jobs have already passed on this commit.\n", total-len(jobs), total)
	case cold:
		b.deadline = b.start.Add(coldBudget - b.reserve)
		var group string
		group, jobs, deferred = b.oneGroup(plan, jobs)
		fmt.Fprintf(s.out, "There is no record of earlier runs, so this one tests the group %s.\n", group)
	}
	if !b.verify {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadlineCause(ctx, b.start.Add(stopTime), errStopped)
		defer cancel()
	}

	s.policy = b
	results, unfinished := s.run(ctx, plan, jobs)
	for _, j := range unfinished {
		switch {
		case j.repeat: // the failure of its first run stands
		case j.stage.suite == "": // it only prepares other jobs
		case b.ranks[j.String()] <= rankFailed:
			results = append(results, result{job: j, err: fmt.Errorf("%w, and this job cannot be deferred", errStopped)})
		default:
			deferred = append(deferred, j)
		}
	}
	return results, deferred
}

// ranked stores the rank of each job, and returns the jobs in their order.
func (b *budget) ranked(plan []stage, jobs []job) []job {
	b.ranks = map[string]rank{}
	jobs = aloneLast(jobs)
	for i, j := range jobs {
		jobs[i].fixed = j.stage.fixed || j.stage.suite == test
		b.ranks[j.String()] = b.rankOf(jobs[i])
	}
	for _, s := range plan {
		if s.suite == "" && b.record.entryOf(job{stage: s}).Failed {
			b.requireSetup(plan, jobs, s.name)
		}
	}
	slices.SortStableFunc(jobs, func(x, y job) int {
		if x.fixed && y.fixed {
			return 0
		}
		return cmp.Or(cmp.Compare(b.ranks[x.String()], b.ranks[y.String()]), cmp.Compare(b.record.deferrals(y), b.record.deferrals(x)))
	})
	return jobs
}

func (b *budget) rankOf(j job) rank {
	last := b.record.entryOf(j)
	switch {
	case j.fixed:
		return rankFixed
	case last.Failed:
		return rankFailed
	case b.record.deferrals(j) >= maxDeferrals:
		return rankOverdue
	case last.Fingerprint != j.fingerprint:
		return rankChanged
	}
	return rankWaiting
}

// requireSetup repeats a setup stage that has failed. It requires the first job that needs the stage,
// because all of those jobs together may not fit a run.
func (b *budget) requireSetup(plan []stage, jobs []job, name string) {
	for _, j := range jobs {
		if slices.ContainsFunc(setupOf(plan, j.stage), func(s stage) bool { return s.name == name }) {
			b.ranks[j.String()] = min(b.ranks[j.String()], rankFailed)
			return
		}
	}
}

func (b *budget) passedOnThisCommit(j job) bool {
	last := b.record.entryOf(j)
	return !last.Failed && last.Commit == b.commit
}

// oneGroup selects the fixed part, and the jobs of the configuration that the commit's hash picks.
func (b *budget) oneGroup(plan []stage, jobs []job) (group string, selected, others []job) {
	groups := map[string]bool{}
	for _, j := range jobs {
		if !j.fixed {
			groups[configurationOf(plan, j.stage)] = true
		}
	}
	if names := slices.Sorted(maps.Keys(groups)); len(names) > 0 {
		group = names[int(sha256.Sum256([]byte(b.commit))[0])%len(names)]
	}
	for _, j := range jobs {
		if j.fixed || configurationOf(plan, j.stage) == group {
			selected = append(selected, j)
		} else {
			others = append(others, j)
		}
	}
	return group, selected, others
}

// configurationOf returns the name of the expensive build that a stage needs, or native.
func configurationOf(plan []stage, s stage) string {
	for _, needed := range setupOf(plan, s) {
		if needed.configuration {
			return needed.name
		}
	}
	return native
}

func (b *budget) admits(j job, setup []step) bool {
	if b.verify || j.repeat || b.ranks[j.String()].required() {
		return true
	}
	needed := b.record.usual(j)
	for _, next := range setup {
		needed += max(b.record.usual(next.job)-next.elapsed, 0)
	}
	return !time.Now().Add(needed).After(b.deadline)
}

func (b *budget) judge(r result) verdict {
	interrupted := errors.Is(r.err, context.Canceled)
	stoppedEarly := errors.Is(r.err, errStopped) && r.wall < hungFactor*b.record.usual(r.job)
	if interrupted || stoppedEarly {
		return postpone
	}
	b.record.add(r, b.commit)
	b.saveErr = cmp.Or(b.saveErr, b.record.save())
	if r.err != nil && r.stage.retry && !r.repeat {
		return runAgain
	}
	return accept
}
