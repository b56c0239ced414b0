package code

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

// provideSecrets uses each secret's name as its ID, and gives every secret the same value.
func provideSecrets(s *Source, value string) {
	s.buildSecrets = func(_ context.Context, secrets []string) (build.Secrets, error) {
		variable, name, _ := strings.Cut(secrets[0], "=")
		return build.Secrets{Values: map[string]string{variable: value}, IDs: map[string]string{variable: name}, Mask: strings.NewReplacer(value, "***").Replace}, nil
	}
}

func TestPrivatePythonPackagesNeedTheSecret(t *testing.T) {
	t.Parallel()
	needPip(t)
	s, private := newSource(t), t.TempDir()
	makeWheel(t, private)
	provideSecrets(s, private)
	p := codetest.NewRepository(t, map[string]string{"m.py": "import little"}).Processor("m")
	p.BuildSecrets = []string{"PIP_FIND_LINKS=wheels"}
	e, said, err := prepareWith(t, s, p, "little")
	if err != nil || strings.Contains(said, private) || !strings.Contains(said, "***") || evaluate(t, e, "m.little.answer") != "42" {
		t.Fatalf("%v:\n%s", err, said)
	}
	provideSecrets(s, "a new value")
	if again, _, err := prepareWith(t, s, p, "little"); err != nil || again.Interpreter != e.Interpreter {
		t.Errorf("a new value of the secret did not keep the environment: %v", err)
	}
	p.BuildSecrets = []string{"PIP_FIND_LINKS=other"}
	_, _, err = prepareWith(t, s, p, "little")
	codetest.WantError(t, err, messages.Invalid, "little")
}

func TestNpmGetsTheSecretButTheBuildCommandDoesNot(t *testing.T) {
	t.Parallel()
	registry, s := newRegistry(t)
	provideSecrets(s, "npm-token-value")
	registry.publish(t, "private", "1.0.0", "", "module.exports = 'private'")
	registry.setFault(func(w http.ResponseWriter, r *http.Request, _ int) bool {
		denied := r.Header.Get("Authorization") != "Bearer npm-token-value"
		if denied {
			w.WriteHeader(http.StatusUnauthorized)
		}
		return denied
	})
	p := codetest.NewRepository(t, map[string]string{"package.json": `{"dependencies":{"private":"1"}}`, "m.js": "exports.f = () => require('private')",
		".npmrc": strings.TrimPrefix(registry.url, "http:") + "/:_authToken=${NPM_TOKEN}\n"}).Processor("m")
	p.BuildSecrets, p.Build = []string{"NPM_TOKEN=npm"}, `printf "[$NPM_TOKEN]" > seen`
	e, got := prepareAndCall(t, s, p)
	if seen, err := os.ReadFile(filepath.Join(e.Dir, "seen")); got != "private" || string(seen) != "[]" {
		t.Errorf("the module loaded %s, and the build command saw %s, %v", got, seen, err)
	}
	p.BuildSecrets = nil
	_, err := s.Prepare(t.Context(), p, nil)
	codetest.WantError(t, err, messages.Invalid, "401")
}
