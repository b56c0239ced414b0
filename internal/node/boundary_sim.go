//go:build wasip1

package node

import (
	"context"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/twin"
)

// openWorld opens the simulated world's twins: files on the host's disk, and
// the network and the clock that the host keeps.
func openWorld(_ Config, p *place, _ *slog.Logger) (boundary, error) {
	kv, err := twin.OpenKV(filepath.Join(p.path, "state"))
	if err != nil {
		return boundary{}, err
	}
	network := twin.Network{}
	gossip, err := twin.NewGossip(network, p.seat.Entry().Port+2)
	if err != nil {
		return boundary{}, err
	}
	return boundary{
		network: network,
		listen:  network.Listen,
		gossip:  gossip,
		kv:      kv,
		logs:    twin.Logs{},
		now:     time.Now,
		disk:    twin.Room,
		exit:    twin.Fail,
		watch:   twin.Watch,
		tell:    twin.Tell,
	}, nil
}

// disk returns the free and the total bytes of the simulated disk.
func disk(string) (free, total uint64) { return twin.Room() }

// isolates: what runs here could not be kept apart.
func (Config) isolates(*place, *slog.Logger) (string, error) { return model.IsolationNone, nil }

// openCode gives code that needs no repository, and workers that need no process.
func openCode(Config, *place, string, func() bool, any, *slog.Logger) (codeRuntime, error) {
	flow := twin.OwnFlow()
	simulated := twin.Workers{Flow: flow, Note: twin.Note, Vice: twin.OwnVice, Until: twin.FaultsEnd()}
	start := func(ctx context.Context, env messages.Environment, events func(...worker.Event)) (process, error) {
		return simulated.Start(ctx, env, events)
	}
	return codeRuntime{source: twin.Source{Flow: flow}, workers: newWorkers(start), close: func() error { return nil },
		secretFor: func([]*messages.Repository, string) string { return "" }}, nil
}

// workerWorld returns the simulated network and disk for a worker node.
func workerWorld(*place) boundary {
	return boundary{network: twin.Network{}, listen: twin.Network{}.Listen, disk: twin.Room}
}
