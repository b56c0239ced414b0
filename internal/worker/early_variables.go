package worker

import (
	"path/filepath"
	"regexp"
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

// readAtStart matches the variables that Python, Node.js, the C library or the dynamic loader read before
// a runner can set them. It spells out the families in which services also name their credentials, such
// as NODE_AUTH_TOKEN and LD_SDK_KEY.
var readAtStart = regexp.MustCompile(`^(TZ|TZDIR|LANG|LANGUAGE|LC_[A-Z]+|LOCPATH|HOME|TMPDIR|NO_COLOR|FORCE_COLOR|` +
	`PYTHON[A-Z0-9]+|PYTHON_(GIL|JIT|CPU_COUNT|COLORS|FROZEN_MODULES|PERF_JIT_SUPPORT|CONTEXT_AWARE_WARNINGS|THREAD_INHERIT_CONTEXT)|` +
	`NODE_(OPTIONS|PATH|EXTRA_CA_CERTS|ICU_DATA|DEBUG|DEBUG_NATIVE|NO_WARNINGS|REDIRECT_WARNINGS|PENDING_DEPRECATION|PRESERVE_SYMLINKS|` +
	`V8_COVERAGE|COMPILE_CACHE|DISABLE_COMPILE_CACHE|USE_SYSTEM_CA)|UV_(THREADPOOL_SIZE|USE_IO_URING)|` +
	`OPENSSL_(CONF|MODULES)|SSL_CERT_(FILE|DIR)|(DY)?LD_(LIBRARY_PATH|PRELOAD|INSERT_LIBRARIES|BIND_NOW)|MALLOC_\w+|GLIBC_TUNABLES)$`)

// earlyVariables returns the variables that an interpreter starts with. The others follow in the first
// frame: most secrets, which /proc would show, and PATH, with which an interpreter finds its own files.
func earlyVariables(env messages.Environment) []string {
	variables := slices.Clone(env.Env)
	for name, value := range env.Variables {
		if env.EarlySecrets && readAtStart.MatchString(name) {
			variables = append(variables, name+"="+value)
		}
	}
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

// RedirectsInterpreter reports whether a variable makes Python or Node.js load other code. Workers for
// code from git do not inherit these variables from the node.
func RedirectsInterpreter(name string) bool {
	return slices.Contains([]string{"PYTHONPATH", "PYTHONHOME", "PYTHONSTARTUP", "VIRTUAL_ENV", "NODE_OPTIONS", "NODE_PATH"}, name)
}
