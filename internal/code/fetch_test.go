package code

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/internal/code/gitrepo"
)

func TestRepackKeepsAllCommits(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"m.py": "def f(): return 0\n"})
	s := newSource(t)
	p := r.Processor("m")
	first, err := s.Resolve(context.Background(), p)
	if err != nil {
		t.Fatal(err)
	}
	r.Branch("side")
	lost := r.Commit("to be lost", map[string]string{"m.py": "def f(): return 'lost'\n"})
	if _, err := s.Resolve(context.Background(), p); err != nil {
		t.Fatal(err)
	}
	if err := r.Git.Storer.SetReference(plumbing.NewHashReference("refs/heads/side", plumbing.NewHash(first))); err != nil {
		t.Fatal(err)
	}
	for i := range 2 * gitrepo.MaxPacks {
		r.Commit(fmt.Sprint(i), map[string]string{"m.py": fmt.Sprintf("def f(): return %d\n", i)})
		if _, err := s.Resolve(context.Background(), p); err != nil {
			t.Fatal(err)
		}
	}
	packs, err := filepath.Glob(filepath.Join(s.host.Dir, "mirrors", "*", "objects", "pack", "*.pack"))
	if err != nil || len(packs) > gitrepo.MaxPacks {
		t.Errorf("%d packs after %d commits, %v", len(packs), 2*gitrepo.MaxPacks, err)
	}
	if err := os.Rename(r.Dir, r.Dir+"-away"); err != nil {
		t.Fatal(err)
	}
	for _, commit := range []string{first, lost} {
		p.ResolvedCommit = commit
		if _, err := s.Prepare(context.Background(), p, nil); err != nil {
			t.Errorf("commit %s that was here: %v", commit, err)
		}
	}
}
