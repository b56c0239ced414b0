package calls

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
)

const (
	commandName = "flowcli task run, whole process"
	commitName  = "first call on a new commit"
	commitTries = 5
)

// people measures what somebody at a terminal waits for.
func people(ctx context.Context, o harness.Options, w *harness.Network, r *report.Report) error {
	if o.Wants(commandName) {
		f, err := commands(ctx, w, o.Each)
		if err != nil {
			return fmt.Errorf("%s: %w", commandName, err)
		}
		r.Add(len(w.Nodes), f)
	}
	if o.Wants(commitName) {
		f, err := commits(ctx, w)
		if err != nil {
			return fmt.Errorf("%s: %w", commitName, err)
		}
		r.Add(len(w.Nodes), f)
	}
	return nil
}

func commands(ctx context.Context, w *harness.Network, d time.Duration) (report.Figure, error) {
	var failed error
	f := harness.ClosedLoop(ctx, 1, d, 1, func(ctx context.Context, _ int) error {
		err := w.Flowcli(ctx, harness.PythonResult, "task", "run", "-s", harness.SocketPython, "-d", harness.Payload)
		if failed == nil {
			failed = err
		}
		return err
	})
	f.What = commandName
	return f, failed
}

// commits makes one commit after the other that leaves the requirements alone,
// and measures from `flowcli spawn` to the first answer of the new code.
func commits(ctx context.Context, w *harness.Network) (report.Figure, error) {
	h := hdrhistogram.New(harness.HistogramMin, harness.HistogramMax, harness.HistogramDigits)
	begun := time.Now()
	for i := range commitTries + 1 {
		if err := commit(ctx, w, "bench_commit.py", fmt.Sprintf("def which():\n    return 'commit %d'\n", i)); err != nil {
			return report.Figure{}, err
		}
		begin := time.Now()
		if err := w.Flowcli(ctx, "", "spawn", "-g", "file://"+harness.RepositoryIn(w.Dir), "-m", "bench_commit", "-n", "bench.commit", "-w", "1"); err != nil {
			return report.Figure{}, err
		}
		if err := w.Flowcli(ctx, fmt.Sprintf("commit %d", i), "task", "run", "-s", "bench_commit.which"); err != nil {
			return report.Figure{}, err
		}
		if i == 0 {
			continue // there was no such processor
		}
		_ = h.RecordValue(time.Since(begin).Microseconds())
	}
	f := harness.FigureOf(h, 1, 1, time.Since(begun), new(harness.Failures))
	f.What = commitName
	return f, nil
}

// commit puts a file of a text into the repository.
func commit(ctx context.Context, w *harness.Network, file, text string) error {
	dir := harness.RepositoryIn(w.Dir)
	if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644); err != nil {
		return err
	}
	for _, args := range [][]string{{"add", "-A"}, {"-c", "user.name=example", "-c", "user.email=example@example.invalid", "commit", "-q", "-m", "Another one"}} {
		cmd := exec.CommandContext(ctx, "git", args...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("git %s: %w\n%s", args[0], err, out)
		}
	}
	return nil
}
