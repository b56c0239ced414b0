package apps

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	pinnedCode    = "cmd/bench/testdata/pinned"
	pinnedCallers = 128
	pinnedRounds  = 3
)

// PinnedCalls compares async calls that are pinned to another commit with calls of the serving commit.
// The target is half the rate. A canary pins all calls of a function that its commit adds.
func PinnedCalls(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("pinned async") {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "pinned"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := deployPinned(ctx, w); err != nil {
		return err
	}
	var ratios []float64
	for round := range 1 + pinnedRounds { // the first round starts the workers
		var rates [2]float64
		for i, socket := range []string{"unpinned", "pinned"} {
			f := harness.ClosedLoop(ctx, pinnedCallers, o.Each/pinnedRounds, 1, func(ctx context.Context, caller int) error {
				return finishes(ctx, w, &messages.RunRequest{Socket: socket}, caller)
			})
			if f.What, rates[i] = fmt.Sprintf("%s async calls, round %d", socket, round), f.PerSec; round > 0 {
				r.Add(1, f)
			}
		}
		ratios = append(ratios, rates[1]/rates[0])
	}
	slices.Sort(ratios[1:])
	r.AddResource(1, "pinned async calls", 100*ratios[1+pinnedRounds/2], "% of the rate of unpinned calls")
	return nil
}

// deployPinned deploys the function unpinned, and a canary that adds a copy of it named pinned.
func deployPinned(ctx context.Context, w *harness.Network) error {
	dir, c := filepath.Join(w.Dir, "waits"), w.Clients[0]
	repository, err := chaos.MakeRepository(ctx, pinnedCode, dir)
	if err != nil {
		return err
	}
	p := &messages.Processor{Gitrepo: repository, Module: "waits", Concurrency: pinnedCallers, CallCpus: 4, Canary: "1%,24h"}
	if err := w.CreateSocket(ctx, "unpinned", "unpinned", p); err != nil {
		return err
	}
	if err := awaitProcessor(ctx, w, "unpinned", (*messages.Processor).GetProven); err != nil {
		return err
	}
	if err := commitCopy(ctx, dir); err != nil {
		return err
	}
	if _, err := c.Control(ctx, "unpinned", "restart"); err != nil {
		return err
	}
	if err := awaitProcessor(ctx, w, "unpinned", func(p *messages.Processor) bool { return p.GetCanaryRun().GetState() == messages.CanaryRunning }); err != nil {
		return err
	}
	_, err = c.Create(ctx, &messages.Object{Kind: messages.Kind_KIND_SOCKET, Name: "pinned", Enabled: true,
		Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "unpinned", Queue: "bench", Function: "pinned"}}})
	if err != nil {
		return err
	}
	return finishes(ctx, w, &messages.RunRequest{Socket: "pinned"}, 0)
}

func awaitProcessor(ctx context.Context, w *harness.Network, name string, ready func(*messages.Processor) bool) error {
	ctx, cancel := context.WithTimeout(ctx, harness.StartLimit)
	defer cancel()
	return chaos.Until(ctx, "processor "+name, func() bool {
		r, err := w.Clients[0].Get(ctx, messages.Kind_KIND_PROCESSOR, name)
		return err == nil && ready(r.Object.GetProcessor())
	})
}

func commitCopy(ctx context.Context, dir string) error {
	file := filepath.Join(dir, "waits.py")
	code, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if err := os.WriteFile(file, append(code, bytes.ReplaceAll(code, []byte("unpinned"), []byte("pinned"))...), 0o644); err != nil {
		return err
	}
	git := exec.CommandContext(ctx, "git", "-C", dir, "-c", "user.name=example", "-c", "user.email=example@example.invalid", "commit", "-qam", "Add a function")
	if out, err := git.CombinedOutput(); err != nil {
		return fmt.Errorf("git commit: %w\n%s", err, out)
	}
	return nil
}
