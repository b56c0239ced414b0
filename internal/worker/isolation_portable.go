//go:build unix && (!linux || portable)

package worker

import (
	"errors"

	"github.com/elasticcode/flow/internal/worker/isolation"
	"github.com/elasticcode/flow/messages"
)

// separate refuses a worker that needs isolation.
func (l *Launcher) separate(_ *Process, env messages.Environment) error {
	if env.Apart || l.config.Space != nil {
		return isolation.CanBeApart()
	}
	return nil
}

func (*Process) contain(messages.Environment, []string) ([]string, error) {
	return nil, errors.New("containers require a node on Linux")
}
