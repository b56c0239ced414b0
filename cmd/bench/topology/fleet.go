package topology

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	fleetServers    = 3
	fleetStartLimit = 10 * time.Minute
)

// IdleFleet compares the CPU time of an idle meta leader in two networks of three servers. The other
// nodes are worker nodes in one, and have the role all in the other. It starts many processes, so it
// runs only if -only asks for it.
func IdleFleet(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if o.Only.String() == "" || !o.Wants("fleet") {
		return nil
	}
	shares := map[string]float64{}
	for _, role := range []string{messages.RoleWorker, messages.RoleAll} {
		share, err := idleMetaLeader(ctx, o, filepath.Join(dir, "fleet-"+role), role)
		if err != nil {
			return fmt.Errorf("measure the meta leader with %d nodes of role %s: %w", o.Fleet, role, err)
		}
		shares[role] = share
		r.AddResource(fleetServers+o.Fleet, "idle meta leader CPU with role "+role+", of one core", 100*share, "%")
	}
	r.AddResource(fleetServers+o.Fleet, "idle meta leader CPU, worker / all (target 70%)", 100*shares[messages.RoleWorker]/shares[messages.RoleAll], "%")
	return nil
}

// idleMetaLeader returns the share of one core that the meta leader uses in an idle network.
func idleMetaLeader(ctx context.Context, o harness.Options, dir, role string) (float64, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return 0, err
	}
	w, err := chaos.New(o.Bin, dir, fleetServers, o.Flags...)
	if err != nil {
		return 0, err
	}
	defer func() { chaos.KillAll(w.Nodes) }()
	c, err := client.New(client.Options{Addresses: w.Addresses()})
	if err != nil {
		return 0, err
	}
	defer c.Close()
	servers := harness.Profiles{Dir: o.Profiles, Addresses: map[string]string{}}
	for _, n := range w.Nodes {
		if err := servers.Enable(n); err != nil {
			return 0, err
		}
	}
	if err := startFleet(ctx, o, w, role); err != nil {
		return 0, err
	}
	if err := harness.Pause(ctx, 4*o.Each); err != nil { // the work that follows the joins ends meanwhile
		return 0, err
	}
	leader, err := metaLeader(ctx, c, w)
	if err != nil {
		return 0, err
	}
	began := time.Now()
	before, err := harness.CPUTime(leader.PID())
	if err != nil {
		return 0, err
	}
	if err := harness.Pause(ctx, 4*o.Each); err != nil {
		return 0, err
	}
	after, err := harness.CPUTime(leader.PID())
	if err != nil {
		return 0, err
	}
	share := (after - before).Seconds() / time.Since(began).Seconds()
	if err := servers.Take(ctx, "idle, "+role+", leader "+leader.Name, 4*o.Each)(); err != nil {
		return 0, err
	}
	if still, err := metaLeader(ctx, c, w); err != nil || still == leader {
		return share, err
	}
	return 0, fmt.Errorf("the meta leader changed during the measurement; the machine may be too busy")
}

// startFleet starts the servers, and then the other nodes one after another.
func startFleet(ctx context.Context, o harness.Options, w *chaos.Network, role string) error {
	ctx, cancel := context.WithTimeout(ctx, fleetStartLimit)
	defer cancel()
	report.Progress("starting %d servers and %d nodes of role %s", fleetServers, o.Fleet, role)
	if err := w.Start(); err != nil {
		return err
	}
	if err := w.WaitReady(ctx, 1); err != nil {
		return err
	}
	for i := range o.Fleet {
		n, err := w.Add(fmt.Sprint("w", i+1), append([]string{"--role", role}, o.Flags...)...)
		if err == nil {
			err = n.Start()
		}
		if err == nil {
			err = chaos.Until(ctx, "node "+n.Name, func() bool { _, ready := n.Ready(); return ready })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func metaLeader(ctx context.Context, c *client.Client, w *chaos.Network) (*chaos.Node, error) {
	info, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	for _, g := range info.Groups {
		if i := slices.IndexFunc(w.Nodes, func(n *chaos.Node) bool { return n.Name == g.Leader }); i >= 0 && messages.GroupID(g.Group) == messages.Meta {
			return w.Nodes[i], nil
		}
	}
	return nil, fmt.Errorf("the meta group has no leader")
}
