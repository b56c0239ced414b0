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

// fakeExecutor takes one second of the bubble's time for each job, and returns the job's start as its wall time.
type fakeExecutor struct{ began time.Time }

func (fakeExecutor) list(_ context.Context, s stage) ([]string, error) {
	return strings.Fields(s.each), nil
}

func (f fakeExecutor) execute(_ context.Context, j job) result {
	r := result{job: j, wall: time.Since(f.began)}
	<-time.After(time.Second)
	if j.item == "bad" {
		r.err = errors.New("failed")
	}
	return r
}

func TestScheduler(t *testing.T) {
	for name, c := range map[string]struct {
		plan []stage
		want string
	}{
		"fills its slots in order":     {[]stage{{name: "a", each: "1 2 3"}, {name: "b"}}, "a 1: 0s; a 2: 0s; a 3: 1s; b: 1s"},
		"runs one heavy job at a time": {[]stage{{name: "a", heavy: true}, {name: "b", heavy: true}, {name: "c"}}, "a: 0s; b: 1s; c: 0s"},
		"waits for every needed job":   {[]stage{{name: "a", each: "1 2 3"}, {name: "b", after: []string{"a"}}}, "a 1: 0s; a 2: 0s; a 3: 1s; b: 2s"},
		"fails a stage without tests":  {[]stage{{name: "a", each: " "}}, "a: found no tests"},
		"fails a repeated test":        {[]stage{{name: "a", each: "1 2 1"}}, "a: a test is listed twice"},
		"continues after a failure": {
			[]stage{{name: "a", each: "bad good"}, {name: "b", after: []string{"a"}}, {name: "c", after: []string{"b"}}, {name: "d"}},
			"a bad: failed; a good: 0s; b: not run, because the stage a failed; c: not run, because the stage b failed; d: 1s",
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := scheduler{executor: fakeExecutor{time.Now()}, slots: 2, filter: regexp.MustCompile(""), out: io.Discard}
			var lines []string
			for _, r := range s.run(t.Context(), c.plan) {
				outcome := r.wall.String()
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

func TestLongWaitPrintsTheRunningJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		done := make(chan result)
		time.AfterFunc(progressInterval+time.Second, func() { done <- result{} })
		(&scheduler{out: &out}).await(done, map[string]time.Time{"b": time.Now(), "a": time.Now().Add(-time.Second)})
		if want := "busy  a (31 s), b (30 s)\n"; out.String() != want {
			t.Errorf("got %q, want %q", &out, want)
		}
	})
}
