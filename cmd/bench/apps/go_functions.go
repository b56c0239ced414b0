package apps

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/internal/code/gosdk"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// goBench compares functions in Go with the same ones in Python.
type goBench struct {
	*harness.Network
	project string // the directory of the Go module
	report  *report.Report
}

// GoFunctions measures a Go app, and compares it with the same functions in Python.
func GoFunctions(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("Go functions") {
		return nil
	}
	w, err := startStateful(ctx, o, filepath.Join(dir, "go"))
	if err != nil {
		return err
	}
	defer w.Close()
	b := goBench{w, filepath.Join(w.Dir, "project"), r}
	plain, shared := []string{"--name=go", fmt.Sprint("--concurrency=", harness.Slots)}, []string{"--prefix=shared", "--concurrency=100", "--call-cpus=0.01"}
	if err := b.deploy(ctx, "cmd/bench/testdata/go", plain, shared); err != nil {
		return err
	}
	for _, load := range [][2]string{{"plain calls", ".same"}, {"methods", ".Counter.add"}, {"durable functions of three calls", ".three_steps"}} {
		python, inGo := b.load(ctx, o, load[0]+" in Python", "stateful"+load[1]), b.load(ctx, o, load[0]+" in Go", "go"+load[1])
		r.AddRatio("rate of "+load[0]+", Go / Python", inGo.PerSec, python.PerSec)
		r.AddRatio("worker CPU of "+load[0]+", Go / Python", inGo.Workers, python.Workers)
	}
	python, pythonErr := b.memory(ctx, "stateful")
	inGo, goErr := b.memory(ctx, "go")
	r.AddRatio("worker memory, Go / Python", inGo, python)
	return errors.Join(pythonErr, goErr, b.sleepers(ctx), b.reloads(ctx, o.Builds))
}

// deploy spawns a program once with each list of flags.
func (b goBench) deploy(ctx context.Context, program string, spawns ...[]string) error {
	if err := os.CopyFS(b.project, os.DirFS(program)); err != nil {
		return err
	}
	if _, err := gosdk.Install(ctx, b.project); err != nil {
		return err
	}
	repository, err := chaos.MakeRepository(ctx, b.project, b.project+"-repository")
	if err != nil {
		return err
	}
	for _, flags := range spawns {
		if out, err := b.flowcli(ctx, append([]string{"spawn", "-g", repository, "--app", "."}, flags...)...).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
	}
	return nil
}

func (b goBench) flowcli(ctx context.Context, args ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, filepath.Join(b.Bin, "flowcli"), args...)
	command.Dir, command.Env = b.project, append(os.Environ(), "FLOW_API="+b.Addresses()[0], "XDG_CACHE_HOME="+b.Dir)
	return command
}

func (b goBench) load(ctx context.Context, o harness.Options, what, socket string) report.Figure {
	call := func(ctx context.Context, _ int) error {
		return finishes(ctx, b.Network, &messages.RunRequest{Socket: socket}, rand.IntN(actorIDs))
	}
	harness.ClosedLoop(ctx, durableInFlight, o.Each/5, 1, call) // warm up
	node, workers := b.CPUTime(), b.WorkersCPU()
	f := harness.ClosedLoop(ctx, durableInFlight, o.Each, 1, call)
	each := func(d time.Duration) float64 { return float64(d.Microseconds()) / float64(max(f.Done, 1)) }
	f.What, f.CPU, f.Workers = what, each(b.CPUTime()-node), each(b.WorkersCPU()-workers)
	b.report.Add(1, f)
	return f
}

// memory returns the resident MiB of a processor's largest worker.
func (b goBench) memory(ctx context.Context, processor string) (largest float64, err error) {
	for o, err := range b.Clients[0].All(ctx, messages.Kind_KIND_WORKER, "processor="+processor) {
		if err != nil {
			return 0, err
		}
		size, _ := harness.ResidentMemory(int(o.GetWorker().GetProcess())) // a slot may have no process
		largest = max(largest, size)
	}
	b.report.AddResource(1, "worker memory of "+processor, largest, "MiB")
	return largest, nil
}

// sleepers compares 100 concurrent tasks that sleep for a second with one.
func (b goBench) sleepers(ctx context.Context) error {
	took := map[int]float64{}
	for _, n := range []int{100, 1, 100} { // the first round warms up
		began, ended := time.Now(), make(chan error, n)
		for range n {
			go func() { ended <- finishes(ctx, b.Network, &messages.RunRequest{Socket: "shared.go.sleep"}, 0) }()
		}
		for range n {
			if err := <-ended; err != nil {
				return err
			}
		}
		took[n] = time.Since(began).Seconds()
	}
	b.report.AddRatio("100 sleeping tasks in Go / one", took[100], took[1])
	return nil
}

// reloads compares the time from a save to its first result under flowcli dev with a warm go build.
func (b goBench) reloads(ctx context.Context, rounds int) error {
	ctx, cancel := context.WithTimeout(ctx, harness.StartLimit)
	defer cancel()
	build, err := b.afterSaves(rounds, func(string) error {
		return exec.CommandContext(ctx, "go", "build", "-C", b.project, "-trimpath", "-o", b.project+"-program").Run()
	})
	if err != nil {
		return err
	}
	dev := b.flowcli(ctx, "dev", "--app", ".", "--prefix", "dev")
	if err := dev.Start(); err != nil {
		return err
	}
	defer func() { cancel(); _ = dev.Wait() }()
	reload, err := b.afterSaves(rounds, func(release string) error {
		return chaos.Until(ctx, "the reload", func() bool {
			call, _ := b.Clients[0].Run(ctx, "dev.go.release") // the socket does not exist at first
			return call.GetResult() == release
		})
	})
	b.report.AddResource(1, "warm go build", 1000*build, "ms")
	b.report.AddRatio("reload under dev / warm go build", reload, build)
	return err
}

// afterSaves returns the median seconds that wait takes after a change of the code. One more round warms up.
func (b goBench) afterSaves(rounds int, wait func(release string) error) (float64, error) {
	var took []float64
	for range rounds + 1 {
		began := time.Now()
		release := fmt.Sprint(began.UnixMicro()) // no cache has this code
		if err := errors.Join(os.WriteFile(filepath.Join(b.project, "release.go"), []byte("package main\nconst release = "+release), 0o600), wait(release)); err != nil {
			return 0, err
		}
		took = append(took, time.Since(began).Seconds())
	}
	slices.Sort(took[1:])
	return took[1+rounds/2], nil
}
