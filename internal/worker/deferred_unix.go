//go:build unix

package worker

import (
	"os"

	"github.com/elasticcode/flow/messages"
)

// deferredVariables returns what the last process before the user's program passes on to it.
func (l *Launcher) deferredVariables(env messages.Environment) (variables []string) {
	switch {
	case env.Language == messages.Go && l.config.Relay != "":
		return nil
	case env.Language == messages.Go:
		variables = Defer(goVariables(env))
	case startsEarly(env):
		variables = Defer(earlyVariables(env))
	}
	if startsEarly(env) {
		variables = append(variables, startDirVariable+"="+projectDir(env))
	}
	return variables
}

// programSettings returns the folder and the variables of the user's program. An empty folder means the current one.
func programSettings() (dir string, env []string) {
	dir = take(startDirVariable)
	return dir, applyDeferred(os.Environ())
}
