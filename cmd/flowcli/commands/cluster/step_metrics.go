package cluster

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// otherSteps labels the row of the steps whose names exceed messages.MaxMeasuredSteps.
const otherSteps = "(other steps)"

func hasSteps(report *messages.MetricsReport) bool {
	return slices.ContainsFunc(report.Series, func(s *messages.MetricSeries) bool { return len(s.Steps) > 0 })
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
		for _, step := range s.Steps {
			steps = append(steps, append(document.Object{{Name: "socket", Value: s.Socket}, {Name: "step", Value: document.OrNull(step.Name)}}, pointDocument(step.Summary)...))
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
		for _, step := range s.Steps {
			p, row := step.Summary, []string{s.Socket, cmp.Or(step.Name, otherSteps)}
			for _, n := range []int64{p.Completed(), p.Failed, p.Retried} {
				row = append(row, strconv.FormatInt(n, 10))
			}
			d := p.Duration
			for _, micros := range []int64{d.GetP50(), d.GetP95(), d.GetP99(), d.GetMean() * d.GetCount()} {
				row = append(row, latencyCell(c, d, micros))
			}
			rows = append(rows, row[first:])
		}
	}
	return c.WriteTable(header[first:], rows)
}
