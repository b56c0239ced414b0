package calls

import (
	"context"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"text/tabwriter"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
)

// side is one of the two networks being compared.
type side struct {
	network *harness.Network
	socket  string
}

// Pairs keeps two networks running and alternates the load between them. With short turns, a shared
// machine runs at the same speed for both, which is not true of consecutive full runs.
func Pairs(ctx context.Context, o harness.Options, dir string, to io.Writer) error {
	t := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "relative to the baseline: median of %d pairs (95 %% confidence)\nnodes\tin flight\tper second\tp50\tnode CPU\twhat\n", o.Pairs)
	for _, n := range o.Nodes {
		if err := pairsOn(ctx, o, filepath.Join(dir, fmt.Sprint(n)), n, t); err != nil {
			return err
		}
	}
	return t.Flush()
}

func pairsOn(ctx context.Context, o harness.Options, dir string, n int, to io.Writer) error {
	other := o
	other.Bin, other.Flags = o.Base.Bin, o.Base.Flags
	base, err := harness.StartNetwork(ctx, other, filepath.Join(dir, "base"), n)
	if err != nil {
		return fmt.Errorf("start the baseline: %w", err)
	}
	defer base.Close()
	ours, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "ours"), n)
	if err != nil {
		return err
	}
	defer ours.Close()
	for c := range o.ClosedLoops {
		sides := [2]side{{base, c.Socket}, {ours, c.Socket}}
		if o.Base.Python {
			sides[0].socket = harness.SocketPython
		}
		report.Progress("%s, %d in flight", c.Name, c.InFlight)
		ratios, err := inTurn(ctx, o, c, sides)
		if err != nil {
			return fmt.Errorf("%s: %w", c.Name, err)
		}
		fmt.Fprintf(to, "%d\t%d\t%s\t%s\n", n, c.InFlight, ratios, c.Name)
	}
	return nil
}

// inTurn measures one load and returns its table columns. The sides alternate going first. The
// first fifth is a warm-up.
func inTurn(ctx context.Context, o harness.Options, c harness.ClosedLoopCase, sides [2]side) (string, error) {
	var rate, latency, cpu []float64
	for pair := -o.Pairs / 5; pair < o.Pairs; pair++ {
		var both [2]report.Figure
		for _, i := range []int{pair & 1, 1 - pair&1} {
			w := sides[i].network
			before := w.CPUTime()
			f, err := c.Load.Run(ctx, w, sides[i].socket, c.InFlight, o.Each)
			if err != nil {
				return "", err
			}
			if f.Failed > 0 || f.Done == 0 {
				return "", fmt.Errorf("%d calls finished and %d failed: %s", f.Done, f.Failed, f.Error)
			}
			f.CPU = float64((w.CPUTime() - before).Microseconds()) / float64(f.Done)
			both[i] = f
		}
		if pair >= 0 {
			rate = append(rate, both[1].PerSec/both[0].PerSec)
			latency = append(latency, both[1].P50/both[0].P50)
			cpu = append(cpu, both[1].CPU/both[0].CPU)
		}
	}
	return medianText(rate) + "\t" + medianText(latency) + "\t" + medianText(cpu), nil
}

// MinPairs is the smallest sample whose minimum and maximum bracket the median with 95%
// confidence.
const MinPairs = 6

// medianText formats the median with its confidence interval. Disturbed turns cause long tails, so
// the interval is based on ranks, using the normal approximation of the sign test.
func medianText(ratios []float64) string {
	sorted, n := slices.Sorted(slices.Values(ratios)), len(ratios)
	low := max(int((float64(n)+1-1.96*math.Sqrt(float64(n)))/2)-1, 0)
	return fmt.Sprintf("%.3f (%.3f to %.3f)", (sorted[(n-1)/2]+sorted[n/2])/2, sorted[low], sorted[n-1-low])
}
