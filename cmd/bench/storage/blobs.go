package storage

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"lukechampine.com/blake3"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	blobCode    = "cmd/bench/testdata/blobs"
	arrayBytes  = 20_000_000
	arrayRounds = 30
	arrayWarmup = 5
	// arrayPause lets background copies end before the next measurement.
	arrayPause = 200 * time.Millisecond
)

// BlobLoads measures arrays and files between steps. It installs numpy, so it runs only if -only asks for it.
func BlobLoads(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if o.Only.String() == "" || !o.Wants("blob array") && !o.Wants("blob file") {
		return nil
	}
	for _, n := range o.Nodes {
		w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, fmt.Sprint("blobs-", n)), n)
		if err != nil {
			return err
		}
		if err = deploySteps(ctx, w, o); err == nil && o.Wants("blob array") {
			err = measureArrays(ctx, o, w, r)
		}
		if err == nil && o.Wants("blob file") {
			err = measureFile(ctx, o, w, r)
		}
		if w.Close(); err != nil {
			return err
		}
	}
	return nil
}

func deploySteps(ctx context.Context, w *harness.Network, o harness.Options) error {
	repository, err := chaos.MakeRepository(ctx, blobCode, filepath.Join(w.Dir, "steps"))
	if err != nil {
		return err
	}
	commands := [][]string{{"spawn", "-g", repository, "-m", "steps", "-w", fmt.Sprint(max(harness.Slots, len(w.Nodes)))}}
	if o.Blobs.Store != "" {
		commands = append(commands, []string{"add", "secret", "-n", "s3"}, []string{"network", "blobs", "--store", o.Blobs.Store, "--secret", "s3"})
	}
	for _, args := range commands {
		if out, err := w.CLI(ctx, w.Addresses()[0], strings.NewReader(os.Getenv("BENCH_S3_SECRET")), args...); err != nil || out.Code != 0 {
			return fmt.Errorf("flowcli %v: %v, %v", args, out, err)
		}
	}
	return nil
}

// steps runs a function, or a pipeline of several, and returns the result.
func steps(ctx context.Context, w *harness.Network, input string, sockets ...string) (string, error) {
	request := &messages.RunRequest{Socket: sockets[0], Positional: []string{input}}
	if len(sockets) > 1 {
		tree, _ := json.Marshal(map[string][]string{"pipeline": sockets}) // strings always have a JSON form
		request = &messages.RunRequest{Workflow: string(tree), Data: &input}
	}
	call, err := w.Clients[0].Call(ctx, request)
	if err == nil && call.State != "finished" {
		err = fmt.Errorf("call %s is %s: %v", call.Id, call.State, call.Error)
	}
	return call.GetResult(), err
}

// contender is one way to pass an array. once returns the seconds that it took.
type contender struct {
	name  string
	once  func() (float64, error)
	times []float64
}

// measureArrays lets Flow, the floor and Ray take turns, each time with new random data.
func measureArrays(ctx context.Context, o harness.Options, w *harness.Network, r *report.Report) error {
	data := make([]byte, arrayBytes)
	all := []*contender{
		{name: "Flow", once: func() (float64, error) {
			text, err := steps(ctx, w, fmt.Sprint(arrayBytes), "steps.make", "steps.use")
			if err != nil {
				return 0, err
			}
			return strconv.ParseFloat(text, 64)
		}},
		{name: "write, hash, fsync and map", once: func() (float64, error) { return floor(w.Dir, data) }},
	}
	if o.Blobs.Ray != "" {
		once, stop, err := startRay(ctx, o.Blobs.Ray)
		if err != nil {
			return err
		}
		defer stop()
		all = append(all, &contender{name: "Ray", once: once})
	}
	profiled := func() error { return nil }
	for round := range arrayWarmup + arrayRounds {
		if round == arrayWarmup {
			profiled = w.Profiles.Take(ctx, "blob array", o.Each)
		}
		for _, c := range all {
			took, err := c.once()
			if err = errors.Join(err, harness.Pause(ctx, arrayPause)); err != nil {
				return fmt.Errorf("%s: %w", c.name, err)
			}
			c.times = append(c.times, 1000*took)
		}
	}
	flow := harness.MedianOf(all[0].times[arrayWarmup:])
	for i, c := range all {
		took := harness.MedianOf(c.times[arrayWarmup:])
		if r.AddResource(len(w.Nodes), "20 MB array: "+c.name, took, "ms"); i > 0 {
			r.AddResource(len(w.Nodes), "20 MB array: Flow / "+c.name, 100*flow/took, "%")
		}
	}
	return profiled()
}

// floor returns the seconds that it takes to write, hash, sync, map and read random data.
func floor(dir string, data []byte) (float64, error) {
	_, _ = rand.Read(data) // never fails
	sum, began := crc32.ChecksumIEEE(data), time.Now()
	f, err := os.CreateTemp(dir, "floor")
	if err != nil {
		return 0, err
	}
	defer f.Close()
	_, err = f.Write(data)
	blake3.Sum256(data)
	if err = errors.Join(err, f.Sync()); err != nil {
		return 0, err
	}
	mapped, err := syscall.Mmap(int(f.Fd()), 0, len(data), syscall.PROT_READ, syscall.MAP_PRIVATE)
	if err != nil {
		return 0, err
	}
	if crc32.ChecksumIEEE(mapped) != sum {
		err = errors.New("the mapped data differs")
	}
	return time.Since(began).Seconds(), errors.Join(err, syscall.Munmap(mapped))
}

// startRay starts Ray in a network namespace that has only loopback, because Ray otherwise listens on
// all interfaces and probes for cloud metadata.
func startRay(ctx context.Context, python string) (once func() (float64, error), stop func(), err error) {
	ray := exec.CommandContext(ctx, "unshare", "--map-root-user", "--net", "sh", "-c", `ip link set lo up && exec "$0" -B "$1"`, python, filepath.Join(blobCode, "on_ray.py"))
	ray.Stderr = os.Stderr
	in, inErr := ray.StdinPipe()
	out, outErr := ray.StdoutPipe()
	if err := errors.Join(inErr, outErr, ray.Start()); err != nil {
		return nil, nil, fmt.Errorf("start Ray: %w", err)
	}
	once = func() (took float64, err error) {
		fmt.Fprintln(in, arrayBytes)
		_, err = fmt.Fscanln(out, &took)
		return took, err
	}
	return once, func() { in.Close(); _ = ray.Wait() }, nil
}
