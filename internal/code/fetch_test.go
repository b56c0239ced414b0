package code

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-git/go-git/v5/plumbing"
)

// The reverse is tested too, with both git and go-git.
func TestBranchCanReplaceARefDirectory(t *testing.T) {
	for _, program := range []bool{true, false} {
		t.Run(fmt.Sprint("git program ", program), func(t *testing.T) {
			r := newRepository(t, map[string]string{"m.py": ""})
			s := newSource(t)
			if !program {
				s.git = ""
			}
			head, err := r.git.Head()
			if err != nil {
				t.Fatal(err)
			}
			for _, names := range [][2]string{{"", "refs/heads/feature/x"}, {"refs/heads/feature/x", "refs/heads/feature"}, {"refs/heads/feature", "refs/heads/feature/y"},
				{"", "refs/tags/v1/a/b"}, {"refs/tags/v1/a/b", "refs/tags/v1"}} {
				if gone := plumbing.ReferenceName(names[0]); gone != "" {
					if err := r.git.Storer.RemoveReference(gone); err != nil {
						t.Fatal(err)
					}
					_ = os.Remove(filepath.Join(r.dir, ".git", filepath.Dir(names[0]))) // an empty folder, as git leaves none
					_ = os.Remove(filepath.Join(r.dir, ".git", filepath.Dir(filepath.Dir(names[0]))))
				}
				if err := r.git.Storer.SetReference(plumbing.NewHashReference(plumbing.ReferenceName(names[1]), head.Hash())); err != nil {
					t.Fatal(err)
				}
				p := r.processor("m")
				p.Branch = "main"
				if _, err := s.Resolve(context.Background(), p); err != nil {
					t.Fatalf("with %s: %v", names[1], err)
				}
			}
		})
	}
}

func TestRepackKeepsAllCommits(t *testing.T) {
	t.Parallel()
	r := newRepository(t, map[string]string{"m.py": "def f(): return 0\n"})
	s := newSource(t)
	p := r.processor("m")
	first, err := s.Resolve(context.Background(), p)
	if err != nil {
		t.Fatal(err)
	}
	r.branch("side")
	lost := r.commit("to be lost", map[string]string{"m.py": "def f(): return 'lost'\n"})
	if _, err := s.Resolve(context.Background(), p); err != nil {
		t.Fatal(err)
	}
	if err := r.git.Storer.SetReference(plumbing.NewHashReference("refs/heads/side", plumbing.NewHash(first))); err != nil {
		t.Fatal(err)
	}
	for i := range 2 * maxPacks {
		r.commit(fmt.Sprint(i), map[string]string{"m.py": fmt.Sprintf("def f(): return %d\n", i)})
		if _, err := s.Resolve(context.Background(), p); err != nil {
			t.Fatal(err)
		}
	}
	packs, err := filepath.Glob(filepath.Join(s.config.Dir, "mirrors", "*", "objects", "pack", "*.pack"))
	if err != nil || len(packs) > maxPacks {
		t.Errorf("%d packs after %d commits, %v", len(packs), 2*maxPacks, err)
	}
	if err := os.Rename(r.dir, r.dir+"-away"); err != nil {
		t.Fatal(err)
	}
	for _, commit := range []string{first, lost} {
		p.ResolvedCommit = commit
		if _, err := s.Prepare(context.Background(), p, nil); err != nil {
			t.Errorf("commit %s that was here: %v", commit, err)
		}
	}
}
