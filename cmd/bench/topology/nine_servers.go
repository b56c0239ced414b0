package topology

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
)

// layout is a row of 'nine servers'. Each app has as many partitions as shards, and shares none.
type layout struct {
	row, what             string
	servers, apps, shards int
	sparePartitions       int      // for later shards
	flags                 []string // for each node
	program               string   // in testdata; empty for orders
	baseline              bool     // it runs the build in -base-bin
}

var layouts = []layout{
	{row: "three", what: "one app on three servers", servers: 3, apps: 1, shards: 1},
	{row: "nine", what: "one app on nine servers", servers: 9, apps: 1, shards: 1},
	{row: "apps", what: "three apps on nine servers", servers: 9, apps: 3, shards: 1},
	{row: "shards", what: "three shards on nine servers", servers: 9, apps: 1, shards: 3},
	{row: "crowd", what: "nine apps on nine servers", servers: 9, apps: 9, shards: 1},
	{row: "replicas", what: "five replicas on five servers", servers: 5, apps: 1, shards: 1, flags: []string{"--replicas", "5"}},
	{row: "base", what: "one app on three servers of the baseline", servers: 3, apps: 1, shards: 1, baseline: true},
}

// workload is a function of testdata/orders.
type workload struct {
	name, socket string
	keys         int    // the number of actors or tenants, of which the first argument names one; 0 for none
	byName       bool   // the function takes the named arguments tenant and order
	fromSource   bool   // a Kafka source makes the calls
	topic        string // if set, the load publishes to it instead
	target       string // replaces that of shards to three
}

var methods = workload{name: "methods", socket: "orders.Customer.buy", keys: customers}

var workloads = []workload{
	{name: "tasks", socket: "orders.price"},
	methods,
	{name: "tenants", socket: "orders.quote", keys: 1000, byName: true, target: " (target 200%)"},
	{name: "steps", socket: "orders.fulfil"},
	{name: "limited", socket: "orders.checkout", target: " (target 180%)"},
	{name: "source", socket: methods.socket, keys: customers, fromSource: true},
}

// comparisons are the reported ratios of two rows' rates.
var comparisons = []struct{ row, to, target string }{
	{"shards", "apps", " (target 90%)"},
	{"shards", "three", " (target about 220%)"},
	{"crowd", "three", " (target 150%)"},
	{"replicas", "three", " (target 60%)"},
	{"three", "base", " (target 95%)"},
	{"nine", "three", ""},
	{"apps", "three", ""},
}

// cell names a row and a workload.
type cell struct{ row, workload string }

// NineServers measures what more servers add, by giving each server and its workers an equal CPU quota. Each
// round starts every row's network again, so a ratio compares rates that were measured minutes apart at most.
func NineServers(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("nine servers") {
		return nil
	}
	available := slices.DeleteFunc(slices.Clone(layouts), func(l layout) bool { return l.baseline && !o.Base.Given })
	rows, err := selected("-rows", o.Scale.Rows, available, func(l layout) string { return l.row })
	if err != nil {
		return err
	}
	loads, err := selected("-workloads", o.Scale.Workloads, workloads, func(w workload) string { return w.name })
	if err != nil {
		return err
	}
	return compareLayouts(ctx, o, dir, rows, loads, r)
}

// TopicShards measures how shards raise the rate of messages into the actors of eight classes. It uses the rows
// three and shards of NineServers, because shards add nothing without more CPUs.
func TopicShards(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("topic shards") {
		return nil
	}
	rows := slices.DeleteFunc(slices.Clone(layouts), func(l layout) bool { return l.row != "three" && l.row != "shards" })
	for i := range rows {
		rows[i].program = "topics"
	}
	return compareLayouts(ctx, o, dir, rows, []workload{{name: "messages", topic: "eight", keys: 1000, target: " (target 200%)"}}, r)
}

func compareLayouts(ctx context.Context, o harness.Options, dir string, rows []layout, loads []workload, r *report.Report) error {
	rates := map[cell][]float64{} // by round
	for round := range o.Rounds {
		for _, l := range rows {
			data := filepath.Join(dir, fmt.Sprint(l.row, "-", round))
			measured, err := measureLayout(ctx, o, data, l, loads, r)
			if err != nil {
				return fmt.Errorf("measure %s: %w", l.what, err)
			}
			for i, load := range loads {
				rates[cell{l.row, load.name}] = append(rates[cell{l.row, load.name}], measured[i])
			}
			if err := os.RemoveAll(data); err != nil {
				return err
			}
		}
		slices.Reverse(rows) // so that a drift of the machine's speed favours no row
	}
	for _, load := range loads {
		addMedians(r, load, rates)
	}
	return nil
}

// addMedians reports a workload's median rates, and the medians of its ratios within a round.
func addMedians(r *report.Report, load workload, rates map[cell][]float64) {
	described := map[string]string{}
	for _, l := range layouts {
		described[l.row] = l.what
		if rounds := rates[cell{l.row, load.name}]; len(rounds) > 0 {
			r.AddResource(l.servers, fmt.Sprintf("%s, %s, median of %d", load.name, l.what, len(rounds)), harness.MedianOf(rounds), "calls a second")
		}
	}
	for _, c := range comparisons {
		values, baselines := rates[cell{c.row, load.name}], rates[cell{c.to, load.name}]
		if c.row == "shards" && c.to == "three" {
			c.target = cmp.Or(load.target, c.target)
		}
		if len(values) > 0 && len(baselines) > 0 {
			addMedianRatio(r, fmt.Sprintf("%s, %s / %s%s", load.name, described[c.row], described[c.to], c.target), values, baselines)
		}
	}
}

// addMedianRatio reports the median of each round's ratio. It omits rounds whose baseline completed no call.
func addMedianRatio(r *report.Report, what string, values, baselines []float64) {
	var ratios []float64
	for round, baseline := range baselines {
		if baseline > 0 {
			ratios = append(ratios, values[round]/baseline)
		}
	}
	if len(ratios) > 0 {
		r.AddRatio(what, harness.MedianOf(ratios), 1)
	}
}

// selected returns the items that a flag names, or all if it names none.
func selected[T any](flag, names string, all []T, nameOf func(T) string) (chosen []T, err error) {
	if names == "" {
		return all, nil
	}
	var known []string
	for _, item := range all {
		known = append(known, nameOf(item))
	}
	for _, name := range slices.Compact(slices.Sorted(strings.SplitSeq(names, ","))) {
		at := slices.Index(known, name)
		if at < 0 {
			return nil, fmt.Errorf("%s %s: %q is not one of %s", flag, names, name, strings.Join(known, ", "))
		}
		chosen = append(chosen, all[at])
	}
	return chosen, nil
}
