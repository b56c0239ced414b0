package python

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	celeryCode    = "sim/features/testdata/celery"
	celeryWorkers = "4"
)

// CeleryLoads runs one Celery application on its own prefork worker with Redis, and then on each
// network. Redis syncs every write, as a node does.
func CeleryLoads(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("celery") {
		return nil
	}
	celery, noCelery := chaos.FindCelery(o.Bin)
	_, noRedis := exec.LookPath("redis-server")
	if err := errors.Join(noCelery, noRedis); err != nil {
		report.Progress("celery: SKIPPED, %v", err)
		return nil
	}
	baseline, err := celeryOnRedis(ctx, o, celery.Python, filepath.Join(dir, "celery-redis"))
	if err != nil {
		return fmt.Errorf("run Celery on Redis: %w", err)
	}
	for _, f := range baseline {
		f.What += ", prefork and Redis"
		r.Add(0, f)
	}
	for _, n := range o.Nodes {
		figures, err := celeryOnNetwork(ctx, o, celery, filepath.Join(dir, fmt.Sprint("celery-", n)), n)
		if err != nil {
			return fmt.Errorf("run Celery on %d nodes: %w", n, err)
		}
		for i, f := range figures {
			r.Add(n, f)
			r.AddResource(n, f.What+" / prefork and Redis", 100*f.PerSec/baseline[i].PerSec, "%")
		}
	}
	return nil
}

func celeryOnNetwork(ctx context.Context, o harness.Options, celery chaos.Celery, dir string, n int) ([]report.Figure, error) {
	w, err := harness.StartNetwork(ctx, o, dir, n)
	if err != nil {
		return nil, err
	}
	defer w.Close()
	if err := deployCelery(ctx, w, celery); err != nil {
		return nil, err
	}
	return publishCeleryTasks(ctx, o, celery.Python, celeryBroker(w))
}

func celeryBroker(w *harness.Network) string { return "FLOW_API=" + strings.Join(w.Addresses(), ",") }

func deployCelery(ctx context.Context, w *harness.Network, celery chaos.Celery) error {
	repository, err := chaos.MakeRepository(ctx, celeryCode, filepath.Join(w.Dir, "shop"))
	if err != nil {
		return err
	}
	spawn := []string{"spawn", "-g", repository, "--celery", "shop", "-w", celeryWorkers, "--min", celeryWorkers}
	out, err := w.CLI(ctx, strings.Join(w.Addresses(), ","), nil, append(spawn, celery.SpawnFlags...)...)
	if err == nil && out.Code != 0 {
		err = fmt.Errorf("spawn: %s", out.Stderr)
	}
	return err
}

// CeleryCosts measures the rate, CPU time and log entries of Celery tasks, to compare two builds.
func CeleryCosts(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("Celery costs") {
		return nil
	}
	celery, err := chaos.FindCelery(o.Bin)
	if err != nil {
		report.Progress("Celery costs: SKIPPED, %v", err)
		return nil
	}
	var loads []harness.BuildLoad
	for _, load := range [][2]string{{"groups", "Celery tasks in groups"}, {"results", "Celery tasks with results"}} {
		loads = append(loads, harness.BuildLoad{What: load[1], Run: func(ctx context.Context, b harness.Build) (report.Figure, error) {
			return runCeleryLoad(ctx, celery.Python, b.SDK, celeryBroker(b.Network), load[0], o.Celery)
		}})
	}
	deploy := func(w *harness.Network) error { return deployCelery(ctx, w, celery) }
	for _, n := range o.Nodes {
		if err := harness.CompareBuilds(ctx, o, filepath.Join(dir, fmt.Sprint("celery-costs-", n)), n, deploy, loads, r); err != nil {
			return err
		}
	}
	return nil
}

func celeryOnRedis(ctx context.Context, o harness.Options, python, dir string) ([]report.Figure, error) {
	broker, stopRedis, err := startRedis(ctx, dir)
	if err != nil {
		return nil, err
	}
	defer stopRedis()
	worker := exec.CommandContext(ctx, python, "-B", "-m", "celery", "-A", "shop", "worker", "-c", celeryWorkers, "--without-mingle", "--without-gossip", "--without-heartbeat")
	worker.Dir, worker.Env = celeryCode, append(os.Environ(), broker)
	stopWorker, err := startProcessGroup(worker)
	if err != nil {
		return nil, err
	}
	defer stopWorker()
	return publishCeleryTasks(ctx, o, python, broker)
}

// startRedis starts a Redis server, and returns the variable that selects it.
func startRedis(ctx context.Context, dir string) (broker string, stop func(), err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", nil, err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	address, port := listener.Addr().String(), listener.Addr().(*net.TCPAddr).Port
	if err := listener.Close(); err != nil {
		return "", nil, err
	}
	stopRedis, err := startProcessGroup(exec.CommandContext(ctx, "redis-server", "--bind", "127.0.0.1", "--port", strconv.Itoa(port), "--dir", dir,
		"--save", "", "--appendonly", "yes", "--appendfsync", "always"))
	if err != nil {
		return "", nil, err
	}
	starting, cancel := context.WithTimeout(ctx, harness.StartLimit)
	defer cancel()
	if err := chaos.Until(starting, "Redis to listen", func() bool {
		c, err := new(net.Dialer).DialContext(starting, "tcp", address)
		return err == nil && c.Close() == nil
	}); err != nil {
		stopRedis()
		return "", nil, err
	}
	return "SHOP_REDIS=redis://" + address, stopRedis, nil
}

// startProcessGroup starts a program in its own process group, and returns a function that kills the group.
func startProcessGroup(c *exec.Cmd) (stop func(), err error) {
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := c.Start(); err != nil {
		return nil, err
	}
	return func() {
		_ = syscall.Kill(-c.Process.Pid, syscall.SIGKILL) // it may have exited
		_ = c.Wait()                                      // it was killed
	}, nil
}

// publishCeleryTasks runs each load of load.py with an environment variable that selects the broker.
func publishCeleryTasks(ctx context.Context, o harness.Options, python, broker string) (figures []report.Figure, err error) {
	for _, load := range [][2]string{{"ignored", "Celery tasks without results"}, {"results", "Celery tasks with results"}, {"chords", "Celery tasks in chords"}} {
		f, err := runCeleryLoad(ctx, python, o.SDK, broker, load[0], o.Celery)
		if err != nil {
			return nil, err
		}
		f.What = load[1]
		figures = append(figures, f)
	}
	return figures, nil
}

// runCeleryLoad runs one load of load.py with the Python package in the folder sdk.
func runCeleryLoad(ctx context.Context, python, sdk, broker, kind string, tasks int) (report.Figure, error) {
	c := exec.CommandContext(ctx, python, "-B", filepath.Join(celeryCode, "load.py"), kind, strconv.Itoa(tasks))
	var stderr strings.Builder
	c.Env, c.Stderr = append(os.Environ(), "PYTHONPATH="+sdk, broker), &stderr
	out, err := c.Output()
	if err != nil {
		return report.Figure{}, fmt.Errorf("load.py %s: %w\n%s", kind, err, &stderr)
	}
	var took, used float64
	if _, err := fmt.Sscan(strings.TrimPrefix(string(out), "halfway"), &took, &used); err != nil {
		return report.Figure{}, fmt.Errorf("read the output of load.py: %w", err)
	}
	return report.Figure{Done: int64(tasks), PerSec: float64(tasks) / took, Own: 1e6 * used / float64(tasks)}, nil
}
