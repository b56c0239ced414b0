package build

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/diskcache"
)

// Secrets are the build secrets of one processor. Installers receive them as environment variables.
type Secrets struct {
	Values map[string]string // by variable
	// IDs identifies the secret of each variable. They are part of an environment's key, so only
	// processors with the same secrets share private packages. A new value keeps the environment.
	IDs  map[string]string
	Mask func(output string) string // hides the values; nil if there is nothing to hide
}

// WithoutSecrets returns a copy of h for installing a tool that all processors share.
func (h *Host) WithoutSecrets() *Host {
	other := *h
	other.Secrets = Secrets{}
	return &other
}

// Variables returns the secrets as VARIABLE=VALUE.
func (s Secrets) Variables() (env []string) {
	for _, name := range slices.Sorted(maps.Keys(s.Values)) {
		env = append(env, name+"="+s.Values[name])
	}
	return env
}

// EnvFile returns the secrets in the format of docker's --env-file, which has no way to quote a newline.
func (s Secrets) EnvFile() (string, error) {
	var text strings.Builder
	for _, v := range s.Variables() {
		if name, _, _ := strings.Cut(v, "="); strings.Contains(v, "\n") {
			return "", fmt.Errorf("build secret %s has several lines, but container builds support only single-line secrets", name)
		}
		text.WriteString(v + "\n")
	}
	return text.String(), nil
}

// Key returns the key of an environment that is built with these secrets. Without secrets, it is diskcache.Key(parts).
func (s Secrets) Key(parts ...any) string {
	if len(s.IDs) > 0 {
		parts = append(slices.Clone(parts), s.IDs)
	}
	return diskcache.Key(parts...)
}
