package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// maxNamedNodes limits the nodes that one finding lists.
const maxNamedNodes = 3

// examineBuilds reports the nodes that cannot build a running processor, or have a warning about it.
// Nodes with the same problem share a finding.
func examineBuilds(problems []*messages.BuildProblem, processors []*messages.Object) (findings []Finding) {
	for _, o := range processors {
		rest := slices.DeleteFunc(slices.Clone(problems), func(p *messages.BuildProblem) bool { return p.Processor != o.Id || p.Unforked })
		for len(rest) > 0 && o.Status == "running" { // examineProcessors reports the others
			first := rest[0]
			var nodes []string
			rest = slices.DeleteFunc(rest, func(p *messages.BuildProblem) bool {
				same := p.Failed == first.Failed && (p.Failed || p.Message == first.Message)
				if same {
					nodes = append(nodes, p.Node)
				}
				return same
			})
			findings = append(findings, buildFinding(o.Name, first, nodes))
		}
	}
	return findings
}

func buildFinding(processor string, problem *messages.BuildProblem, nodes []string) Finding {
	slices.Sort(nodes)
	where := strings.Join(nodes[:min(len(nodes), maxNamedNodes)], ", ")
	if more := len(nodes) - maxNamedNodes; more > 0 {
		where += fmt.Sprintf(" and %d more", more)
	}
	if !problem.Failed {
		return Finding{"processor " + processor, Warn, "on " + where + ", " + problem.Message, ""}
	}
	message := strings.TrimSpace(problem.Message)
	lastLine := strings.TrimSpace(message[strings.LastIndexByte(message, '\n')+1:])
	return Finding{"processor " + processor, Warn, "cannot be built on " + where + ": " + lastLine,
		"check the git host and the package index; other nodes run the calls, and the build is retried automatically"}
}
