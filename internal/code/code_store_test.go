package code

import (
	"bytes"
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

// fakeCodeStore has one pack, which it returns in small chunks.
type fakeCodeStore struct {
	pack    []byte
	records map[string][]byte
	late    bool // reads find no record, as if it were added during the build
}

func newCodeStore() *fakeCodeStore { return &fakeCodeStore{records: map[string][]byte{}} }

func (f *fakeCodeStore) connect(s *Source) *Source {
	s.codeStore = func(context.Context) CodeStore { return f.serve }
	return s
}

func (f *fakeCodeStore) serve(_ context.Context, r *messages.CodeRequest) (*messages.StoredCode, error) {
	key, rest := r.Query.Commit+r.Query.Build, f.pack[r.Offset:]
	if len(f.records[key]) == 0 {
		f.records[key] = r.Packages
	}
	if f.late && len(r.Packages) == 0 {
		return &messages.StoredCode{}, nil
	}
	return &messages.StoredCode{Packages: f.records[key], PackSize: uint64(len(f.pack)), Pack: rest[:min(len(rest), 100)]}, nil
}

func packOf(t *testing.T, s *Source, p *messages.Processor, fetch bool) ([]byte, error) {
	var pack bytes.Buffer
	err := s.Pack(t.Context(), p.Gitrepo, p.ResolvedCommit, fetch, &pack)
	return pack.Bytes(), err
}

func wantWarning(t *testing.T, e messages.Environment, want string) {
	t.Helper()
	if got := strings.Join(e.Warnings, "\n"); (got == "") != (want == "") || !strings.Contains(got, want) {
		t.Errorf("got the warnings %q, want %q", got, want)
	}
}

func TestPackReplacesAMissingRepository(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"pkg/m.py": "x = 1", "a/same": "x", "b/same": "x"})
	p, store := r.Deploy("pkg.m", map[string]string{"pkg/m.py": "x = 2"}), newCodeStore()
	if pack, err := packOf(t, newSource(t), p, false); pack != nil || err != nil {
		t.Fatalf("without fetching, got %d bytes and the error %v", len(pack), err)
	}
	pack, err := packOf(t, newSource(t), p, true)
	if err != nil {
		t.Fatal(err)
	}
	os.RemoveAll(r.Dir)
	s := store.connect(newSource(t))
	_, err = s.Prepare(t.Context(), p, nil)
	codetest.WantError(t, err, messages.NotFound, "read repository")

	store.pack = pack[:len(pack)/2]
	_, err = s.Prepare(t.Context(), p, nil)
	codetest.WantError(t, err, messages.NotFound, "cannot read the network's copy")

	for _, store.pack = range [][]byte{pack, nil} { // the node keeps its copy
		e, err := s.Prepare(t.Context(), p, nil)
		if err != nil || evaluate(t, e, "m.x") != "2" {
			t.Fatalf("the pack did not provide the commit: %v", err)
		}
		if out, err := exec.Command("git", "--git-dir", e.Dir+"-pack", "log", "--format=%s", e.Commit).CombinedOutput(); string(out) != "deployed\n" {
			t.Errorf("a build would see the history %q: %v", out, err)
		}
	}
	s.mirrors.Listed = codetest.FixedList{{Pattern: "*", Deny: true}}
	_, err = s.Prepare(t.Context(), p, nil)
	codetest.WantError(t, err, messages.Denied)
}

func TestCommitWithoutAPackGetsAWarning(t *testing.T) {
	t.Parallel()
	_, pointer := codetest.LFSPointer("content")
	large, content := map[string]string{}, strings.Repeat("0", 1<<20)
	for i := range messages.MaxPackedFiles >> 20 {
		large["f"+strconv.Itoa(i)] = content
	}
	for want, files := range map[string]map[string]string{"submodules": nil, "Git LFS": {"model": pointer}, "larger than 256 MiB": large} {
		r := codetest.NewRepository(t, map[string]string{"m.py": "x = 1"})
		if files == nil {
			r.Submodule("vendored", strings.Repeat("1", 40))
		}
		p, s := r.Deploy("m", files), newCodeStore().connect(newSource(t))
		e, err := s.Prepare(t.Context(), p, nil)
		if err != nil {
			t.Fatal(err)
		}
		wantWarning(t, e, want)
		if pack, err := packOf(t, s, p, true); pack != nil || err != nil {
			t.Errorf("%s: got %d bytes and the error %v", want, len(pack), err)
		}
	}
}

func TestPythonBuildsUseTheRecordedVersions(t *testing.T) {
	needPip(t)
	wheels, store := t.TempDir(), newCodeStore()
	t.Setenv("PIP_NO_INDEX", "1")
	t.Setenv("PIP_FIND_LINKS", wheels)
	t.Setenv("PIP_CONFIG_FILE", os.DevNull)
	r := codetest.NewRepository(t, map[string]string{"m.py": "from tax import version"})
	p := r.Deploy("m", map[string]string{"requirements.txt": "shop-tax"})
	want := func(s *Source, version, warning string) {
		t.Helper()
		e, err := s.Prepare(t.Context(), p, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := evaluate(t, e, "m.version"); got != version {
			t.Errorf("version %s is installed, want %s", got, version)
		}
		wantWarning(t, e, warning)
	}
	for _, version := range []string{"1", "2"} {
		writeWheel(t, wheels, "Shop_Tax", version, map[string]string{"tax.py": "version = " + version})
		want(store.connect(newSource(t)), "1", "")
	}

	// An environment from before the upgrade stays, but only for the commits of that time.
	upgraded := newSource(t)
	p.CommitLevel = 0
	want(upgraded, "2", "")
	want(store.connect(upgraded), "2", "shop-tax 2 instead of 1, because the environment was built before the upgrade")
	p.CommitLevel = messages.FeatureLevel
	want(upgraded, "1", "")

	os.Remove(filepath.Join(wheels, "Shop_Tax-1-py3-none-any.whl"))
	s := store.connect(newSource(t))
	want(s, "2", "shop-tax 2 instead of 1, because the recorded versions cannot be installed")
	p = r.Deploy("m", map[string]string{"README": "a new commit has its own record"})
	want(s, "2", "")
}

func TestNpmBuildsUseTheRecordedVersions(t *testing.T) {
	t.Parallel()
	store := newCodeStore()
	p := codetest.NewRepository(t, map[string]string{"jobs.js": "exports.f = () => require('tax')"}).Deploy("jobs", map[string]string{"package.json": `{"dependencies":{"tax":"*"}}`})
	p.CommitLevel = 0
	for i, command := range []string{"first", "later", "concurrent", "interrupted"} {
		registry, s := newRegistry(t)
		registry.publish(t, "tax", "1.0.0", `"dependencies":{"rate":"*"},`, "module.exports = require('rate')")
		registry.publish(t, "unrelated", "1.0.0", "", "")
		if registry.publish(t, "rate", "1.0.0", "", "module.exports = 1"); i > 0 {
			registry.publish(t, "rate", "2.0.0", "", "module.exports = 2")
		}
		want, warning := "1", ""
		if store.late = command == "concurrent"; command == "interrupted" {
			want, warning = "2", "rate 2.0.0 instead of 1.0.0"
			registry.setFault(func(w http.ResponseWriter, r *http.Request, count int) bool {
				fails := r.URL.Path == "/tax" && count == 1
				if fails {
					w.WriteHeader(http.StatusForbidden)
				}
				return fails
			})
		}
		e, got := prepareAndCall(t, store.connect(s), p)
		if wantWarning(t, e, warning); got != want {
			t.Errorf("the %s build has version %s, want %s", command, got, want)
		}
		if build.Exists(os.DirFS(e.Dir), "node_modules/unrelated", "index.js") {
			t.Errorf("the %s build installed a package that nothing requires", command)
		}
		for key, record := range store.records {
			if i == 0 && string(record) != "node_modules/rate 1.0.0\nnode_modules/tax 1.0.0" {
				t.Errorf("the record is %q", record)
			}
			store.records[key] = append(record, "\nnode_modules/unrelated 1.0.0"...)
		}
	}
}
