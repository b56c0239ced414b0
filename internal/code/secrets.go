package code

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// Secrets are the build secrets of one processor. Installers receive them as environment variables.
type Secrets struct {
	Values map[string]string // by variable
	// IDs identifies the secret of each variable. They are part of an environment's key, so only
	// processors with the same secrets share private packages. A new value keeps the environment.
	IDs  map[string]string
	Mask func(output string) string // hides the values; nil if there is nothing to hide
}

// withSecrets returns a copy of s whose installers receive a processor's build secrets.
func (s *Source) withSecrets(ctx context.Context, p *messages.Processor) (*Source, error) {
	if len(p.GetBuildSecrets()) == 0 {
		return s, nil
	}
	if s.config.BuildSecrets == nil {
		return nil, messages.Errorf(messages.Unavailable, "build environment", p.GetModule(), "installing the packages requires secrets, but this node has no access to secrets")
	}
	other := *s
	var err error
	other.secrets, err = s.config.BuildSecrets(ctx, p.GetBuildSecrets())
	return &other, err
}

// withoutSecrets returns a copy of s for installing a tool that all processors share.
func (s *Source) withoutSecrets() *Source {
	other := *s
	other.secrets = Secrets{}
	return &other
}

// variables returns the secrets as VARIABLE=VALUE.
func (s Secrets) variables() (env []string) {
	for _, name := range slices.Sorted(maps.Keys(s.Values)) {
		env = append(env, name+"="+s.Values[name])
	}
	return env
}

// writeFile writes the secrets in the format of docker's --env-file, which has no way to quote a newline.
func (s Secrets) writeFile(path string) error {
	var text strings.Builder
	for _, v := range s.variables() {
		if name, _, _ := strings.Cut(v, "="); strings.Contains(v, "\n") {
			return fmt.Errorf("build secret %s has several lines, but container builds support only single-line secrets", name)
		}
		text.WriteString(v + "\n")
	}
	return os.WriteFile(path, []byte(text.String()), 0o600)
}

// keyOf returns the key of an environment that is built with these secrets. Without secrets, it is keyOf(parts).
func (s Secrets) keyOf(parts ...any) string {
	if len(s.IDs) > 0 {
		parts = append(slices.Clone(parts), s.IDs)
	}
	return keyOf(parts...)
}
