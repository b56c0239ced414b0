//go:build unix && (!linux || portable)

package worker

import (
	"errors"
	"os"
	"syscall"

	"github.com/elasticcode/flow/messages"
)

// separate refuses a worker that needs isolation.
func (l *Launcher) separate(_ *Process, env messages.Environment) error {
	if env.Apart || l.config.Space != nil {
		return CanBeApart()
	}
	return nil
}

func (*Process) contain(messages.Environment, []string) ([]string, error) {
	return nil, errors.New("containers require a node on Linux")
}

// removeAll removes a worker's inputs, and then its directory, which is the only record of them.
func removeAll(dir string) error {
	if err := os.RemoveAll(inputsDir(dir)); err != nil {
		return err
	}
	return os.RemoveAll(dir)
}

// No worker has a container, a namespace or a cgroup, so the rest has nothing to do.

func contain() int                                                 { return 2 }
func inside([]string) int                                          { return 2 }
func removeContainer(string) error                                 { return nil }
func ownNamespaces(attr *syscall.SysProcAttr) *syscall.SysProcAttr { return attr }
func startInGroups(_ string, start func() error) error             { return start() }
func closeGroups(string)                                           {}
func (*Groups) make(string) error                                  { return nil }
func (*Groups) bound(string) error                                 { return nil }
func (*Groups) groupPaths(string) string                           { return "" }
func (*Groups) oomMessage(string) string                           { return "" }
func (*Process) explain(events func(...Event)) func(...Event)      { return events }
