package repotest

import (
	"flag"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var setVersion = flag.Bool("set-version", false, "copy the file VERSION into the packages' metadata")

func contentOf(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestPackagesHaveTheVersion(t *testing.T) {
	version := strings.TrimSpace(contentOf(t, "VERSION"))
	field := regexp.MustCompile(`(?m)^(const Release = "|version: |version = "|__version__ = "|  "version": ")[\w.]+`)
	for _, name := range []string{"internal/code/gosdk/gosdk.go", "sdk/go/internal/wire/release.go", "deploy/helm/flow/Chart.yaml", "sdk/python/pyproject.toml", "sdk/python/elasticcode/__init__.py", "sdk/typescript/elasticcode/package.json"} {
		text := contentOf(t, name)
		switch want := field.ReplaceAllString(text, "${1}"+version); {
		case !field.MatchString(text):
			t.Errorf("%s has no version", name)
		case text == want:
		case *setVersion:
			if err := os.WriteFile(name, []byte(want), 0o644); err != nil {
				t.Error(err)
			}
		default:
			t.Errorf("%s does not have the version %s; run make generate", name, version)
		}
	}
}

// pip and npm do not upgrade a package whose version is unchanged.
func TestVersionIsNotReleased(t *testing.T) {
	released := strings.Fields(contentOf(t, "sim/chaos/testdata/releases/VERSIONS"))
	if version := strings.TrimSpace(contentOf(t, "VERSION")); slices.Contains(released, version) {
		t.Errorf("version %s is already released; raise it in the file VERSION, and run make generate", version)
	}
}
