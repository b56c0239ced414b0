package topology

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	callersPerServer = 48
	orderBytes       = 2000
	customers        = 100_000
	deployLimit      = 10 * time.Minute // for building all apps on all servers
)

// limitedNetwork is a network whose servers have CPU quotas.
type limitedNetwork struct {
	*harness.Network
	layout
	quotas  *quotas
	callers int
}

// withLayout starts a row's network with its apps, calls use, and stops the network.
func withLayout(ctx context.Context, o harness.Options, dir string, l layout, use func(*limitedNetwork) error) (err error) {
	q, err := newQuotas()
	if err != nil {
		return err
	}
	w := &limitedNetwork{Network: &harness.Network{Network: new(chaos.Network)}, layout: l, quotas: q, callers: cmp.Or(o.InFlight, callersPerServer*l.servers)}
	defer func() {
		w.Close()
		err = errors.Join(err, q.close())
	}()
	if err := w.start(ctx, o, dir); err != nil {
		return err
	}
	if err := w.deploy(ctx); err != nil {
		return err
	}
	return use(w)
}

// measureLayout starts a row's network, and returns the rate of each workload.
func measureLayout(ctx context.Context, o harness.Options, dir string, l layout, loads []workload, r *report.Report) (rates []float64, err error) {
	err = withLayout(ctx, o, dir, l, func(w *limitedNetwork) error {
		if err := w.warmUpAndLimit(ctx, o, loads, r); err != nil {
			return err
		}
		for _, load := range loads {
			measure := w.measure
			if load.fromSource {
				measure = w.measureSource
			}
			rate, err := measure(ctx, o, load, r)
			if err != nil {
				return err
			}
			rates = append(rates, rate)
		}
		return ctx.Err()
	})
	return rates, err
}

// warmUpAndLimit starts the workers while there are no quotas, and then sets the quotas.
func (w *limitedNetwork) warmUpAndLimit(ctx context.Context, o harness.Options, loads []workload, r *report.Report) error {
	for _, load := range loads {
		harness.ClosedLoop(ctx, w.callers, o.Each/4, 1, w.order(load))
	}
	if err := w.addPlacement(ctx, r); err != nil {
		return err
	}
	for _, n := range w.Nodes {
		if err := w.quotas.limit(n.Name, o.Scale.Quota); err != nil {
			return err
		}
	}
	return nil
}

// start forms the network from all its servers, and puts each into its cgroup.
func (w *limitedNetwork) start(ctx context.Context, o harness.Options, dir string) error {
	report.Progress("starting %s", w.what)
	bin, flags := o.Bin, o.Flags
	if w.baseline {
		bin, flags = o.Base.Bin, o.Base.Flags
	}
	processes, err := chaos.New(bin, dir, w.servers)
	if err := errors.Join(err, os.MkdirAll(dir, 0o755)); err != nil {
		return err
	}
	w.Network = &harness.Network{Network: processes, Profiles: harness.Profiles{Dir: o.Profiles, Addresses: map[string]string{}}}
	var peers []string
	for _, n := range w.Nodes {
		peers = append(peers, n.GossipAddress())
	}
	forming := []string{"--cpus", "1", "--join", strings.Join(peers, ","), "--expect", strconv.Itoa(w.servers), "--partitions", strconv.Itoa(w.apps*w.shards + w.sparePartitions)}
	for _, n := range w.Nodes {
		n.Flags, n.Env = slices.Concat(forming, w.flags, flags), []string{"GOMAXPROCS=1"}
		if err := w.Profiles.Enable(n); err != nil {
			return err
		}
		if err := n.Start(); err != nil {
			return err
		}
		if err := w.quotas.add(n.Name, n.PID()); err != nil {
			return err
		}
		c, err := client.New(client.Options{Addresses: []string{n.Address()}})
		if err != nil {
			return err
		}
		w.Clients = append(w.Clients, c)
	}
	ctx, cancel := context.WithTimeout(ctx, harness.StartLimit)
	defer cancel()
	return w.WaitReady(ctx, 1)
}

func appName(i int) string { return fmt.Sprint("app", i+1) }

// deploy spawns the apps.
func (w *limitedNetwork) deploy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, deployLimit)
	defer cancel()
	repository, err := goRepository(ctx, w.Network.Network, cmp.Or(w.program, "orders"))
	if err != nil {
		return err
	}
	for i := range w.apps {
		flags := []string{"--partition", strconv.Itoa(1 + i*w.shards)}
		if w.shards > 1 {
			flags = append(flags, "--shards", strconv.Itoa(w.shards))
		}
		if err := spawnGo(ctx, w.Network.Network, repository, appName(i), flags...); err != nil {
			return err
		}
	}
	return nil
}

// addPlacement waits until the servers that the warm-up has given slots run their code, and then reports how
// evenly the partitions are placed.
func (w *limitedNetwork) addPlacement(ctx context.Context, r *report.Report) error {
	ctx, cancel := context.WithTimeout(ctx, deployLimit)
	defer cancel()
	err := chaos.Until(ctx, "all deployments to run", func() bool {
		for o, err := range w.Clients[0].All(ctx, messages.Kind_KIND_DEPLOYMENT, "") {
			if err != nil || o.Status == "starting" || o.Status == "building" {
				return false
			}
		}
		return true
	})
	if err != nil {
		return err
	}
	all, err := roles(ctx, w.Network)
	var replicas, leaders, total int
	for _, role := range all {
		replicas, leaders, total = max(replicas, role.leads+role.follows), max(leaders, role.leads), total+role.leads+role.follows
	}
	r.AddResource(w.servers, fmt.Sprintf("%s, fullest server (even share %.1f; no server leads more than %d)", w.what, float64(total)/float64(w.servers), leaders), float64(replicas), "replicas")
	return err
}

// order calls every app through every server, as clients behind a load balancer do.
func (w *limitedNetwork) order(load workload) request {
	if load.topic != "" {
		return w.publish(load)
	}
	return func(ctx context.Context, caller int) error {
		m := &messages.RunRequest{Socket: appName(caller/w.servers%w.apps) + "." + load.socket}
		if load.keys > 0 {
			m.Positional = []string{strconv.Quote(strconv.Itoa(rand.IntN(load.keys)))}
		}
		m.Positional = append(m.Positional, harness.UniquePayload(orderBytes))
		if load.byName {
			m.Data, m.Positional = new(fmt.Sprintf(`{"tenant":%s,"order":%s}`, m.Positional[0], m.Positional[1])), nil
		}
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		call, err := w.Clients[caller%w.servers].Call(ctx, m)
		if want := strconv.Itoa(orderBytes - len(`""`)); err == nil && call.GetResult() != want {
			err = fmt.Errorf("call %s is %s with result %s %v; want %s", call.GetId(), call.GetState(), call.GetResult(), call.GetError(), want)
		}
		return err
	}
}

// publish sends a message, and waits for the call of a random subscriber, so that none can fall behind.
func (w *limitedNetwork) publish(load workload) request {
	return func(ctx context.Context, caller int) error {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		c := w.Clients[caller%w.servers]
		response, err := c.Publish(ctx, &messages.PublishRequest{Queue: load.topic, Data: new(fmt.Sprintf(`{"actor":%d}`, rand.IntN(load.keys)))})
		if err != nil {
			return err
		}
		call, err := c.Result(ctx, response.Calls[rand.IntN(len(response.Calls))].Id, time.Minute)
		if err == nil && call.GetState() != "finished" {
			err = fmt.Errorf("call %s is %s: %v", call.GetId(), call.GetState(), call.GetError())
		}
		return err
	}
}

// measure reports a workload's figure and each server's use of its quota, and returns the rate. If no server
// reaches its quota, something else has limited the rate, such as a saturated machine.
func (w *limitedNetwork) measure(ctx context.Context, o harness.Options, load workload, r *report.Report) (float64, error) {
	what := load.name + ", " + w.what
	var before, after []time.Duration
	var took, nodes, own time.Duration
	profiled := func() error { return nil }
	f, err := steadyLoad(ctx, w.callers, o.Each, w.order(load), func() error {
		var beforeErr, afterErr error
		profiled = w.Profiles.Take(ctx, load.name+" "+w.row, o.Each)
		before, beforeErr = w.used()
		began, nodesBefore, ownBefore := time.Now(), w.CPUTime(), harness.OwnCPU()
		err := harness.Pause(ctx, o.Each)
		took, nodes, own = time.Since(began), w.CPUTime()-nodesBefore, harness.OwnCPU()-ownBefore
		after, afterErr = w.used()
		return errors.Join(beforeErr, err, afterErr)
	})
	if err := errors.Join(err, profiled()); err != nil {
		return 0, err
	}
	total, percents := quotaUse(before, after, took, o.Scale.Quota)
	each := func(d time.Duration) float64 { return float64(d.Microseconds()) / float64(max(f.Done, 1)) }
	f.What, f.CPU, f.Workers, f.Own = what, each(nodes), each(total-nodes), each(own)
	r.Add(w.servers, f)
	r.AddResource(w.servers, fmt.Sprintf("%s; each server used %.0f%% of its quota", what, percents), 100*(total+own).Seconds()/took.Seconds(), "% of a CPU with the callers")
	return f.PerSec, nil
}

// used returns the CPU time of each server and its workers.
func (w *limitedNetwork) used() (times []time.Duration, err error) {
	for _, n := range w.Nodes {
		t, failure := w.quotas.used(n.Name)
		times, err = append(times, t), errors.Join(err, failure)
	}
	return times, err
}

// quotaUse returns the CPU time of all servers between two results of used, and each one's percentage of its quota.
func quotaUse(before, after []time.Duration, took time.Duration, quota float64) (total time.Duration, percents []float64) {
	for i := range after {
		total += after[i] - before[i]
		percents = append(percents, 100*(after[i]-before[i]).Seconds()/took.Seconds()/quota)
	}
	return total, percents
}
