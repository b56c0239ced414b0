package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func textOf(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// The commands of the services run in sim/features. This test has the rules that only an engine applies.
func TestComposeBuildsOneImageAndLeavesNothingBehind(t *testing.T) {
	var file struct {
		Name     string
		Services map[string]struct {
			Image, Command string
			PullPolicy     string `yaml:"pull_policy"`
			Build          any
			DependsOn      any `yaml:"depends_on"`
			Ports, Volumes []string
			Healthcheck    struct{ Test []string }
		}
		Volumes map[string]any
	}
	if err := yaml.Unmarshal([]byte(textOf(t, "compose.yaml")), &file); err != nil {
		t.Fatal(err)
	}
	imageVolume := regexp.MustCompile(`(?m)^VOLUME (.*)`).FindStringSubmatch(textOf(t, "Containerfile"))[1]
	builds := 0
	for name, s := range file.Services {
		if s.Build != nil {
			builds++
		}
		if s.Image != "flow" || s.PullPolicy != "never" {
			t.Errorf("%s does not use the image that is built", name)
		}
		if !slices.ContainsFunc(s.Volumes, func(mount string) bool {
			parts := strings.Split(mount, ":")
			_, named := file.Volumes[parts[0]]
			return named && parts[1] == imageVolume
		}) {
			t.Errorf("%s gets an anonymous volume at %s", name, imageVolume)
		}
		if s.Command != "" && len(s.Healthcheck.Test) == 0 {
			t.Errorf("the node %s has no health check", name)
		}
		if slices.ContainsFunc(s.Ports, func(port string) bool { return !strings.HasPrefix(port, "127.0.0.1:") }) {
			t.Errorf("%s publishes plain HTTP to other machines", name)
		}
	}
	if builds != 1 {
		t.Errorf("%d services build an image", builds)
	}
	stoppedLater, _ := file.Services["worker"].DependsOn.(map[string]any)
	for _, server := range []string{"server1", "server2", "server3"} {
		if stoppedLater[server] == nil {
			t.Errorf("%s can stop before the worker nodes", server)
		}
		if file.Name != "" || !slices.Contains(file.Services[server].Volumes, server+":"+imageVolume) {
			t.Errorf("%s does not find the volume of an existing cluster", server)
		}
	}
}

func TestTheImageHasANodeJSThatRunsTypeScript(t *testing.T) {
	text := textOf(t, "Containerfile")
	// TypeScript needs Node.js 20.6. Debian 12 has 18, and Debian 13 has 20.19.
	if !strings.Contains(text, "\nFROM debian:trixie-slim\n") {
		t.Error("the base has changed; check its version of Node.js")
	}
	packages := strings.Fields(regexp.MustCompile(`--no-install-recommends (.*)`).FindStringSubmatch(text)[1])
	for _, name := range []string{"python3-venv", "nodejs", "npm", "curl"} { // curl runs the health checks
		if !slices.Contains(packages, name) {
			t.Errorf("the image lacks %s", name)
		}
	}
}

func TestALayoutGetsTheManifestOfDockerLoad(t *testing.T) {
	layout := t.TempDir()
	if err := os.MkdirAll(filepath.Join(layout, "blobs/sha256"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"index.json":      `{"manifests": [{"digest": "sha256:00"}, {"digest": "sha256:01", "annotations": {"org.opencontainers.image.ref.name": "flow"}}]}`,
		"blobs/sha256/01": `{"config": {"digest": "sha256:02"}, "layers": [{"digest": "sha256:03"}]}`,
	} {
		if err := os.WriteFile(filepath.Join(layout, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command("python3", "docker_manifest.py", layout, "flow").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	const want = `[{"Config": "blobs/sha256/02", "RepoTags": ["flow:latest"], "Layers": ["blobs/sha256/03"]}]`
	if got := textOf(t, filepath.Join(layout, "manifest.json")); got != want {
		t.Errorf("got %s", got)
	}
	if !strings.Contains(textOf(t, "image.sh"), `docker_manifest.py "$layout" flow`) {
		t.Error("image.sh does not add the manifest")
	}
}

func TestTheProductionGuideKeepsSecretsOutOfTheImage(t *testing.T) {
	guide := textOf(t, "../docs/production.md")
	if command := regexp.MustCompile(`flowcli (add join-token|token add).*> *[^ ~/].*`).FindString(guide); command != "" {
		t.Errorf("this command writes a token into the project: %s", command)
	}
	ignored := strings.Fields(regexp.MustCompile("```dockerignore\n([^`]*)").FindStringSubmatch(guide)[1])
	for _, language := range []string{"python", "typescript", "go"} {
		lines := strings.Split(textOf(t, "../cmd/flowcli/commands/scaffold/templates/"+language+"/.dockerignore.tmpl"), "\n")
		for _, pattern := range append(ignored, "**/.env") {
			if !slices.Contains(lines, pattern) {
				t.Errorf("the .dockerignore of a new %s project lacks %s", language, pattern)
			}
		}
	}
	for _, timeout := range []string{"--stop-timeout 300", "terminationGracePeriodSeconds: 300"} {
		if !strings.Contains(guide, timeout) {
			t.Errorf("the guide lacks %s", timeout)
		}
	}
}
