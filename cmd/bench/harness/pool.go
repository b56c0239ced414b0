package harness

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// ratePairs is how often RateRatio measures each socket.
const ratePairs = 5

// AddPool adds a scheduler with one worker node, a Python socket and an echo socket.
func (w *Network) AddPool(ctx context.Context, o Options, pool *chaos.Network, name, join string) error {
	ctx, cancel := context.WithTimeout(ctx, StartLimit)
	defer cancel()
	token, file := rand.Text()+rand.Text(), filepath.Join(w.Dir, name+".token")
	for _, object := range []*messages.Object{
		{Kind: messages.Kind_KIND_SCHEDULER, Name: name, Spec: &messages.Object_Scheduler{Scheduler: &messages.Scheduler{}}},
		{Kind: messages.Kind_KIND_JOIN_TOKEN, Name: name, Spec: &messages.Object_JoinToken{JoinToken: &messages.JoinToken{Scheduler: name, Value: token}}},
	} {
		if _, err := w.Clients[0].Create(ctx, object); err != nil {
			return err
		}
	}
	if err := os.WriteFile(file, []byte(token), 0o600); err != nil {
		return err
	}
	n, err := pool.Add(name)
	if err != nil {
		return err
	}
	n.Flags = append([]string{"--role", "worker", "--cpus", fmt.Sprint(2 * Slots), "--join", join, "--join-token", file}, o.Flags...)
	if err := n.Start(); err != nil {
		return err
	}
	python := &messages.Processor{Gitrepo: "file://" + RepositoryIn(w.Dir), Module: Module, Concurrency: Slots, Scheduler: name, RequestedPartition: 1}
	if err := w.MakeSocket(ctx, SocketPython+"."+name, Function, python); err != nil {
		return err
	}
	return w.MakeSocket(ctx, SocketEcho+"."+name, "echo", &messages.Processor{BuiltinEcho: true, Concurrency: Slots, Scheduler: name, RequestedPartition: 2})
}

// RateRatio returns the median ratio of the second socket's call rate to the first's. They alternate going first.
func (w *Network) RateRatio(ctx context.Context, o Options, compared [2]string, inFlight int) (float64, error) {
	report.Progress("%s, %d in flight", compared[1], inFlight)
	var ratios []float64
	for pair := range ratePairs {
		var rates [2]float64
		for _, i := range []int{pair & 1, 1 - pair&1} {
			f, err := callers(ctx, w, compared[i], inFlight, o.Each/2)
			if err != nil {
				return 0, err
			}
			if f.Failed > 0 || f.Done == 0 {
				return 0, fmt.Errorf("%d calls finished and %d failed: %s", f.Done, f.Failed, f.Error)
			}
			rates[i] = f.PerSec
		}
		ratios = append(ratios, rates[1]/rates[0])
	}
	slices.Sort(ratios)
	return ratios[len(ratios)/2], nil
}
