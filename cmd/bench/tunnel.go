package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	tunnelServers = 3
	tunnelPairs   = 5
)

// tunnelLoads compares the call rate of a worker node that joins by URL with that of a direct one. Both
// belong to one network on loopback, and take turns.
func tunnelLoads(ctx context.Context, o options, dir string, r *Report) error {
	if o.only.String() == "" || !o.wants("tunnel") {
		return nil
	}
	dir = filepath.Join(dir, "tunnel")
	w, err := startNetwork(ctx, o, dir, tunnelServers)
	if err != nil {
		return err
	}
	defer w.Close()
	pool := &chaos.Network{Bin: o.bin, Dir: dir}
	defer pool.Close()
	// Most partitions have their leader on another server than the URL's, which then relays the tunnel.
	for _, side := range [][2]string{{"direct", w.Nodes[0].GossipAddress()}, {"tunnel", "http://" + w.Nodes[0].Address()}} {
		if err := w.addPool(ctx, o, pool, side[0], side[1]); err != nil {
			return fmt.Errorf("start the %s worker node: %w", side[0], err)
		}
	}
	for _, s := range sockets[:2] {
		for _, inFlight := range []int{1, 256} {
			ratio, err := w.rateRatio(ctx, o, [2]string{s.socket + ".direct", s.socket + ".tunnel"}, inFlight)
			if err != nil {
				return err
			}
			r.addResource(tunnelServers, fmt.Sprintf("%s, %d in flight, call rate of tunnel / direct (target 60%%)", s.name, inFlight), 100*ratio, "%")
		}
	}
	return nil
}

// addPool adds a scheduler with one worker node, a Python socket and an echo socket.
func (w *network) addPool(ctx context.Context, o options, pool *chaos.Network, name, join string) error {
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	token, file := rand.Text()+rand.Text(), filepath.Join(w.dir, name+".token")
	for _, object := range []*messages.Object{
		{Kind: messages.Kind_KIND_SCHEDULER, Name: name, Spec: &messages.Object_Scheduler{Scheduler: &messages.Scheduler{}}},
		{Kind: messages.Kind_KIND_JOIN_TOKEN, Name: name, Spec: &messages.Object_JoinToken{JoinToken: &messages.JoinToken{Scheduler: name, Value: token}}},
	} {
		if _, err := w.clients[0].Create(ctx, object); err != nil {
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
	n.Flags = append([]string{"--role", "worker", "--cpus", fmt.Sprint(2 * slots), "--join", join, "--join-token", file}, o.flags...)
	if err := n.Start(); err != nil {
		return err
	}
	python := &messages.Processor{Gitrepo: "file://" + repositoryIn(w.dir), Module: module, Concurrency: slots, Scheduler: name, RequestedPartition: 1}
	if err := w.makeSocket(ctx, socketPython+"."+name, function, python); err != nil {
		return err
	}
	return w.makeSocket(ctx, socketEcho+"."+name, "echo", &messages.Processor{BuiltinEcho: true, Concurrency: slots, Scheduler: name, RequestedPartition: 2})
}

// rateRatio returns the median ratio of the second socket's call rate to the first's. They alternate going first.
func (w *network) rateRatio(ctx context.Context, o options, compared [2]string, inFlight int) (float64, error) {
	progress("%s, %d in flight", compared[1], inFlight)
	var ratios []float64
	for pair := range tunnelPairs {
		var rates [2]float64
		for _, i := range []int{pair & 1, 1 - pair&1} {
			f, err := callers(ctx, w, compared[i], inFlight, o.each/2)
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
