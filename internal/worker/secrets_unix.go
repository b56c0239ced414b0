//go:build unix

package worker

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// secretsDir is the subdirectory of a worker's directory for secret files. It is removed with the
// worker.
const secretsDir = ".secrets"

// writeSecrets writes a worker's secret files before any function runs, and returns its variables,
// including their paths.
func (p *Process) writeSecrets(env messages.Environment) (map[string]string, error) {
	if len(env.Files) == 0 {
		return env.Variables, nil
	}
	root, err := os.OpenRoot(p.dir) // the worker's user may already own it, so links must not escape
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
			value += "\n" // secrets are stored without a final newline, which ssh requires in keys
		}
		name := filepath.Join(secretsDir, variable)
		if err := errors.Join(root.WriteFile(name, []byte(value), 0o400), root.Lchown(name, user, user)); err != nil {
			return nil, err
		}
		variables[variable] = filepath.Join(p.dir, name)
	}
	return variables, root.Lchown(secretsDir, user, user)
}
