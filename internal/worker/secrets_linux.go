package worker

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/messages"
)

// secretsDir is the folder of a worker's directory that holds its secret files. It goes with the worker.
const secretsDir = ".secrets"

// writeSecrets writes a worker's secret files before any function runs, and gives its variables with their paths among them.
func (p *Process) writeSecrets(env messages.Environment) (map[string]string, error) {
	if len(env.Files) == 0 {
		return env.Variables, nil
	}
	root, err := os.OpenRoot(p.dir) // it may belong to the worker's user already: no link leads out of it
	if err != nil {
		return nil, err
	}
	defer root.Close()
	user := -1 // the node's
	if env.Apart {
		user = p.apart.User
	}
	variables := map[string]string{}
	maps.Copy(variables, env.Variables)
	if err := root.Mkdir(secretsDir, 0o700); err != nil {
		return nil, err
	}
	for variable, value := range env.Files {
		if strings.HasSuffix(value, "-----") {
			value += "\n" // a secret has lost its last line break, and ssh reads no key without it
		}
		name := filepath.Join(secretsDir, variable)
		if err := errors.Join(root.WriteFile(name, []byte(value), 0o400), root.Lchown(name, user, user)); err != nil {
			return nil, err
		}
		variables[variable] = filepath.Join(p.dir, name)
	}
	return variables, root.Lchown(secretsDir, user, user)
}

// restrain sees to it that a worker leaves no core dump with its secrets in it, and is ended before the node when memory runs
// out. It is called before the worker hears what to import. Both are refused for a process that has ended, and for another
// user's unless the node has the capabilities: what runs apart does it for itself.
func restrain(pid int) {
	_ = unix.Prlimit(pid, unix.RLIMIT_CORE, &unix.Rlimit{}, nil)
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", pid), []byte("1000"), 0)
}
