package code

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

// An image name always has exactly one tag.
func TestImagesAreNamedWithTheirVersion(t *testing.T) {
	for _, c := range []struct{ image, version, language, want string }{
		{"", "", messages.Python, "python:3"},
		{"", "3.12-slim", messages.Python, "python:3.12-slim"},
		{"", "22", messages.NodeJS, "node:22"},
		{"", "", messages.Shell, "python:3"},
		{"shop/orders", "", messages.NodeJS, "shop/orders"},
		{"shop/orders", "7", messages.NodeJS, "shop/orders:7"},
	} {
		if got := imageOf(&messages.Processor{ContainerImage: c.image, ContainerVersion: c.version}, c.language); got != c.want {
			t.Errorf("image %q, version %q in %s: %s; want %s", c.image, c.version, c.language, got, c.want)
		}
	}
}

// docker is a fake that accepts only the docker commands that this package uses. It has no image
// until one is pulled.
const docker = `#!/bin/sh
echo "$*" >> "$0.log"
case "$1 $2" in
"info --format") echo '{"SecurityOptions":["name=seccomp,profile=builtin"]}' ;;
"image inspect")
  [ -e "$0.pulled" ] || { echo "Error: No such image: $3" >&2; exit 1; }
  echo '[{"Id":"sha256:aa","RepoDigests":["other@sha256:cc","shop/orders@sha256:bb"]}]' ;;
"pull --quiet") touch "$0.pulled" ;;
*) echo "unknown command: $*" >&2; exit 125 ;;
esac
`

// The image is pulled once, and pinned by its digest.
func TestDockerIsTheFallbackForPodman(t *testing.T) {
	dir := t.TempDir()
	for name, script := range map[string]string{"podman": "#!/bin/sh\necho Error: no service >&2\nexit 125\n", "docker": docker} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":/usr/bin:/bin")
	e, err := build.FindEngine(t.Context())
	if want := fmt.Sprintf("%d:%d", os.Getuid(), os.Getgid()); err != nil || e.Path != filepath.Join(dir, "docker") || e.User != want {
		t.Fatalf("it is %+v %v", e, err)
	}
	for range 2 {
		if image, err := e.Pin(t.Context(), "shop/orders:7"); err != nil || image != "shop/orders@sha256:bb" {
			t.Errorf("the image is %q %v", image, err)
		}
	}
	for _, name := range []string{"localhost/orders:7", "sha256:aa"} { // a copy of such an image has only the same ID
		if image, err := e.Pin(t.Context(), name); err != nil || image != "sha256:aa" {
			t.Errorf("%s is pinned as %q %v", name, image, err)
		}
	}
	log, err := os.ReadFile(e.Path + ".log")
	if err != nil || strings.Count(string(log), "pull --quiet shop/orders:7\n") != 1 {
		t.Errorf("docker was asked: %s%v", log, err)
	}
}

// The build uses a writable copy. A project that cannot be installed runs from its checkout.
func TestAProjectIsInstalledInItsImage(t *testing.T) {
	r := codetest.NewRepository(t, map[string]string{"setup.py": "from setuptools import setup\nsetup(install_requires=['six'])\n", "m.py": "def f(): pass\n"})
	for status, installed := range []bool{true, false} {
		podman := filepath.Join(t.TempDir(), "podman")
		script := strings.Replace(docker, "\n*)", fmt.Sprintf("\n\"run --rm\") exit %d ;;\n*)", status), 1)
		if err := os.WriteFile(podman, []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
		t.Setenv("PATH", filepath.Dir(podman)+":"+os.Getenv("PATH"))
		t.Setenv("PIP_INDEX_URL", "file:///index")
		s, p := newSource(t), r.Processor("m")
		p.UseContainer, p.ContainerImage = true, "shop/orders"
		p.BuildSecrets = []string{"TOKEN=index"}
		provideSecrets(s, "token-value")
		var err error
		if p.ResolvedCommit, _, err = s.Inspect(t.Context(), p); err != nil {
			t.Fatal(err)
		}
		e, err := s.Prepare(t.Context(), p, nil)
		log, _ := os.ReadFile(podman + ".log")
		if !strings.Contains(string(log), "--env-file ") || strings.Contains(string(log), "token-value") {
			t.Errorf("the secret is not passed in a file: %s", log)
		}
		if err != nil || (e.Packages != "") != installed || !strings.Contains(string(log), "/sources\n") || !strings.Contains(string(log), "--env PIP_INDEX_URL ") {
			t.Errorf("packages in %q, %v; the engine was asked: %s", e.Packages, err, log)
		}
	}
}
