package main

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// A machine simulates CI runs that share a record. Its maps use the names of jobs.
type machine struct {
	t      *testing.T
	file   string
	plan   []stage
	slots  int
	commit string
	verify bool

	minutes  map[string]int    // the default is the stage's estimate, or else one minute
	files    map[string]string // fingerprints
	failures map[string]int    // the number of times that a job will fail
}

const always = 1000

func newMachine(t *testing.T, plan ...stage) *machine {
	return &machine{t: t, file: filepath.Join(t.TempDir(), recordFile), plan: plan, slots: 1, commit: "c1",
		minutes: map[string]int{}, files: map[string]string{}, failures: map[string]int{}}
}

// An outcome describes a simulated run.
type outcome struct {
	started, deferred []string
	elapsed           time.Duration
	results           []result
	report            string
	err               error
}

func (m *machine) run() (o outcome) {
	synctest.Test(m.t, func(t *testing.T) {
		history, err := loadRecord(m.file)
		if err != nil {
			t.Fatal(err)
		}
		jobs := jobsOf(m.plan)
		for i, j := range jobs {
			jobs[i].fingerprint = m.files[j.String()]
		}
		var mu sync.Mutex
		s := scheduler{slots: m.slots, out: io.Discard, executor: executorFunc(func(j job) (time.Duration, error) {
			mu.Lock()
			defer mu.Unlock()
			name := j.String()
			o.started = append(o.started, name)
			duration := max(j.stage.usual, time.Minute)
			if m.minutes[name] > 0 {
				duration = time.Duration(m.minutes[name]) * time.Minute
			}
			if m.failures[name] > 0 {
				m.failures[name]--
				return duration, errPlanted
			}
			return duration, nil
		})}
		b := &budget{record: history, commit: m.commit, start: time.Now(), verify: m.verify}
		results, deferred := b.run(t.Context(), s, m.plan, jobs)
		if b.saveErr != nil {
			t.Fatal(b.saveErr)
		}
		for _, j := range deferred {
			o.deferred = append(o.deferred, j.String())
		}
		var out strings.Builder
		o.err = report(&out, results, "", 0)
		o.results, o.report, o.elapsed = results, out.String(), time.Since(b.start)
	})
	return o
}

// warmUp runs every job once, so that the record has their durations.
func (m *machine) warmUp() *machine {
	m.verify, m.commit = true, "c0"
	if o := m.run(); o.err != nil {
		m.t.Fatal(o.err)
	}
	m.verify, m.commit = false, "c1"
	return m
}

// expect runs CI, and checks which jobs start and whether it passes.
func (m *machine) expect(started string, passes bool) outcome {
	m.t.Helper()
	o := m.run()
	if got := strings.Join(o.started, ", "); got != started || (o.err == nil) != passes {
		m.t.Fatalf("started %q with error %v; want %q, and passes = %v", got, o.err, started, passes)
	}
	return o
}

func fixedStage(minutes time.Duration) stage {
	return stage{name: "unit", suite: test, usual: minutes * time.Minute}
}

func otherStage(name, items string, minutes time.Duration, after ...string) stage {
	return stage{name: name, suite: check, each: items, usual: minutes * time.Minute, after: after}
}

func TestTheJobsThatHaveWaitedLongestFillTheBudget(t *testing.T) {
	m := newMachine(t, fixedStage(20), otherStage("e2e", "a b c d e", 10)).warmUp()
	o := m.expect("unit, e2e a, e2e b", true)
	if want := []string{"e2e c", "e2e d", "e2e e"}; !slices.Equal(o.deferred, want) || o.elapsed != warmBudget {
		t.Errorf("deferred %q after %v", o.deferred, o.elapsed)
	}
	m.expect("unit, e2e c, e2e d", true)
	m.expect("unit, e2e e, e2e a", true)
}

func TestFailedJobsGoFirstAndThenChangedOnes(t *testing.T) {
	m := newMachine(t, fixedStage(10), otherStage("e2e", "a b c d", 10)).warmUp()
	m.failures["e2e c"] = 1
	m.expect("unit, e2e a, e2e b, e2e c", false)
	m.files["e2e b"] = "edited"
	m.expect("unit, e2e c, e2e b, e2e d", true)
	m.expect("unit, e2e a, e2e b, e2e c", true)
}

func TestAJobStartsOnlyIfItsSetupFitsToo(t *testing.T) {
	m := newMachine(t, stage{name: "wasm", usual: 8 * time.Minute}, fixedStage(30), otherStage("sim", "", 3, "wasm"), otherStage("e2e", "", 3)).warmUp()
	m.expect("unit, e2e", true)
	m.minutes["unit"] = 29
	m.expect("unit, wasm, sim", true)
}

func TestOtherJobsWaitUntilTheFixedPartHasStarted(t *testing.T) {
	m := newMachine(t, otherStage("e2e", "", 1), stage{name: "unit", suite: test, heavy: true}, stage{name: "lint", suite: check, fixed: true, heavy: true})
	m.slots = 4
	for _, r := range m.run().results {
		if start := r.ended - r.wall; (start == 0) != (r.String() == "unit") {
			t.Errorf("%s started after %v", r.job, start)
		}
	}
}

func TestWithoutARecordTheCommitPicksOneConfiguration(t *testing.T) {
	runs := map[string]bool{}
	for i := range 30 {
		m := newMachine(t, stage{name: "wasm", configuration: true}, stage{name: "race-build", configuration: true}, fixedStage(45),
			otherStage("sim", "", 9, "wasm"), otherStage("race", "", 9, "race-build"), otherStage("e2e", "a b c", 5))
		m.commit = fmt.Sprint(i)
		o := m.run()
		if o.elapsed != coldBudget || o.err != nil {
			t.Errorf("%q took %v: %v", o.started, o.elapsed, o.err)
		}
		runs[strings.Join(o.started, ", ")+" | "+fmt.Sprint(len(o.deferred))] = true
	}
	want := []string{"unit, e2e a, e2e b | 3", "unit, race-build, race | 4", "unit, wasm, sim | 4"}
	if got := slices.Sorted(maps.Keys(runs)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAFailureInTheFixedPartAlwaysFailsTheRun(t *testing.T) {
	plan, err := planOf(slices.Concat(setup, stages), []string{"test", "check"})
	if err != nil {
		t.Fatal(err)
	}
	for i := range plan {
		plan[i].each = ""
	}
	for _, name := range strings.Fields("unit journeys python layout tooling unit-rest go-sdk flownode released-data lint-go lint-python lint-ui") {
		m := newMachine(t, plan...)
		m.slots = 4
		m.minutes["binaries"] = 56 // the budget has ended before the first test
		m.failures[name] = always
		for range 2 { // without a record, and with one
			o := m.run()
			if o.err == nil || !strings.Contains(o.err.Error(), "  "+name+" (failed)") || len(o.deferred) == 0 {
				t.Errorf("a failure of %s gave %v", name, o.err)
			}
			if slices.Contains(o.started, "wasm") || slices.Contains(o.started, "race-build") || slices.Contains(o.started, "release-env") {
				t.Errorf("the fixed part needs another build: %q", o.started)
			}
		}
	}
}

// The durations and changes are random, so some machines have no time for any other job.
func TestAFailureInADeferredJobFailsOneOfFiveRunsAndEveryLaterOne(t *testing.T) {
	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 0))
		m := newMachine(t, stage{name: "wasm", configuration: true, usual: 6 * time.Minute}, fixedStage(time.Duration(10+random.IntN(32))),
			otherStage("sim", "", 5, "wasm"), otherStage("e2e", "a b c d e f g h alone", 4))
		m.slots = 2
		names := []string{"wasm", "sim", "e2e a", "e2e h", "e2e alone"}
		next := func() outcome {
			m.commit = fmt.Sprint(random.Int())
			for _, item := range strings.Fields("a b c d e f g") {
				if random.IntN(2) == 0 {
					m.files["e2e "+item] = m.commit
				}
			}
			return m.run()
		}
		for range random.IntN(4) {
			next()
		}
		broken := names[random.IntN(len(names))]
		m.failures[broken] = always
		found := false
		for run := 1; run <= 8; run++ {
			failed := next().err != nil
			if !failed && (found || run == 5) {
				t.Fatalf("seed %d: run %d passed although %s fails", seed, run, broken)
			}
			found = failed
		}
		m.failures[broken] = 0
		if o := next(); o.err != nil {
			t.Errorf("seed %d: the fix of %s gave %v", seed, broken, o.err)
		}
	}
}

func TestAFailedBuildFailsEveryLaterRun(t *testing.T) {
	m := newMachine(t, stage{name: "wasm"}, fixedStage(30), otherStage("sim", "a b", 1, "wasm")).warmUp()
	m.failures["wasm"] = 2
	m.expect("unit, wasm", false)
	m.minutes["unit"] = 45
	m.expect("unit, wasm", false)
	m.expect("unit, wasm, sim a", true)
	m.expect("unit", true)
}

func TestARenamedJobKeepsItsFailure(t *testing.T) {
	m := newMachine(t, fixedStage(30), otherStage("ui", "a,b c", 5)).warmUp()
	m.failures["ui a,b"] = 1
	m.expect("unit, ui a,b, ui c", false)
	m.plan[1].each = "a b c"
	m.minutes["unit"] = 45
	m.expect("unit, ui a, ui b", true)
}

func TestTheTimeLimitStopsEverything(t *testing.T) {
	start := func() *machine { return newMachine(t, fixedStage(10), otherStage("e2e", "a b", 25)).warmUp() }

	t.Run("a slow job is deferred", func(t *testing.T) {
		m := start()
		m.minutes["e2e a"] = 500
		if o := m.expect("unit, e2e a", true); o.elapsed != stopTime || !slices.Equal(o.deferred, []string{"e2e a", "e2e b"}) {
			t.Errorf("deferred %q after %v", o.deferred, o.elapsed)
		}
	})
	t.Run("a job that takes three times its usual time fails", func(t *testing.T) {
		m := newMachine(t, fixedStage(10), otherStage("e2e", "", 20)).warmUp()
		m.minutes["e2e"] = 500
		m.expect("unit, e2e", false)
	})
	t.Run("the fixed part is not deferred", func(t *testing.T) {
		m := newMachine(t, fixedStage(30))
		m.minutes["unit"] = 71
		m.expect("unit", false)
	})
	t.Run("a job that failed last time is not deferred", func(t *testing.T) {
		m := start()
		m.failures["e2e a"] = 1
		m.expect("unit, e2e a", false)
		m.minutes["unit"] = 60
		m.expect("unit, e2e a", false)
	})
}

func TestAMarkedJobThatFailsRunsOnceMoreAlone(t *testing.T) {
	browser := otherStage("browser", "", 1)
	browser.retry = true
	m := newMachine(t, browser, otherStage("e2e", "", 39))
	m.slots = 4
	m.warmUp()

	m.failures["browser"] = 1
	o := m.run()
	if o.err != nil || !strings.Contains(o.report, "FLAKY  browser") || !strings.Contains(o.report, "the log of browser") || !strings.Contains(o.report, "2 passed, 0 failed") {
		t.Errorf("got %v:\n%s", o.err, o.report)
	}
	if o.elapsed != 40*time.Minute {
		t.Errorf("the second run did not wait for the other job: %v", o.elapsed)
	}

	m.failures["browser"] = 2
	if o := m.run(); o.err == nil || strings.Contains(o.report, "FLAKY") || len(o.started) != 3 {
		t.Errorf("started %q, and got %v:\n%s", o.started, o.err, o.report)
	}
	m.failures["e2e"] = 1
	if o := m.run(); o.err == nil || len(o.started) != 2 {
		t.Errorf("a job without the mark: started %q, and got %v", o.started, o.err)
	}
}

func TestVerifyRunsWhatHasNotPassedOnTheCommit(t *testing.T) {
	m := newMachine(t, fixedStage(10), otherStage("e2e", "a b c d e", 30)).warmUp()
	m.expect("unit, e2e a", true)
	m.verify = true
	m.failures["e2e c"] = 1
	m.expect("e2e b, e2e c, e2e d, e2e e", false)
	m.expect("e2e c", true)
	m.expect("", true)
	m.commit = "c2"
	if o := m.run(); len(o.started) != 6 {
		t.Errorf("another commit started only %q", o.started)
	}
}

func TestADamagedRecordIsAnError(t *testing.T) {
	file := filepath.Join(t.TempDir(), recordFile)
	os.WriteFile(file, []byte(`{"runs": 3, "jo`), 0o644)
	if _, err := loadRecord(file); err == nil || !strings.Contains(err.Error(), "delete "+file) {
		t.Errorf("got %v", err)
	}
}
