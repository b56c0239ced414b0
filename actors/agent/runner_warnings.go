package agent

import (
	"context"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// maxRunnerWarnings limits the different warnings that a node reports about one environment.
const maxRunnerWarnings = 10

// runnerWarned notifies the agent of a Warning from a worker.
type runnerWarned struct {
	code string // as in messages.Environment
	text string
}

// warningFilter takes the warnings out of all workers' events, because they concern no slot.
type warningFilter struct {
	Workers
	warn func(*runnerWarned) // must not block
}

func (f *warningFilter) Start(ctx context.Context, env messages.Environment, events func(...Event)) (Worker, error) {
	code := env.Code
	return f.Workers.Start(ctx, env, func(some ...Event) {
		some = slices.DeleteFunc(some, func(e Event) bool {
			warning, ok := e.(contract.Warning)
			if ok {
				f.warn(&runnerWarned{code, warning.Text})
			}
			return ok
		})
		if len(some) > 0 {
			events(some...)
		}
	})
}

// addWarning stores a warning with its environment, and reports whether it is new. Warnings about older
// commits and canaries are only in the node's log.
func (b *builder) addWarning(m *runnerWarned) bool {
	text := strings.Clone(m.text[:min(len(m.text), maxProblem)])
	for key, e := range b.known {
		if key.code() == m.code && len(e.runnerWarnings) < maxRunnerWarnings && !slices.Contains(e.runnerWarnings, text) {
			e.runnerWarnings = append(e.runnerWarnings, text)
			return true
		}
	}
	return false
}
