package topology

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/sim/chaos"
)

const tunnelServers = 3

// TunnelLoads compares the call rate of a worker node that joins by URL with that of a direct one. Both
// belong to one network on loopback, and take turns.
func TunnelLoads(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if o.Only.String() == "" || !o.Wants("tunnel") {
		return nil
	}
	dir = filepath.Join(dir, "tunnel")
	w, err := harness.StartNetwork(ctx, o, dir, tunnelServers)
	if err != nil {
		return err
	}
	defer w.Close()
	pool := &chaos.Network{Bin: o.Bin, Dir: dir}
	defer pool.Close()
	// Most partitions have their leader on another server than the URL's, which then relays the tunnel.
	for _, side := range [][2]string{{"direct", w.Nodes[0].GossipAddress()}, {"tunnel", "http://" + w.Nodes[0].Address()}} {
		if err := w.AddPool(ctx, o, pool, side[0], side[1]); err != nil {
			return fmt.Errorf("start the %s worker node: %w", side[0], err)
		}
	}
	for _, s := range harness.Sockets[:2] {
		for _, inFlight := range []int{1, 256} {
			ratio, err := w.RateRatio(ctx, o, [2]string{s.Socket + ".direct", s.Socket + ".tunnel"}, inFlight)
			if err != nil {
				return err
			}
			r.AddResource(tunnelServers, fmt.Sprintf("%s, %d in flight, call rate of tunnel / direct (target 60%%)", s.Name, inFlight), 100*ratio, "%")
		}
	}
	return nil
}
