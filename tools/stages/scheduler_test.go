package main

import (
	"context"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// An executorFunc runs a job in the time of a synctest bubble. It returns its duration and failure.
type executorFunc func(job) (time.Duration, error)

func (f executorFunc) execute(ctx context.Context, j job) result {
	began := time.Now()
	duration, err := f(j)
	select {
	case <-time.After(duration):
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	r := result{job: j, wall: time.Since(began), err: err}
	if err != nil {
		r.failures = "the log of " + j.String()
	}
	return r
}

var errPlanted = errors.New("failed")

// jobsOf returns the jobs of the stages that belong to a suite. Their field each has the items themselves.
func jobsOf(plan []stage) []job {
	var jobs []job
	for _, s := range plan {
		for item := range strings.SplitSeq(s.each, " ") {
			if s.suite != "" {
				jobs = append(jobs, job{stage: s, item: item, alone: item == "alone"})
			}
		}
	}
	return jobs
}

func TestScheduler(t *testing.T) {
	for name, c := range map[string]struct {
		plan []stage
		want string // the start or the failure of each job
	}{
		"fills its slots in order": {
			[]stage{{name: "a", suite: test, each: "1 2 3"}, {name: "b", suite: test}},
			"a 1: 0s; a 2: 0s; a 3: 1s; b: 1s",
		},
		"runs one heavy job at a time": {
			[]stage{{name: "a", suite: test, heavy: true}, {name: "b", suite: test, heavy: true}, {name: "c", suite: test}},
			"a: 0s; b: 1s; c: 0s",
		},
		"runs the setup once, in its order": {
			[]stage{{name: "a"}, {name: "b", after: []string{"a"}}, {name: "c", suite: test, each: "1 2", after: []string{"b"}}},
			"a: 0s; b: 1s; c 1: 2s; c 2: 2s",
		},
		"does not let a later job's build delay a test": {
			[]stage{{name: "build", heavy: true}, {name: "a", suite: test, heavy: true}, {name: "b", suite: test, after: []string{"build"}}},
			"a: 0s; b: 2s; build: 1s",
		},
		"runs nothing beside a job that needs real time": {
			[]stage{{name: "a", suite: test, each: "1 alone 2"}},
			"a 1: 0s; a 2: 2s; a alone: 1s",
		},
		"continues after a failure": {
			[]stage{{name: "bad"}, {name: "b", after: []string{"bad"}}, {name: "c", suite: test, each: "1 2", after: []string{"b"}}, {name: "d", suite: test, each: "bad good"}},
			"bad: failed; c: not run, because the stage bad failed; d bad: failed; d good: 1s",
		},
		"repeats no job outside CI": {
			[]stage{{name: "a", suite: test, each: "bad", retry: true}, {name: "b", suite: test}},
			"a bad: failed; b: 0s",
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := scheduler{policy: everything{}, slots: 2, out: io.Discard, executor: executorFunc(func(j job) (time.Duration, error) {
				if strings.Contains(j.String(), "bad") && !j.repeat {
					return time.Second, errPlanted
				}
				return time.Second, nil
			})}
			results, _ := s.run(t.Context(), c.plan, jobsOf(c.plan))
			var lines []string
			for _, r := range results {
				outcome := (r.ended - r.wall).String()
				if r.err != nil {
					outcome = r.err.Error()
				}
				lines = append(lines, r.String()+": "+outcome)
			}
			slices.Sort(lines)
			if got := strings.Join(lines, "; "); got != c.want {
				t.Errorf("%s: got %q, want %q", name, got, c.want)
			}
		})
	}
}

func TestAStageMustListEachOfItsTestsOnce(t *testing.T) {
	for each, want := range map[string]string{"echo 1 2": "", "true": "found no tests", "echo 1 2 1": "1 is listed twice", "echo 1; false": "exit status 1"} {
		_, err := listJobs(t.Context(), []stage{{name: "a", each: each}}, []string{"a"}, regexp.MustCompile(""))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", each, err, want)
		}
	}
}

func TestTheTestsThatNeedRealTimeRunAlone(t *testing.T) {
	items := realTimeItems(realTimeFile)
	plan := []stage{{name: "a", suite: test, each: "echo " + strings.Join(items, " ") + " other"}}
	jobs, err := listJobs(t.Context(), plan, []string{"test", "check"}, regexp.MustCompile(""))
	if err != nil || len(items) == 0 {
		t.Fatal(items, err)
	}
	for i, j := range aloneLast(jobs) {
		if j.alone != (i > 0) || j.alone == (j.item == "other") {
			t.Errorf("job %d is %s, and alone is %v", i, j, j.alone)
		}
	}
	plan[0].each = "echo other"
	if _, err := listJobs(t.Context(), plan, []string{"test", "check"}, regexp.MustCompile("")); err == nil {
		t.Error("a name without a test was accepted")
	}
}

func TestLongWaitPrintsTheRunningJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		s := scheduler{out: &out, done: make(chan result), running: map[string]runningJob{"b": {began: time.Now()}, "a": {began: time.Now().Add(-time.Second)}}}
		time.AfterFunc(progressInterval+time.Second, func() { s.done <- result{} })
		s.await()
		if want := "busy  a (31 s), b (30 s)\n"; out.String() != want {
			t.Errorf("got %q, want %q", &out, want)
		}
	})
}
