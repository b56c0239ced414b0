package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Every variable that the image and the manifests set corresponds to a node flag.
func TestImageVariablesAreNodeFlags(t *testing.T) {
	text, err := os.ReadFile("../cmd/node/flags.go")
	if err != nil {
		t.Fatal(err)
	}
	var flags []string
	for _, found := range regexp.MustCompile(`f\.\w+\([^"\n]*"([a-z-]+)"`).FindAllStringSubmatch(string(text), -1) {
		flags = append(flags, found[1])
	}
	files, err := filepath.Glob("kubernetes/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("there are no manifests: %v", err)
	}
	set := 0
	for _, file := range append(files, "Containerfile") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range regexp.MustCompile(`FLOW_[A-Z_]+`).FindAllString(string(text), -1) {
			if file == "Containerfile" && name == "FLOW_API" { // its header sets this for flowcli
				continue
			}
			set++
			if flag := strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(name, "FLOW_"), "_", "-")); !slices.Contains(flags, flag) {
				t.Errorf("%s sets %s, and the node has no --%s", file, name, flag)
			}
		}
	}
	if set < 10 {
		t.Errorf("%d variables were found", set)
	}
}

// Once a node has another host name, even its own user needs a token, so the first user must be
// added before that.
func TestTheFirstUserCanBeAdded(t *testing.T) {
	text, err := os.ReadFile("kubernetes/statefulset.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(text), "FLOW_HOST") || strings.Contains(string(text), "FLOW_LOCAL_TRUST") {
		t.Error("nobody could add the first user of the closed network")
	}
}

// kubectl can build the manifests, as it does before applying them.
func TestManifestsBuild(t *testing.T) {
	kubectl, err := exec.LookPath("kubectl")
	if err != nil {
		t.Skip("SKIPPED: there is no kubectl")
	}
	if out, err := exec.Command(kubectl, "kustomize", "kubernetes-restricted").CombinedOutput(); err != nil || !strings.Contains(string(out), "RuntimeDefault") {
		t.Errorf("the overlay: %v:\n%s", err, out)
	}
	out, err := exec.Command(kubectl, "kustomize", "kubernetes").CombinedOutput()
	if err != nil || strings.Count(string(out), "\nkind: ") != 4 || !strings.Contains(string(out), "image: registry.example.org/flow:latest") {
		t.Errorf("%v:\n%s", err, out)
	}
}
