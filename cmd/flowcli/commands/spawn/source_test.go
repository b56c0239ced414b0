package spawn

import (
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

func TestDevReplacesOnlyItsOwnRepository(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	dir, err := filepath.EvalSymlinks(t.TempDir())
	store, other := worktree.StoreOf(dir)
	if err != nil || other != nil {
		t.Fatal(err, other)
	}
	s := &spawning{processor: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Module: "m", Gitrepo: worktree.FileURL(store)}}}}
	for has, want := range map[*messages.Processor]bool{
		{Module: "m", Gitrepo: worktree.FileURL(dir)}:               true,
		{Module: "m", Gitrepo: worktree.FileURL(dir), Gittag: "v1"}: false,
		{Module: "n", Gitrepo: worktree.FileURL(dir)}:               false,
		{Module: "m", Gitrepo: worktree.FileURL(t.TempDir())}:       false,
		{Module: "m", Gitrepo: "https://example.org" + dir}:         false,
	} {
		if got := s.areSavesOf(has); got != want {
			t.Errorf("of %v: %v", has, got)
		}
	}
}
