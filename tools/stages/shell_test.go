package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	if os.Args[0] == reaperName {
		os.Exit(reap(os.Args[1:]))
	}
	os.Exit(m.Run())
}

func newShell(t *testing.T) shell {
	return shell{bin: t.TempDir(), cache: t.TempDir(), timeout: time.Hour}
}

func TestAnyFailingCommandFailsTheRun(t *testing.T) {
	for script, fails := range map[string]bool{"true": false, "false; true": true, "false | cat": true, "echo $UNSET_NAME": true, "kill -9 $$": true} {
		r := newShell(t).execute(t.Context(), job{stage: stage{name: "a", script: script}})
		if err := report(io.Discard, []result{r}, "", 0); (err != nil) != fails {
			t.Errorf("%s: got %v", script, err)
		}
	}
}

func TestReportEndsWithTheLastLinesOfAFailedJob(t *testing.T) {
	var results []result
	for _, script := range []string{"echo passed job", "seq -f 'line %g.' 100; echo; false"} {
		results = append(results, newShell(t).execute(t.Context(), job{stage: stage{name: "a", script: script}}))
	}
	var out strings.Builder
	if err := report(&out, results, "", 0); err == nil {
		t.Error("the run passed")
	}
	got := out.String()
	if !strings.Contains(got, "FAIL  a: exit status 1\n  line 86.\n") || !strings.HasSuffix(got, "  line 100.\n\nJobs: 1 passed, 1 failed\n") || strings.Contains(got, "passed job") {
		t.Errorf("got:\n%s", got)
	}
}

func TestTheSummaryOfAPassingRunIsShort(t *testing.T) {
	var results []result
	for i := range 30 {
		name := strconv.Itoa(i)
		results = append(results, result{job: job{stage: stage{name: name}}, summary: summarize("skipped 'reason " + name + "'")})
	}
	var out strings.Builder
	if err := report(&out, results, "test.txt", 0); err != nil || strings.Count(out.String(), "\n") > 15 || !strings.Contains(out.String(), "Skipped tests: 30\n") {
		t.Errorf("got %v:\n%s", err, &out)
	}
	if text := string(details(results, nil, 0)); strings.Count(text, "reason ") != 30 {
		t.Errorf("the details lack a reason:\n%s", text)
	}
}

func TestARunWithoutJobsSavesItsDetails(t *testing.T) {
	base := filepath.Join(t.TempDir(), "logs", "test-root")
	err := saveDetails(base, nil, []byte("nothing ran"))
	if got, _ := os.ReadFile(base + ".txt"); err != nil || string(got) != "nothing ran" {
		t.Errorf("got %q and %v", got, err)
	}
}

func TestJobLeavesNoProcess(t *testing.T) {
	r := newShell(t).execute(t.Context(), job{stage: stage{name: "a", script: "set -m; tail -f /dev/null & echo $!"}})
	pid, err := strconv.Atoi(strings.TrimSpace(r.failures))
	if err != nil || r.err != nil {
		t.Fatal(err, r.err)
	}
	if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
		t.Errorf("process %d still exists: %v", pid, err)
	}
}

func TestJobThatHangsTimesOut(t *testing.T) {
	sh := newShell(t)
	sh.timeout = 50 * time.Millisecond
	if r := sh.execute(t.Context(), job{stage: stage{name: "a", script: "tail -f /dev/null | cat"}}); r.err == nil || r.err.Error() != "timed out after 50ms" {
		t.Errorf("got %v", r.err)
	}
}

func TestClonesShareACompleteEnvironmentWithTheSameKey(t *testing.T) {
	sh := newShell(t)
	for _, c := range []struct{ key, content, want string }{{"1", "broken", ""}, {"1", "first", "first"}, {"1", "second", "first"}, {"2", "third", "third"}} {
		sh.bin = t.TempDir()
		t.Setenv("CONTENT", c.content)
		r := sh.execute(t.Context(), job{stage: stage{name: "a-env", key: "echo " + c.key, script: `mkdir "$1"; printf $CONTENT >"$1/file"; [ $CONTENT != broken ]`}})
		if got, _ := os.ReadFile(filepath.Join(sh.bin, "env/a/file")); string(got) != c.want || (r.err != nil) != (c.want == "") {
			t.Errorf("%+v: got %q and %v", c, got, r.err)
		}
	}
}
