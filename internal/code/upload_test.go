package code

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/go-git/go-git/v5/plumbing/format/packfile"
	"github.com/go-git/go-git/v5/storage/memory"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

func gitIn(t *testing.T, dir, input string, args ...string) string {
	t.Helper()
	git := exec.Command("git", args...)
	git.Dir, git.Stdin = dir, strings.NewReader(input)
	out, err := git.Output()
	if err != nil {
		t.Fatalf("git %v: %v", args, err)
	}
	return string(out)
}

// packWithout returns git's own pack of a commit, without the objects at some paths.
func packWithout(t *testing.T, r *codetest.Repository, commit string, omitted ...string) string {
	t.Helper()
	objects := ""
	for line := range strings.Lines(gitIn(t, r.Dir, "", "rev-list", "--objects", "--no-walk", commit)) {
		if hash, path, _ := strings.Cut(strings.TrimSpace(line), " "); !slices.Contains(omitted, path) {
			objects += hash + "\n"
		}
	}
	return gitIn(t, r.Dir, objects, "pack-objects", "--stdout", "--window=0", "--no-reuse-delta")
}

func (f *fakeCodeStore) keep(pack io.Reader) (err error) {
	f.pack, err = io.ReadAll(pack)
	return err
}

func TestAnUploadIsCompletedFromItsBase(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"old": "history"})
	base := r.Commit("first", map[string]string{"pkg/m.py": "x = 1", "data/same": strings.Repeat("same", 1<<19)})
	p := r.Deploy("pkg.m", map[string]string{"pkg/m.py": "x = 2"})
	p.Upload = p.ResolvedCommit
	first, second := packWithout(t, r, base), packWithout(t, r, p.Upload, "data", "data/same")
	os.RemoveAll(r.Dir)

	server, store := newSource(t), newCodeStore()
	err := server.ReceiveUpload(t.Context(), p.Gitrepo, p.Upload, base, strings.NewReader(second), store.keep)
	codetest.WantError(t, err, messages.NotFound, "has not been uploaded")
	if err := server.ReceiveUpload(t.Context(), p.Gitrepo, base, "", strings.NewReader(first), store.keep); err != nil {
		t.Fatal(err)
	}
	if err := server.ReceiveUpload(t.Context(), p.Gitrepo, p.Upload, base, strings.NewReader(second), store.keep); err != nil {
		t.Fatal(err)
	}
	if commits, err := server.Commits(t.Context(), p); err != nil || len(commits) != 1 || commits[0].Hash != p.Upload {
		t.Errorf("the history is %v, with the error %v", commits, err)
	}
	e, err := store.connect(newSource(t)).Prepare(t.Context(), p, nil)
	if err != nil || evaluate(t, e, "m.x") != "2" {
		t.Fatalf("another node did not get the commit: %v", err)
	}
	if info, err := os.Stat(filepath.Join(e.Dir, "data", "same")); err != nil || info.Size() != 2<<20 {
		t.Errorf("the base's file is %v, with the error %v", info, err)
	}
	gitIn(t, e.Dir, "", "--git-dir", e.Dir+"-pack", "fsck", "--full", "--strict")
}

func TestAnInvalidUploadLeavesNothing(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"m.py": "x = 1"})
	other := r.Commit("other", map[string]string{"a": "a"})
	commit := r.Commit("good", map[string]string{"pkg/n.py": "y = 1"})
	good, address := packWithout(t, r, commit), r.Processor("m").Gitrepo
	_, pointer := codetest.LFSPointer("content")
	lfs := r.Commit("lfs", map[string]string{"model.bin": pointer})
	r.Submodule("vendored", strings.Repeat("1", 40))
	submodule := r.Commit("submodule", map[string]string{"model.bin": "plain"})

	// One object counts for each of its paths.
	blob, entries := gitIn(t, r.Dir, strings.Repeat("0", 1<<20), "hash-object", "-w", "--stdin"), ""
	for i := range messages.MaxPackedFiles>>20 + 1 {
		entries += "100644 blob " + strings.TrimSpace(blob) + "\tf" + strconv.Itoa(i) + "\n"
	}
	large := strings.TrimSpace(gitIn(t, r.Dir, "", "-c", "user.name=a", "-c", "user.email=a@example.invalid", "commit-tree", "-m", "large", strings.TrimSpace(gitIn(t, r.Dir, entries, "mktree"))))

	dir := t.TempDir()
	s, err := New(Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	store := func(io.Reader) error { t.Error("the commit was stored"); return nil }
	for _, c := range []struct{ commit, pack, want string }{
		{commit, "", "not a git pack"},
		{commit, good[:len(good)/2], "incomplete"},
		{commit, packWithout(t, r, other), "lacks commit " + commit},
		{commit, packWithout(t, r, commit, "pkg"), "lacks the folder ./pkg/"},
		{commit, packWithout(t, r, commit, "pkg/n.py"), "lacks the file pkg/n.py"},
		{lfs, packWithout(t, r, lfs), "model.bin is a Git LFS file"},
		{submodule, packWithout(t, r, submodule, "vendored"), "vendored is a submodule"},
		{large, packWithout(t, r, large), "too large (limit 256 MiB)"},
		{"../" + commit[3:], good, "not the full hash"},
	} {
		codetest.WantError(t, s.ReceiveUpload(t.Context(), address, c.commit, "", strings.NewReader(c.pack), store), messages.Invalid, c.want)
	}
	lost := messages.Errorf(messages.Unavailable, "test", "", "lost")
	codetest.WantError(t, s.ReceiveUpload(t.Context(), address, commit, "", io.MultiReader(strings.NewReader(good[:20]), iotest.ErrReader(lost)), store), messages.Unavailable, "lost")
	codetest.WantError(t, s.ReceiveUpload(t.Context(), address, commit, "", strings.NewReader(good), func(io.Reader) error { return lost }), messages.Unavailable, "lost")
	if left, _ := filepath.Glob(filepath.Join(dir, "checkouts", "*", "*")); len(left) > 0 {
		t.Errorf("the node still has %v", left)
	}
}

func TestAnUploadNeverReadsItsPath(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"m.py": "def f(): pass"})
	p, s := r.Deploy("m", map[string]string{"secret": "of the node"}), newCodeStore().connect(newSource(t))
	if _, err := s.Prepare(t.Context(), p, nil); err != nil { // the mirror and the checkout exist from now on
		t.Fatal(err)
	}
	p.Upload = p.ResolvedCommit
	_, _, err := s.Inspect(t.Context(), p)
	codetest.WantError(t, err, messages.NotFound, "has not been uploaded")
	_, err = s.Prepare(t.Context(), p, nil)
	codetest.WantError(t, err, messages.NotFound, "has not been uploaded")
}

func TestTheRulesMustAllowAnUploadAndItsAddress(t *testing.T) {
	t.Parallel()
	s, commit := newSource(t), strings.Repeat("a", 40)
	for _, c := range []struct {
		rules codetest.FixedList
		want  string
	}{
		{nil, ""},
		{codetest.FixedList{{Pattern: "https://*", Deny: true}}, ""},
		{codetest.FixedList{{Pattern: "/home/*"}, {Pattern: "cluster:*"}}, ""},
		{codetest.FixedList{{Pattern: "/home/*"}}, "do not allow uploads"},
		{codetest.FixedList{{Pattern: "cluster:*", Deny: true}}, "do not allow uploads"},
		{codetest.FixedList{{Pattern: "cluster:*"}}, "not on this network's allow list"},
		{codetest.FixedList{{Pattern: "/home/*", Deny: true}}, "are denied"},
	} {
		s.mirrors.Listed = c.rules
		if err := s.AdmitUpload(t.Context(), "file:///home/ada/shop", commit); c.want != "" {
			codetest.WantError(t, err, messages.Denied, c.want)
		} else if err != nil {
			t.Errorf("%v: %v", c.rules, err)
		}
	}
	s.mirrors.Listed = nil
	codetest.WantError(t, s.AdmitUpload(t.Context(), "https://git.invalid/shop", commit), messages.Invalid, "only a local repository")
}

// Earlier releases stored the packs of go-git's encoder, and read packs with its parser.
func TestPacksWorkWithThoseOfEarlierReleases(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"m.py": "x = 1"})
	p, store := r.Deploy("m", map[string]string{"m.py": "x = 2"}), newCodeStore()
	pack, err := packOf(t, newSource(t), p, true)
	objects := memory.NewStorage()
	if err := errors.Join(err, packfile.UpdateObjectStorage(objects, bytes.NewReader(pack))); err != nil {
		t.Fatal(err)
	}
	var encoded bytes.Buffer
	if _, err := packfile.NewEncoder(&encoded, objects, false).Encode(slices.Collect(maps.Keys(objects.Objects)), 0); err != nil {
		t.Fatal(err)
	}
	os.RemoveAll(r.Dir)
	store.pack = encoded.Bytes()
	if e, err := store.connect(newSource(t)).Prepare(t.Context(), p, nil); err != nil || evaluate(t, e, "m.x") != "2" {
		t.Fatalf("the pack did not provide the commit: %v", err)
	}
}
