package harness

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/elasticcode/flow/cmd/bench/report"
)

// BuildRounds is how often each build runs a load. The round with the median ratio is reported.
const BuildRounds = 3

// Build is a network of one build, and the folder of that build's Python package.
type Build struct {
	*Network
	SDK string
}

// Costs is a load's figure and the log entries that each of its calls needed.
type Costs struct {
	report.Figure
	Entries float64
	memory  float64 // MiB of the first node afterwards
}

func (c Costs) TotalCPU() float64 { return c.CPU + c.Workers + c.Own }

// BuildLoad is a load that two builds can run.
type BuildLoad struct {
	What    string
	Latency bool                                     // compare the median latency, instead of the rate
	Rounds  int                                      // 0 means BuildRounds
	Prepare func(ctx context.Context, b Build) error // runs before each round, and is not measured; may be nil
	Run     func(ctx context.Context, b Build) (report.Figure, error)
}

// CompareBuilds runs loads on a network of n nodes. With -base-bin, the two builds
// take turns, and their ratios are reported too.
func CompareBuilds(ctx context.Context, o Options, dir string, n int, deploy func(*Network) error, loads []BuildLoad, r *report.Report) error {
	sides := []Options{o}
	if o.Base.Given {
		base := o
		base.Bin, base.Flags, base.SDK = o.Base.Bin, o.Base.Flags, cmp.Or(o.Base.SDK, o.SDK)
		sides = append(sides, base)
	}
	var builds []Build
	for i, side := range sides {
		w, err := StartNetwork(ctx, side, filepath.Join(dir, fmt.Sprint("build-", i)), n)
		if err != nil {
			return err
		}
		defer w.Close()
		if err := deploy(w); err != nil {
			return fmt.Errorf("deploy on %s: %w", side.Bin, err)
		}
		builds = append(builds, Build{w, side.SDK})
	}
	for _, l := range loads {
		rounds := make([][]Costs, cmp.Or(l.Rounds, BuildRounds))
		for round := range rounds {
			rounds[round] = make([]Costs, len(builds))
			for turn := range builds {
				i := (round + turn) % len(builds) // each build goes first in turn
				c, err := l.measure(ctx, builds[i])
				if err != nil {
					return fmt.Errorf("measure %s on %s: %w", l.What, sides[i].Bin, err)
				}
				rounds[round][i] = c
			}
		}
		l.report(n, rounds, r)
	}
	return nil
}

func (l BuildLoad) measure(ctx context.Context, b Build) (Costs, error) {
	if l.Prepare != nil {
		if err := l.Prepare(ctx, b); err != nil {
			return Costs{}, err
		}
	}
	c, err := b.CostsOf(ctx, func() (report.Figure, error) { return l.Run(ctx, b) })
	if err == nil {
		c.memory, err = ResidentMemory(b.Nodes[0].PID())
	}
	return c, err
}

func (l BuildLoad) report(nodes int, rounds [][]Costs, r *report.Report) {
	measure, of := "rate", func(c Costs) float64 { return c.PerSec }
	if l.Latency {
		measure, of = "latency", func(c Costs) float64 { return c.P50 }
	}
	rank := func(round []Costs) float64 {
		if len(round) == 1 {
			return of(round[0])
		}
		return of(round[0]) / of(round[1])
	}
	slices.SortFunc(rounds, func(a, b []Costs) int { return cmp.Compare(rank(a), rank(b)) })
	median := rounds[len(rounds)/2]
	for i, c := range median {
		c.What = l.What + []string{"", " (baseline)"}[i]
		r.Add(nodes, c.Figure)
		r.AddResource(nodes, c.What, c.Entries, "log entries each")
		var memory float64
		for _, round := range rounds {
			memory += round[i].memory / float64(len(rounds))
		}
		r.AddResource(nodes, c.What, memory, "MiB of node memory")
	}
	if len(median) > 1 {
		r.AddResource(nodes, l.What, 100*rank(median), "% of the baseline's "+measure)
		r.AddResource(nodes, l.What, 100*median[0].TotalCPU()/median[1].TotalCPU(), "% of the baseline's CPU time")
		r.AddResource(nodes, l.What, 100*medianNodeCPU(rounds), "% of the baseline's node CPU time")
	}
}

// medianNodeCPU returns the median ratio of two builds' node CPU time.
func medianNodeCPU(rounds [][]Costs) float64 {
	var ratios []float64
	for _, round := range rounds {
		ratios = append(ratios, round[0].CPU/max(round[1].CPU, 1))
	}
	slices.Sort(ratios)
	return ratios[len(ratios)/2]
}

// CostsOf runs a load, and adds the CPU time of the nodes and workers and the number of log entries.
func (w *Network) CostsOf(ctx context.Context, load func() (report.Figure, error)) (Costs, error) {
	before, err := w.logEntries(ctx)
	if err != nil {
		return Costs{}, err
	}
	nodes, workers := w.CPUTime(), w.WorkersCPU()
	f, err := load()
	if err != nil {
		return Costs{}, err
	}
	if f.Failed > 0 || f.Done == 0 {
		return Costs{}, fmt.Errorf("%d calls completed, and %d failed: %s", f.Done, f.Failed, f.Error)
	}
	calls := float64(f.Done)
	f.CPU = float64((w.CPUTime() - nodes).Microseconds()) / calls
	f.Workers = float64((w.WorkersCPU() - workers).Microseconds()) / calls
	after, err := w.logEntries(ctx)
	return Costs{Figure: f, Entries: float64(after-before) / calls}, err
}

// logEntries returns the number of entries that all groups have applied.
func (w *Network) logEntries(ctx context.Context) (entries uint64, err error) {
	info, err := w.Clients[0].Network(ctx)
	for _, g := range info.GetGroups() {
		entries += g.Applied
	}
	return entries, err
}
