package code

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-git/go-git/v5"
	"github.com/go-git/go-git/v5/plumbing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

func newSource(t testing.TB) *Source {
	t.Helper()
	s, err := New(Config{Dir: t.TempDir(), PipOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestReferenceNamesACommit(t *testing.T) {
	r := codetest.NewRepository(t, map[string]string{"m.py": "def f(): pass\n"})
	first := r.Commit("second", nil)
	r.Tag("v1", first, false)
	r.Tag("v1-annotated", first, true)
	last := r.Commit("third", nil)
	r.Branch("topic/one")
	topic := r.Commit("fourth", nil)
	s := newSource(t)
	for name, c := range map[string]struct {
		p    *messages.Processor
		want string
	}{
		"branch":        {&messages.Processor{Branch: "main"}, last},
		"other branch":  {&messages.Processor{Branch: "topic/one"}, topic},
		"default":       {&messages.Processor{}, topic}, // HEAD of the repository
		"tag":           {&messages.Processor{Gittag: "v1"}, first},
		"annotated tag": {&messages.Processor{Gittag: "v1-annotated"}, first},
		"commit":        {&messages.Processor{Commit: first}, first},
		"seven digits":  {&messages.Processor{Commit: strings.ToUpper(last[:7])}, last},
		"commit first":  {&messages.Processor{Commit: first, Branch: "main", Gittag: "none"}, first},
	} {
		for _, address := range []string{"file://" + r.Dir, r.Dir, "git+file://" + r.Dir + "#egg=name"} {
			c.p.Gitrepo = address
			if got, err := s.Resolve(context.Background(), c.p); err != nil || got != c.want {
				t.Errorf("%s of %s: %s %v, want %s", name, address, got, err, c.want)
			}
		}
	}
}

func TestMirrorFollowsItsRepository(t *testing.T) {
	r := codetest.NewRepository(t, map[string]string{"m.py": ""})
	s := newSource(t)
	p := r.Processor("m")
	if _, err := s.Resolve(context.Background(), p); err != nil {
		t.Fatal(err)
	}
	want := r.Commit("more", nil)
	if got, err := s.Resolve(context.Background(), p); err != nil || got != want {
		t.Errorf("after a commit: %s %v, want %s", got, err, want)
	}
	// History is rewritten, and a branch goes.
	first, err := r.Git.ResolveRevision("HEAD~1")
	if err != nil {
		t.Fatal(err)
	}
	r.Branch("gone")
	if _, err := s.Resolve(context.Background(), p); err != nil {
		t.Fatal(err)
	}
	work, err := r.Git.Worktree()
	if err != nil {
		t.Fatal(err)
	}
	for _, ref := range []*plumbing.Reference{plumbing.NewSymbolicReference("HEAD", "refs/heads/main"), plumbing.NewHashReference("refs/heads/main", *first)} {
		if err := r.Git.Storer.SetReference(ref); err != nil {
			t.Fatal(err)
		}
	}
	if err := work.Reset(&git.ResetOptions{Mode: git.HardReset, Commit: *first}); err != nil {
		t.Fatal(err)
	}
	if err := r.Git.Storer.RemoveReference("refs/heads/gone"); err != nil {
		t.Fatal(err)
	}
	want = r.Commit("instead", nil)
	if got, err := s.Resolve(context.Background(), p); err != nil || got != want {
		t.Errorf("after a rewrite: %s %v, want %s", got, err, want)
	}
	p.Branch = "gone"
	_, err = s.Resolve(context.Background(), p)
	codetest.WantError(t, err, messages.NotFound, "the repository has no branch gone")
}

func TestPinnedCommitNeedsNoRepository(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"m.py": "def f(): pass\n"})
	s := newSource(t)
	p := r.Processor("m")
	commit, _, err := s.Inspect(context.Background(), p)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(r.Dir, r.Dir+"-moved"); err != nil {
		t.Fatal(err)
	}
	p.ResolvedCommit = commit
	if _, err := s.Prepare(context.Background(), p, nil); err != nil {
		t.Errorf("a commit that is here cannot be prepared: %v", err)
	}
}

func TestDetachedHeadIsTheDefault(t *testing.T) {
	r := codetest.NewRepository(t, map[string]string{"m.py": ""})
	tip := r.Commit("second", nil)
	first, err := r.Git.ResolveRevision("HEAD~1")
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Git.Storer.SetReference(plumbing.NewHashReference("HEAD", plumbing.NewHash(tip))); err != nil {
		t.Fatal(err)
	}
	s := newSource(t)
	if got, err := s.Resolve(context.Background(), r.Processor("m")); err != nil || got != tip {
		t.Errorf("%s %v, want %s", got, err, tip)
	}
	if err := r.Git.Storer.SetReference(plumbing.NewHashReference("HEAD", *first)); err != nil {
		t.Fatal(err)
	}
	_, err = s.Resolve(context.Background(), r.Processor("m"))
	codetest.WantError(t, err, messages.Invalid, "HEAD is detached", "check out a branch")
}

func TestBrokenMirrorIsMadeAnew(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"m.py": "def f(): pass\n"})
	s := newSource(t)
	p := r.Processor("m")
	if _, err := s.Resolve(context.Background(), p); err != nil {
		t.Fatal(err)
	}
	packs, err := filepath.Glob(filepath.Join(s.host.Dir, "mirrors", "*", "objects", "pack", "*"))
	if err != nil || len(packs) == 0 {
		t.Fatalf("packs %v %v", packs, err)
	}
	for _, file := range packs {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	if _, functions, err := s.Inspect(context.Background(), p); err != nil || len(functions) != 1 {
		t.Errorf("%v %v", functions, err)
	}
}

func TestWhatIsNotThereIsToldWithWhatIs(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"pyfi/processors/sample.py": "", "other.py": "", "broken.py": "x = 1\ndef f(:\n  pass\n"})
	commit := r.Commit("the last change", nil)
	r.Tag("v1.0", commit, false)
	r.Branch("develop")
	empty := t.TempDir()
	if _, err := git.PlainInit(empty, false); err != nil {
		t.Fatal(err)
	}
	s := newSource(t)
	for name, c := range map[string]struct {
		change func(p *messages.Processor)
		kind   messages.KindError
		says   []string
	}{
		"branch":      {func(p *messages.Processor) { p.Branch = "devel" }, messages.NotFound, []string{"no branch devel", "available: develop, main", r.Dir}},
		"tag":         {func(p *messages.Processor) { p.Gittag = "v1" }, messages.NotFound, []string{"no tag v1", "available: v1.0"}},
		"commit":      {func(p *messages.Processor) { p.Commit = "0123456" }, messages.NotFound, []string{"no commit 0123456", commit[:10] + " the last change"}},
		"full commit": {func(p *messages.Processor) { p.Commit = strings.Repeat("0", 40) }, messages.NotFound, []string{"no commit 0000"}},
		"no commit":   {func(p *messages.Processor) { p.Commit = "main" }, messages.Invalid, []string{`"main" is not a commit`}},
		"module":      {func(p *messages.Processor) { p.Module = "pyfi.processors.sampel" }, messages.NotFound, []string{"pyfi.processors.sampel", "available: pyfi.processors.sample, "}},
		"no module":   {func(p *messages.Processor) { p.Module = "" }, messages.Invalid, []string{"no module was given"}},
		"module name": {func(p *messages.Processor) { p.Module = "../x" }, messages.Invalid, []string{"dotted name"}},
		"file":        {func(p *messages.Processor) { p.Modulepath = "samples.py" }, messages.NotFound, []string{"samples.py", "available: pyfi/processors/sample.py"}},
		"syntax":      {func(p *messages.Processor) { p.Module = "broken" }, messages.Invalid, []string{"broken.py", "line 2", "def f(:"}},
		"path":        {func(p *messages.Processor) { p.Gitrepo = "/nowhere/at/all" }, messages.NotFound, []string{"/nowhere/at/all", "no such file", "check that the path exists"}},
		"no git":      {func(p *messages.Processor) { p.Gitrepo = t.TempDir() }, messages.NotFound, []string{"not a git repository"}},
		"empty":       {func(p *messages.Processor) { p.Gitrepo = empty }, messages.Invalid, []string{"empty"}},
		"nothing":     {func(p *messages.Processor) { p.Gitrepo = "" }, messages.Invalid, []string{"no repository was given"}},
		"relative":    {func(p *messages.Processor) { p.Gitrepo = "here/there" }, messages.Invalid, []string{"absolute path"}},
		"scheme":      {func(p *messages.Processor) { p.Gitrepo = "ftp://host/path" }, messages.Invalid, []string{"unsupported URL scheme ftp"}},
		"python":      {func(p *messages.Processor) { p.Python = "python2.nothing" }, messages.NotFound, []string{"python2.nothing"}},
		"unreachable": {func(p *messages.Processor) { p.Gitrepo = "https://name:secret-word@127.0.0.1:1/x.git" }, messages.Unavailable, []string{"https://127.0.0.1:1/x.git", "refused"}},
	} {
		t.Run(name, func(t *testing.T) {
			p := r.Processor("other")
			c.change(p)
			_, _, err := s.Inspect(context.Background(), p)
			codetest.WantError(t, err, c.kind, c.says...)
			if err != nil && strings.Contains(err.Error(), "secret-word") {
				t.Errorf("%v shows a credential", err)
			}
		})
	}
}

func TestOnlyAdmittedRepositoriesAreRead(t *testing.T) {
	r := codetest.NewRepository(t, map[string]string{"m.py": ""})
	for _, c := range []struct {
		allow, deny []string
		kind        messages.KindError // 0: admitted
	}{
		{nil, nil, 0},
		{[]string{"file://" + filepath.Dir(r.Dir) + "/*"}, nil, 0},
		{[]string{"https://host/*", "file:///*"}, nil, 0},
		{[]string{"https://host/*"}, nil, messages.Denied},
		{nil, []string{"*" + filepath.Base(r.Dir)}, messages.Denied},
		{[]string{"*"}, []string{"file:*"}, messages.Denied},
		{[]string{filepath.Dir(r.Dir)}, nil, messages.Denied},
	} {
		s, err := New(Config{Dir: t.TempDir(), Allow: c.allow, Deny: c.deny})
		if err != nil {
			t.Fatal(err)
		}
		_, err = s.Resolve(context.Background(), r.Processor("m"))
		if c.kind == 0 && err != nil {
			t.Errorf("allow %v deny %v: %v", c.allow, c.deny, err)
		} else if c.kind != 0 {
			codetest.WantError(t, err, c.kind, r.Dir)
		}
	}
}

func TestTheNodesFilesAndKeysAreForAdmins(t *testing.T) {
	r, s := codetest.NewRepository(t, map[string]string{"m.py": ""}), newSource(t)
	p := r.Processor("m")
	p.Apart = true
	_, _, err := s.Inspect(t.Context(), p)
	codetest.WantError(t, err, messages.Denied, "flowcli add repository")
	_, err = s.mirrors.ForSubmodules(t.Context(), &messages.Processor{Apart: true, Gitrepo: "https://git.example/x"}).Admit(t.Context(), "git@git.example:y")
	codetest.WantError(t, err, messages.Denied, "admins")
	s.mirrors.Listed = codetest.FixedList{{Pattern: r.Dir}}
	if _, _, err := s.Inspect(t.Context(), p); err != nil {
		t.Error(err)
	}
}
