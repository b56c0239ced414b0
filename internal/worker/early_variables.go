package worker

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// startsEarly reports whether a worker's program starts in the project's folder, and with the
// processor's variables. The runners of scripts and built-in functions are not the user's program.
func startsEarly(env messages.Environment) bool {
	return env.EarlyVariables && env.Language != messages.Shell && env.Language != messages.Builtin
}

// projectDir returns the folder from which relative paths in variables such as PYTHONPATH start.
func projectDir(env messages.Environment) string { return filepath.Join(env.Dir, env.Root) }

// earlyVariables returns the variables that an interpreter starts with. The others follow in the first
// frame: secrets, which /proc would show, and PATH, with which an interpreter finds its own files.
func earlyVariables(env messages.Environment) []string {
	variables := slices.Clone(env.Env)
	for name := range env.Files {
		variables = append(variables, name+"="+env.Variables[name]) // the file's path
	}
	return slices.DeleteFunc(variables, func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		_, isUnit := env.UnitVariables[name]
		return name == "PATH" || isUnit || name == "PYTHONHASHSEED" && env.FixedHashes
	})
}

// timeZone returns the processor's TZ, if it has one. A replay on the user's machine needs it, while
// other early variables can name files that only the nodes have.
func timeZone(env messages.Environment) []string {
	return slices.DeleteFunc(slices.Clone(env.Env), func(v string) bool { return !strings.HasPrefix(v, "TZ=") })
}
