package cluster

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// stepRow has the metrics of a durable function's steps or child calls with one name.
type stepRow struct {
	*messages.StepMetrics
	isChild bool
}

// label also names the rows for the names beyond messages.MaxMeasuredSteps.
func (r stepRow) label() string {
	switch {
	case !r.isChild:
		return cmp.Or(r.Name, "(other steps)")
	case r.Name == "":
		return "(other child calls)"
	}
	return r.Name + " (child call)"
}

func (r stepRow) total() int64 {
	d := r.Summary.GetDuration()
	return d.GetMean() * d.GetCount()
}

// stepRows returns a function's steps and child calls, with the longest total duration first.
func stepRows(s *messages.MetricSeries) (rows []stepRow) {
	for i, m := range slices.Concat(s.Steps, s.Children) {
		rows = append(rows, stepRow{m, i >= len(s.Steps)})
	}
	slices.SortStableFunc(rows, func(a, b stepRow) int { return cmp.Compare(b.total(), a.total()) })
	return rows
}

func hasSteps(report *messages.MetricsReport) bool {
	return slices.ContainsFunc(report.Series, func(s *messages.MetricSeries) bool { return len(s.Steps)+len(s.Children) > 0 })
}

// showSteps prints the output of flowcli metrics --steps.
func showSteps(c *cli.CLI, report *messages.MetricsReport) error {
	if !hasSteps(report) {
		c.Notef("no step of a durable function has completed in this time range")
	}
	if !c.Structured() {
		return stepsTable(c, report)
	}
	steps := []document.Object{}
	for _, s := range report.Series {
		for _, step := range stepRows(s) {
			d := document.Object{{Name: "socket", Value: s.Socket}, {Name: "step", Value: document.OrNull(step.Name)}}
			if step.isChild {
				d = append(d, document.Member{Name: "child", Value: true})
			}
			steps = append(steps, append(d, pointDocument(step.Summary)...))
		}
	}
	return c.WriteList(steps, document.Object{{Name: "steps", Value: steps}})
}

func stepsTable(c *cli.CLI, report *messages.MetricsReport) error {
	header, first := []string{"Socket", "Step", "Calls", "Failed", "Retried", "p50", "p95", "p99", "Total time"}, 0
	if len(report.Series) < 2 {
		first = 1
	}
	var rows [][]string
	for _, s := range report.Series {
		for _, step := range stepRows(s) {
			p, row := step.Summary, []string{s.Socket, step.label()}
			for _, n := range []int64{p.Completed(), p.Failed, p.Retried} {
				row = append(row, strconv.FormatInt(n, 10))
			}
			d := p.Duration
			for _, micros := range []int64{d.GetP50(), d.GetP95(), d.GetP99(), step.total()} {
				row = append(row, latencyCell(c, d, micros))
			}
			rows = append(rows, row[first:])
		}
	}
	return c.WriteTable(header[first:], rows)
}
