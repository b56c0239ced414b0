package topology

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	spreadServers  = 6 // also the number of processors, and of partitions in the larger network
	spreadInFlight = 256 * spreadServers
	spreadRounds   = 3
)

// SixServers runs six Python processors on six servers, in one partition and in six. The target is
// that six partitions halve the busiest server's CPU time for each call. The two networks take turns,
// and the round with the median ratio is reported.
func SixServers(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if o.Only.String() == "" || !o.Wants("six servers") {
		return nil
	}
	var sides [2]*harness.Network
	for i, partitions := range []int{1, spreadServers} {
		w, err := startSpread(ctx, o, filepath.Join(dir, fmt.Sprint("servers-", partitions)), partitions)
		if err != nil {
			return err
		}
		defer w.Close()
		sides[i] = w
	}
	names := [2]string{"one partition", "six partitions"}
	inFlight := cmp.Or(o.InFlight, spreadInFlight)
	rounds := make([][2]serverCosts, 1+spreadRounds)
	for round := range rounds {
		for _, i := range []int{round & 1, 1 - round&1} {
			var err error
			if rounds[round][i], err = measureServers(ctx, sides[i], names[i], round, inFlight, o.Each/spreadRounds); err != nil {
				return fmt.Errorf("measure %s: %w", names[i], err)
			}
		}
	}
	rounds = rounds[1:] // the first is a warm-up
	ratio := func(c [2]serverCosts) float64 { return slices.Max(c[1].servers) / slices.Max(c[0].servers) }
	slices.SortFunc(rounds, func(a, b [2]serverCosts) int { return cmp.Compare(ratio(a), ratio(b)) })
	median := rounds[len(rounds)/2]
	for _, c := range median {
		r.Add(spreadServers, c.Figure)
		r.AddResource(spreadServers, c.What, 1000*c.Entries, "log entries for 1,000 calls")
		for i, used := range c.servers {
			r.AddResource(spreadServers, fmt.Sprintf("%s, a server that leads %d and follows %d", c.What, c.roles[i].leads, c.roles[i].follows), used, "us for each call")
		}
	}
	r.AddResource(spreadServers, "CPU time of the busiest server, six partitions / one (target at most 50%)", 100*ratio(median), "%")
	return nil
}

func spreadSocket(i int) string { return fmt.Sprint(harness.SocketPython, i%spreadServers) }

// startSpread starts the servers, gives each the only slot of one processor, and waits until the
// replicas and leaders are spread evenly.
func startSpread(ctx context.Context, o harness.Options, dir string, partitions int) (*harness.Network, error) {
	o.Flags = append([]string{"--partitions", fmt.Sprint(partitions)}, o.Flags...)
	w, err := harness.StartPrepared(ctx, o, dir, spreadServers, func(n *chaos.Node) {
		n.Env = append(n.Env, "FLOW_TEST_SPREAD_DELAY=1s")
		n.Flags = append(slices.Clip(n.Flags), "--label", "server="+n.Name)
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, harness.StartLimit)
	defer cancel()
	for i, n := range w.Nodes {
		p := &messages.Processor{Gitrepo: "file://" + harness.RepositoryIn(dir), Module: harness.Module, Concurrency: 1,
			Needs: []string{"server=" + n.Name}, RequestedPartition: uint32(1 + i%partitions)}
		err = errors.Join(err, w.MakeSocket(ctx, spreadSocket(i), harness.Function, p))
	}
	if err == nil && partitions == spreadServers {
		err = chaos.Until(ctx, "each server to lead one partition and follow two", func() bool {
			roles, err := roles(ctx, w)
			return err == nil && !slices.ContainsFunc(roles, func(r role) bool { return r != role{leads: 1, follows: 2} })
		})
	}
	if err != nil {
		w.Close()
		return nil, err
	}
	return w, nil
}

// role counts the partitions of a server.
type role struct{ leads, follows int }

// roles returns the role of each server.
func roles(ctx context.Context, w *harness.Network) ([]role, error) {
	info, err := w.Clients[0].Network(ctx)
	roles := make([]role, len(w.Nodes))
	for _, g := range info.GetGroups() {
		for i, n := range w.Nodes {
			switch {
			case g.Group == uint32(messages.Meta):
			case g.Leader == n.Name:
				roles[i].leads++
			case slices.Contains(g.Voters, n.Name) || slices.Contains(g.Nonvoters, n.Name):
				roles[i].follows++
			}
		}
	}
	return roles, err
}

// serverCosts adds each server's share to the costs of a load.
type serverCosts struct {
	harness.Costs
	servers []float64 // microseconds of CPU time for each call of the whole network
	roles   []role
}

// measureServers calls every processor through every server, as clients behind a load balancer do.
func measureServers(ctx context.Context, w *harness.Network, what string, round, inFlight int, d time.Duration) (c serverCosts, err error) {
	c.Costs, err = w.CostsOf(ctx, func() (report.Figure, error) {
		profiled := w.Profiles.Take(ctx, fmt.Sprint(what, " ", round), d)
		before, errBefore := cpuTimes(w)
		f := harness.ClosedLoop(ctx, inFlight, d, 1, func(ctx context.Context, caller int) error {
			return w.Call(ctx, w.Clients[caller/spreadServers%spreadServers], spreadSocket(caller))
		})
		after, errAfter := cpuTimes(w)
		for i := range after {
			c.servers = append(c.servers, float64((after[i]-before[i]).Microseconds())/float64(f.Done))
		}
		f.What = what
		return f, errors.Join(errBefore, errAfter, profiled())
	})
	if err == nil {
		c.roles, err = roles(ctx, w)
	}
	return c, err
}

// cpuTimes returns the CPU time that each node has used.
func cpuTimes(w *harness.Network) (used []time.Duration, err error) {
	for _, n := range w.Nodes {
		t, failed := harness.CPUTime(n.PID())
		used, err = append(used, t), errors.Join(err, failed)
	}
	return used, err
}
