package apps

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	stepsName = "steps and items"

	// stepRounds is how often each side of a comparison runs. The median is reported.
	stepRounds = 5
	toolCalls  = 100
	// itemsPerStep multiplies -steps, because an item is much cheaper than a step.
	itemsPerStep = 200
)

// StepLoads compares the steps of durable functions with children, and their items with a generator's.
func StepLoads(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(stepsName) {
		return nil
	}
	w, err := startStateful(ctx, o, filepath.Join(dir, "steps"))
	if err != nil {
		return err
	}
	defer w.Close()
	for _, function := range []string{"empty_children", "empty_steps", "yielded_items", "emitted_items", "tool_calls", "step_cpu"} {
		socket := &messages.Socket{Processor: "stateful", Queue: "bench", Function: function}
		if _, err := w.Clients[0].Create(ctx, &messages.Object{Kind: messages.Kind_KIND_SOCKET, Name: "stateful." + function, Enabled: true, Spec: &messages.Object_Socket{Socket: socket}}); err != nil {
			return err
		}
	}

	child, step, err := medianSeconds(ctx, w, "empty_children", "empty_steps", o.Steps)
	if err != nil {
		return err
	}
	r.AddResource(1, "latency of an empty child", 1000*child/float64(o.Steps), "ms")
	r.AddRatio("latency of an empty step / an empty child", step, child)

	yielded, emitted, err := medianSeconds(ctx, w, "yielded_items", "emitted_items", itemsPerStep*o.Steps)
	if err != nil {
		return err
	}
	r.AddResource(1, "items of a generator", itemsPerStep*float64(o.Steps)/yielded, "per second")
	r.AddRatio("rate of a step's items / a generator's", yielded, emitted)

	var sizes [2]float64
	for i := range sizes {
		if sizes[i], err = journalSize(ctx, w, (i+1)*toolCalls); err != nil {
			return err
		}
	}
	r.AddResource(1, fmt.Sprintf("journal of %d tool calls", toolCalls), sizes[0]/1024, "KiB")
	r.AddRatio(fmt.Sprintf("journal of %d tool calls / %d", 2*toolCalls, toolCalls), sizes[1], sizes[0])
	return compareStepCPU(ctx, w, o.Steps, r)
}

// compareStepCPU measures the worker's CPU time for a step of a function with a small and a large argument.
func compareStepCPU(ctx context.Context, w *harness.Network, steps int, r *report.Report) error {
	var took [2][]float64
	for range stepRounds {
		for i, rows := range [...]int{100, 10_000} {
			list := strings.Join(slices.Repeat([]string{`{"id":1234,"mail":"user1234@example.org"}`}, rows), ",")
			data := fmt.Sprintf("[%d,[%s]]", steps, list)
			call, err := w.Clients[0].Call(ctx, &messages.RunRequest{Socket: "stateful.step_cpu", Data: &data})
			if err != nil {
				return err
			}
			seconds, err := strconv.ParseFloat(call.GetResult(), 64)
			if err != nil {
				return fmt.Errorf("call %s is %s: %v", call.GetId(), call.GetState(), call.GetError())
			}
			took[i] = append(took[i], seconds)
		}
	}
	slices.Sort(took[0])
	slices.Sort(took[1])
	r.AddRatio("worker CPU of a step with 10,000 rows / 100 rows", took[1][stepRounds/2], took[0][stepRounds/2])
	return nil
}

// medianSeconds runs two functions in turn, after a warm-up, and returns the median duration of each.
func medianSeconds(ctx context.Context, w *harness.Network, first, second string, argument int) (_, _ float64, err error) {
	var took [2][]float64
	for round := -1; round < stepRounds; round++ {
		for i, function := range [...]string{first, second} {
			began := time.Now()
			if err := finishes(ctx, w, &messages.RunRequest{Socket: "stateful." + function}, argument); err != nil {
				return 0, 0, err
			}
			if round >= 0 {
				took[i] = append(took[i], time.Since(began).Seconds())
			}
		}
	}
	slices.Sort(took[0])
	slices.Sort(took[1])
	return took[0][stepRounds/2], took[1][stepRounds/2], nil
}

// journalSize returns the bytes of the journal of an agent that calls a number of tools.
func journalSize(ctx context.Context, w *harness.Network, tools int) (float64, error) {
	data := strconv.Itoa(tools)
	call, err := w.Clients[0].Call(ctx, &messages.RunRequest{Socket: "stateful.tool_calls", Data: &data})
	if err != nil {
		return 0, err
	}
	if call.GetState() != "finished" {
		return 0, fmt.Errorf("call %s is %s: %v", call.GetId(), call.GetState(), call.GetError())
	}
	journal, err := w.Clients[0].Journal(ctx, &messages.GetJournalRequest{Id: call.Id, Rows: -1})
	return float64(journal.GetSize()), err
}
