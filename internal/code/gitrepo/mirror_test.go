package gitrepo

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/messages"
)

func newMirrors(t *testing.T) *Mirrors {
	t.Helper()
	cache, err := diskcache.New(t.TempDir(), diskcache.Retention{}, slog.New(slog.DiscardHandler), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	return New(cache, nil, nil)
}

// noModule is a ModuleFinder that accepts every commit.
func noModule(*object.Tree, *messages.Processor) (module.Module, error) { return module.Module{}, nil }

// The reverse is tested too, with both git and go-git.
func TestBranchCanReplaceARefDirectory(t *testing.T) {
	for _, program := range []bool{true, false} {
		t.Run(fmt.Sprint("git program ", program), func(t *testing.T) {
			r := codetest.NewRepository(t, map[string]string{"m.py": ""})
			s := newMirrors(t)
			if !program {
				s.Git = ""
			}
			head, err := r.Git.Head()
			if err != nil {
				t.Fatal(err)
			}
			for _, names := range [][2]string{{"", "refs/heads/feature/x"}, {"refs/heads/feature/x", "refs/heads/feature"}, {"refs/heads/feature", "refs/heads/feature/y"},
				{"", "refs/tags/v1/a/b"}, {"refs/tags/v1/a/b", "refs/tags/v1"}} {
				if gone := plumbing.ReferenceName(names[0]); gone != "" {
					if err := r.Git.Storer.RemoveReference(gone); err != nil {
						t.Fatal(err)
					}
					_ = os.Remove(filepath.Join(r.Dir, ".git", filepath.Dir(names[0]))) // an empty folder, as git leaves none
					_ = os.Remove(filepath.Join(r.Dir, ".git", filepath.Dir(filepath.Dir(names[0]))))
				}
				if err := r.Git.Storer.SetReference(plumbing.NewHashReference(plumbing.ReferenceName(names[1]), head.Hash())); err != nil {
					t.Fatal(err)
				}
				p := r.Processor("m")
				p.Branch = "main"
				if _, err := s.Resolve(context.Background(), p); err != nil {
					t.Fatalf("with %s: %v", names[1], err)
				}
			}
		})
	}
}
