package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

const progressInterval = 30 * time.Second

// A result describes a completed job.
type result struct {
	job
	summary
	wall, cpu time.Duration
	ended     time.Duration // since the start of the run
	log       string        // the file with the whole output
	err       error
	flaky     *result // the first run, if it failed and this one passed
}

type executor interface {
	execute(context.Context, job) result
}

// A policy decides which jobs run, and what their results mean.
type policy interface {
	// admits reports whether a job may start now, or after the setup that it still needs.
	admits(j job, setup []step) bool
	judge(result) verdict
}

// A step is a job that another one waits for.
type step struct {
	job
	elapsed time.Duration // 0 if it has not started
}

type verdict int

const (
	accept   verdict = iota // the result counts
	runAgain                // the result counts, unless a second run passes
	postpone                // the job counts as not run
)

// everything is the policy that runs each job once.
type everything struct{}

func (everything) admits(job, []step) bool { return true }
func (everything) judge(result) verdict    { return accept }

// A scheduler starts jobs in the order of its queue. It runs a setup stage when a job needs it.
type scheduler struct {
	executor executor
	policy   policy
	slots    int
	out      io.Writer

	plan      []stage
	queue     []job
	running   map[string]runningJob // by the name of the job
	passed    map[string]bool       // by the name of the job
	done      chan result
	results   []result
	postponed []job
}

type runningJob struct {
	job
	began time.Time
}

// run returns the results, and the jobs that did not run. The plan has the setup stages of the jobs.
func (s *scheduler) run(ctx context.Context, plan []stage, jobs []job) ([]result, []job) {
	began := time.Now()
	s.plan = plan
	s.queue = slices.Clone(jobs)
	s.running = map[string]runningJob{}
	s.passed = map[string]bool{}
	s.done = make(chan result)
	for {
		if ctx.Err() == nil {
			s.startJobs(ctx)
		}
		if len(s.running) == 0 {
			return s.results, append(s.postponed, s.queue...)
		}
		r := s.await()
		r.ended = time.Since(began)
		delete(s.running, r.String())
		s.finish(r)
	}
}

// startJobs starts every job and setup stage that can run now.
func (s *scheduler) startJobs(ctx context.Context) {
	for _, j := range slices.Clone(s.queue) {
		// The fixed part comes first in the queue. Nothing may take its slots.
		if !j.fixed && len(s.queue) > 0 && s.queue[0].fixed {
			return
		}
		setup := s.missingSetup(j)
		if !s.policy.admits(j, setup) {
			continue
		}
		for _, next := range setup {
			if len(s.missingSetup(next.job)) == 0 {
				s.startIfFree(ctx, next.job)
			}
		}
		if len(setup) > 0 {
			continue
		}
		s.startIfFree(ctx, j)
		if j.alone {
			return // it runs now, or when the running jobs have completed
		}
	}
}

// missingSetup returns the stages that must pass before a job can start.
func (s *scheduler) missingSetup(j job) []step {
	var steps []step
	for _, needed := range setupOf(s.plan, j.stage) {
		if s.passed[needed.name] {
			continue
		}
		next := step{job: job{stage: needed, fixed: j.fixed}}
		if r, ok := s.running[needed.name]; ok {
			next.elapsed = time.Since(r.began)
		}
		steps = append(steps, next)
	}
	return steps
}

func (s *scheduler) startIfFree(ctx context.Context, j job) {
	if len(s.running) >= s.slots {
		return
	}
	for name, other := range s.running {
		bothHeavy := j.stage.heavy && other.stage.heavy
		if name == j.String() || j.alone || other.alone || bothHeavy {
			return
		}
	}
	s.queue = slices.DeleteFunc(s.queue, func(queued job) bool { return queued.String() == j.String() })
	s.running[j.String()] = runningJob{j, time.Now()}
	go func() { s.done <- s.executor.execute(ctx, j) }()
}

// await returns the next result. During a long wait, it prints the running jobs.
func (s *scheduler) await() result {
	for {
		select {
		case r := <-s.done:
			return r
		case <-time.After(progressInterval):
			var jobs []string
			for name, r := range s.running {
				jobs = append(jobs, fmt.Sprintf("%s (%.0f s)", name, time.Since(r.began).Seconds()))
			}
			slices.Sort(jobs)
			fmt.Fprintf(s.out, "busy  %s\n", strings.Join(jobs, ", "))
		}
	}
}

func (s *scheduler) finish(r result) {
	switch s.policy.judge(r) {
	case postpone:
		s.postponed = append(s.postponed, r.job)
		return
	case runAgain:
		again := r.job
		again.alone, again.repeat = true, true
		s.queue = append(s.queue, again)
	case accept:
	}
	if r.repeat {
		i := slices.IndexFunc(s.results, func(first result) bool { return first.String() == r.String() })
		if first := s.results[i]; r.err == nil {
			r.flaky = &first
		}
		s.results = slices.Delete(s.results, i, i+1)
	}
	s.results = append(s.results, r)
	s.passed[r.String()] = r.err == nil
	switch {
	case r.err == nil:
		fmt.Fprintf(s.out, "pass  %s (%.0f s)\n", r.job, r.wall.Seconds())
	case errors.Is(r.err, context.Canceled): // the user has interrupted the run
	default:
		fmt.Fprintf(s.out, "FAIL  %s: %v\n%s\n", r.job, r.err, r.failures)
		s.dropDependents(r.job)
	}
}

// dropDependents removes the queued jobs that need a failed job, and fails each of their stages once.
func (s *scheduler) dropDependents(failed job) {
	dropped := map[string]bool{}
	s.queue = slices.DeleteFunc(s.queue, func(j job) bool {
		if !slices.ContainsFunc(s.missingSetup(j), func(next step) bool { return next.String() == failed.String() }) {
			return false
		}
		if !dropped[j.stage.name] {
			dropped[j.stage.name] = true
			s.results = append(s.results, result{job: job{stage: j.stage}, err: fmt.Errorf("not run, because the stage %s failed", failed)})
		}
		return true
	})
}
