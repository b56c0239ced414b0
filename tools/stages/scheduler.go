package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"
)

const progressInterval = 30 * time.Second

// A job is one run of a stage's script.
type job struct {
	stage stage
	item  string
}

func (j job) String() string { return strings.TrimSpace(j.stage.name + " " + j.item) }

// A result describes a completed job.
type result struct {
	job
	summary
	wall, cpu time.Duration
	log       string // the file with the whole output
	err       error
}

type executor interface {
	list(context.Context, stage) ([]string, error)
	execute(context.Context, job) result
}

// A scheduler starts jobs in the order of the plan, as soon as the stages that they need have passed.
type scheduler struct {
	executor executor
	slots    int
	filter   *regexp.Regexp
	out      io.Writer

	queued    map[string][]job // by stage; a stage has an entry once its jobs are listed
	remaining map[string]int   // queued and running jobs
	failed    map[string]bool
	results   []result
}

func (s *scheduler) run(ctx context.Context, plan []stage) []result {
	s.queued, s.remaining, s.failed = map[string][]job{}, map[string]int{}, map[string]bool{}
	done := make(chan result)
	running, heavy := map[string]time.Time{}, false
	for {
		for _, st := range plan {
			if ctx.Err() != nil || slices.ContainsFunc(st.after, s.unfinished) {
				continue
			}
			if _, listed := s.queued[st.name]; !listed {
				s.enqueue(ctx, st)
			}
			for len(s.queued[st.name]) > 0 && len(running) < s.slots && !(heavy && st.heavy) {
				next := s.queued[st.name][0]
				s.queued[st.name] = s.queued[st.name][1:]
				running[next.String()], heavy = time.Now(), heavy || st.heavy
				go func() { done <- s.executor.execute(ctx, next) }()
			}
		}
		if len(running) == 0 {
			return s.results
		}
		r := s.await(done, running)
		delete(running, r.String())
		heavy = heavy && !r.stage.heavy
		s.remaining[r.stage.name]--
		if ctx.Err() == nil {
			s.record(r)
		}
	}
}

// await returns the next result. During a long wait, it prints the running jobs.
func (s *scheduler) await(done <-chan result, running map[string]time.Time) result {
	for {
		select {
		case r := <-done:
			return r
		case <-time.After(progressInterval):
			var jobs []string
			for name, start := range running {
				jobs = append(jobs, fmt.Sprintf("%s (%.0f s)", name, time.Since(start).Seconds()))
			}
			slices.Sort(jobs)
			fmt.Fprintf(s.out, "busy  %s\n", strings.Join(jobs, ", "))
		}
	}
}

func (s *scheduler) unfinished(name string) bool {
	_, listed := s.queued[name]
	return !listed || s.remaining[name] > 0
}

func (s *scheduler) enqueue(ctx context.Context, st stage) {
	items, err := s.items(ctx, st)
	s.queued[st.name], s.remaining[st.name] = nil, len(items)
	for _, item := range items {
		s.queued[st.name] = append(s.queued[st.name], job{st, item})
	}
	if err != nil {
		s.record(result{job: job{stage: st}, err: err})
	}
}

func (s *scheduler) items(ctx context.Context, st stage) ([]string, error) {
	for _, name := range st.after {
		if s.failed[name] {
			return nil, fmt.Errorf("not run, because the stage %s failed", name)
		}
	}
	if st.each == "" {
		return []string{""}, nil
	}
	items, err := s.executor.list(ctx, st)
	if err != nil {
		return nil, err
	}
	if items = slices.DeleteFunc(items, func(item string) bool { return !s.filter.MatchString(item) }); len(items) == 0 {
		return nil, errors.New("found no tests")
	}
	if len(slices.Compact(slices.Sorted(slices.Values(items)))) < len(items) {
		return nil, errors.New("a test is listed twice")
	}
	return items, nil
}

func (s *scheduler) record(r result) {
	s.results = append(s.results, r)
	if r.err == nil {
		fmt.Fprintf(s.out, "pass  %s (%.0f s)\n", r.job, r.wall.Seconds())
		return
	}
	s.failed[r.stage.name] = true
	fmt.Fprintf(s.out, "FAIL  %s: %v\n%s\n", r.job, r.err, r.failures)
}
