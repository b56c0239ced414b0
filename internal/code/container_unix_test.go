//go:build unix

package code

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/internal/worker/container"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// fakeEngine controls testdata/engine.py, which describes the fields.
type fakeEngine struct {
	Images, Registry                []fakeImage
	Down, DownAt, Python            string
	OldClient, Containerd, Rootless bool

	t    *testing.T
	path string
}

type fakeImage struct {
	ID            string
	Digests, Tags []string
	User          string
}

// orders returns a registry's or an engine's images.
func orders() []fakeImage {
	return []fakeImage{{ID: "sha256:aa", Digests: []string{"sha256:bb"}, Tags: []string{"other:1", "shop/orders:7"}}}
}

// installEngines puts a docker and a podman first in PATH. An engine that is nil fails.
func installEngines(t *testing.T, docker, podman *fakeEngine) {
	t.Helper()
	python, err := exec.Command("python3", "-c", "import sys; print(sys.executable, end='')").Output()
	script, absErr := filepath.Abs("testdata/engine.py")
	dir := t.TempDir()
	for name, e := range map[string]*fakeEngine{"docker": docker, "podman": podman} {
		text := "#!/bin/sh\necho Error: no service >&2\nexit 125\n"
		if e != nil {
			text = fmt.Sprintf("#!/bin/sh\nexec '%s' -IS '%s' \"$0\" \"$@\"\n", python, script)
			e.t, e.path = t, filepath.Join(dir, name)
			e.save()
		}
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700))
	}
	if err = errors.Join(err, absErr); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

func (e *fakeEngine) save() {
	text, err := json.Marshal(e)
	if err = errors.Join(err, os.WriteFile(e.path+".json", text, 0o600)); err != nil {
		e.t.Fatal(err)
	}
}

// change modifies the engine's current state.
func (e *fakeEngine) change(f func()) {
	text, err := os.ReadFile(e.path + ".json")
	if err = errors.Join(err, json.Unmarshal(text, e)); err != nil {
		e.t.Fatal(err)
	}
	f()
	e.save()
}

func (e *fakeEngine) log() string {
	text, _ := os.ReadFile(e.path + ".log") // it is missing until the first command
	return string(text)
}

// fakePip gives the image an interpreter that runs a shell script instead of pip.
func (e *fakeEngine) fakePip(script string) {
	dir := e.t.TempDir()
	pip := "import os\nos.execv('/bin/sh', ['sh', '-c', " + fmt.Sprintf("%q", script) + "])\n"
	python := filepath.Join(dir, "python")
	if err := errors.Join(os.WriteFile(filepath.Join(dir, "pip.py"), []byte(pip), 0o600),
		os.WriteFile(python, []byte("#!/bin/sh\nPYTHONPATH="+dir+" exec python3 \"$@\"\n"), 0o700)); err != nil {
		e.t.Fatal(err)
	}
	e.change(func() { e.Python = python })
}

// containedProcessor returns a processor of a repository with the module m, pinned to the image of orders.
func containedProcessor(t *testing.T, files map[string]string) *messages.Processor {
	t.Helper()
	files["m.py"] = "def f(): pass\n"
	r := codetest.NewRepository(t, files)
	p := r.Processor("m")
	p.UseContainer, p.ContainerImage = true, "shop/orders:7"
	p.ResolvedCommit = messages.PinnedCommitIn("shop/orders@sha256:bb", r.Commit("second", nil), nil)
	return p
}

func expectPin(t *testing.T, s *Source, name, want string) {
	t.Helper()
	if image, err := s.host.FindImage(t.Context(), name); err != nil || image.Reference != want {
		t.Errorf("%s is pinned as %q, %v; want %s", name, image.Reference, err, want)
	}
}

// The image is pulled once, and pinned by its digest.
func TestDockerIsTheFallbackForPodman(t *testing.T) {
	docker, s := &fakeEngine{Registry: orders()}, newSource(t)
	installEngines(t, docker, nil)
	for range 2 {
		expectPin(t, s, "shop/orders:7", "shop/orders@sha256:bb")
	}
	expectPin(t, s, "sha256:aa", "sha256:aa") // a copy of such an image has only the same ID
	if log := docker.log(); strings.Count(log, "pull ") != 1 || strings.Count(log, "tag sha256:aa shop/orders:") != 1 {
		t.Errorf("docker ran: %s", log)
	}
}

func TestAnErrorHasTheReasonOfEachEngine(t *testing.T) {
	installEngines(t, &fakeEngine{Down: "Cannot connect to the Docker daemon", OldClient: true},
		&fakeEngine{Down: "ERRO[0000] newuidmap: write to uid_map failed\nError: cannot set up namespace"})
	_, err := newSource(t).host.FindImage(t.Context(), "shop/orders:7")
	for _, want := range []string{"podman is not responding: ERRO[0000] newuidmap: write to uid_map failed; cannot set up namespace;",
		"docker is not responding: Cannot connect to the Docker daemon;", "deploy/flow-containers.conf"} {
		if !errors.Is(err, contract.ErrEngineDown) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// An outage neither blames the image, nor lets a project run without its packages.
func TestAnOutageDuringABuildIsReportedAsOne(t *testing.T) {
	for _, command := range []string{"info", "inspect", "run"} {
		docker, s := &fakeEngine{Images: orders(), DownAt: command}, newSource(t)
		installEngines(t, docker, nil)
		p := containedProcessor(t, map[string]string{"setup.py": "from setuptools import setup\nsetup(install_requires=['six'])\n"})
		if _, err := s.Prepare(t.Context(), p, nil); !errors.Is(err, contract.ErrEngineDown) || strings.Contains(err.Error(), "not on this node") {
			t.Errorf("down at %s: got %v", command, err)
		}
		docker.change(func() { docker.Down, docker.Images = "", nil })
		if _, err := s.Prepare(t.Context(), p, nil); !errors.Is(err, messages.NotFound) || errors.Is(err, contract.ErrEngineDown) {
			t.Errorf("without the image: got %v", err)
		}
	}
}

func TestAPinnedImageStaysWhenItsTagMoves(t *testing.T) {
	for name, pinned := range map[string]string{"shop/orders:7": "shop/orders@sha256:bb", "localhost/orders:7": "sha256:aa"} {
		docker, s := &fakeEngine{Containerd: true, Images: []fakeImage{{ID: "sha256:aa", Digests: []string{"sha256:bb"}, Tags: []string{name}}}}, newSource(t)
		installEngines(t, docker, nil)
		expectPin(t, s, name, pinned)
		docker.change(func() {
			docker.Images[0].Tags = docker.Images[0].Tags[1:]
			docker.Images = append(docker.Images, fakeImage{ID: "sha256:11", Digests: []string{"sha256:22"}, Tags: []string{name}})
		})
		expectPin(t, s, pinned, pinned)
	}
}

func TestPodmanPinsADigestThatTheRegistryHas(t *testing.T) {
	built := func() []fakeImage {
		return []fakeImage{{ID: "sha256:aa", Digests: []string{"sha256:00"}, Tags: []string{"shop/orders:7"}}}
	}
	t.Run("pushed", func(t *testing.T) {
		podman, s := &fakeEngine{Images: built(), Registry: orders()}, newSource(t)
		installEngines(t, nil, podman)
		expectPin(t, s, "shop/orders:7", "shop/orders@sha256:bb")
		pulls := strings.Count(podman.log(), "pull ")
		if expectPin(t, s, "shop/orders:7", "shop/orders@sha256:bb"); strings.Count(podman.log(), "pull ") != pulls {
			t.Errorf("the registry was queried again: %s", podman.log())
		}
		expectPin(t, newSource(t), "shop/orders:7", "shop/orders@sha256:bb") // after a restart
		expectPin(t, s, "shop/orders@sha256:bb", "shop/orders@sha256:bb")
	})
	t.Run("newer than the registry's", func(t *testing.T) {
		podman, s := &fakeEngine{Images: built(), Registry: orders()}, newSource(t)
		podman.Registry[0].ID = "sha256:older"
		installEngines(t, nil, podman)
		for range 2 { // the tag still names the local image
			expectPin(t, s, "shop/orders:7", "shop/orders@sha256:00")
		}
	})
}

func TestAnImagesUserReplacesOnlyTheHostsRoot(t *testing.T) {
	own := fmt.Sprintf("%d:%d", os.Getuid(), os.Getgid())
	named := own
	if os.Getuid() == 0 {
		named = container.ImageUser
	}
	for _, c := range []struct {
		user     string
		rootless bool
		want     string
	}{{"", false, own}, {"root", false, own}, {"0:5", false, own}, {"app", false, named}, {"1000:1000", false, named}, {"app", true, "0:0"}} {
		docker := &fakeEngine{Images: orders(), Rootless: c.rootless}
		docker.Images[0].User = c.user
		installEngines(t, docker, nil)
		docker.fakePip("true")
		e, err := newSource(t).Prepare(t.Context(), containedProcessor(t, map[string]string{"requirements.txt": "six"}), nil)
		if err != nil || e.Container.User != c.want || strings.Contains(docker.log(), "--user ") == (c.want == container.ImageUser) {
			t.Errorf("%+v: got %+v, %v; docker ran %s", c, e.Container, err, docker.log())
		}
	}
}

func TestTheImagesPythonParsesItsCode(t *testing.T) {
	docker := &fakeEngine{Images: orders()}
	installEngines(t, docker, nil)
	p := containedProcessor(t, map[string]string{})
	s, err := New(Config{Dir: t.TempDir(), Python: "/missing/python3", Allow: []string{p.Gitrepo}})
	if err != nil {
		t.Fatal(err)
	}
	p.Apart, p.ManageSockets = true, true
	if _, functions, err := s.Inspect(t.Context(), p); err != nil || len(functions) != 1 || functions[0].Name != "f" {
		t.Fatalf("got %v, %v", functions, err)
	}
	if e, err := s.Prepare(t.Context(), p, nil); err != nil || !strings.Contains(e.Manifest, `"f"`) {
		t.Errorf("got the manifest %s, %v", e.Manifest, err)
	}
	p.ResolvedCommit = ""
	if _, err := s.changeBetween(t.Context(), p, p); err != nil {
		t.Errorf("an update is not compared with the image's parser: %v", err)
	}
	log := docker.log()
	if strings.Count(log, "run --rm") != 1 || !strings.Contains(log, " --network none ") || !strings.Contains(log, " --cap-drop ALL ") || strings.Contains(log, " --user 0:0 ") {
		t.Errorf("the parser did not run once, without privileges: %s", log)
	}
	if left, _ := filepath.Glob(filepath.Join(s.host.Dir, "flow-script-*")); len(left) > 0 {
		t.Errorf("left behind: %s", left)
	}
}

// The build uses a writable copy. A project that cannot be installed runs from its checkout.
func TestAProjectIsInstalledInItsImage(t *testing.T) {
	for script, installed := range map[string]bool{`[ "$TOKEN" = token-value ] && touch built "$HOME/cache"`: true, "exit 1": false} {
		docker, s := &fakeEngine{Images: orders()}, newSource(t)
		installEngines(t, docker, nil)
		docker.fakePip(script)
		t.Setenv("PIP_INDEX_URL", "file:///index")
		p := containedProcessor(t, map[string]string{"setup.py": "from setuptools import setup\nsetup(install_requires=['six'])\n"})
		p.BuildSecrets = []string{"TOKEN=index"}
		provideSecrets(s, "token-value")
		e, err := s.Prepare(t.Context(), p, nil)
		log := docker.log()
		if !strings.Contains(log, "--env-file /dev/stdin ") || strings.Contains(log, "token-value") {
			t.Errorf("the secret is not passed through a pipe: %s", log)
		}
		if err != nil || (e.Packages != "") != installed || !strings.Contains(log, "/sources\n") || !strings.Contains(log, "--env PIP_INDEX_URL ") {
			t.Errorf("packages in %q, %v; docker ran: %s", e.Packages, err, log)
		}
	}
}

func TestNodesOfOneMachineHaveTheirOwnBuildContainers(t *testing.T) {
	docker := &fakeEngine{Images: orders()}
	installEngines(t, docker, nil)
	docker.fakePip(`echo "docker: no space left"; echo "See 'docker run --help'."; exit 1`)
	p := containedProcessor(t, map[string]string{"requirements.txt": "six"})
	for _, node := range []string{"n1", "n2"} {
		s, err := New(Config{Dir: t.TempDir(), Node: node, ProcessorOf: func(context.Context) string { return "p1" }})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Prepare(t.Context(), p, nil); err == nil || !strings.HasSuffix(err.Error(), "no space left") {
			t.Errorf("the error does not end with the reason: %v", err)
		}
	}
	runs := regexp.MustCompile(`--name (\S+) --label flow.node=(n\d) --label flow.processor=p1 `).FindAllStringSubmatch(docker.log(), -1)
	if len(runs) != 2 || runs[0][1] == runs[1][1] || runs[0][2] == runs[1][2] {
		t.Errorf("docker ran: %s", docker.log())
	}
}

// The fake engine's rm stops nothing, and its container outlives its command, as with docker. So only
// the released lock can end the build, as when its node is killed.
func TestABuildEndsWhenItsNodeReleasesTheLifeline(t *testing.T) {
	docker, pipe := &fakeEngine{Images: orders()}, filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	installEngines(t, docker, nil)
	docker.fakePip("exec >" + pipe + "; sleep 120; echo survived")
	s, p := newSource(t), containedProcessor(t, map[string]string{"requirements.txt": "six"})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = s.Prepare(ctx, p, nil) // it is cancelled
	}()
	output, err := os.Open(pipe) // waits until the build runs
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close()
	cancel()
	if text, err := io.ReadAll(output); err != nil || len(text) > 0 {
		t.Errorf("the build printed %q, %v", text, err)
	}
	<-ended
}
