package root

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/localcode"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/code/storedrepo"
	"github.com/elasticcode/flow/messages"
)

func TestExportIsAValidGitRepositoryWithTheSameHashes(t *testing.T) {
	first := &messages.StoredCommit{Author: "ann <admin>", Time: 1_700_000_000_000_000, Message: "Add shop", Files: []*messages.SourceFile{{Name: "shop.py", Text: "one\n"}}}
	first.Hash = storedrepo.Hash(first)
	second := &messages.StoredCommit{Parent: first.Hash, Author: "oidc:bob", Email: "bob@example.com", Time: first.Time, Message: "Update shop",
		Files: []*messages.SourceFile{{Name: "shop.py", Text: "zwölf\n"}, {Name: "shop-data.txt"}, {Name: "README"}}}
	if err := storedrepo.SortFiles("commit to", "shop", second.Files); err != nil {
		t.Fatal(err)
	}
	second.Hash = storedrepo.Hash(second)
	dir := filepath.Join(t.TempDir(), "shop")
	if err := localcode.WriteRepository(t.Context(), dir, []*messages.StoredCommit{first, second}); err != nil {
		t.Fatal(err)
	}
	if _, err := worktree.Git(t.Context(), dir, "fsck", "--strict"); err != nil {
		t.Error(err)
	}
	log, err := worktree.Git(t.Context(), dir, "log", "--format=%H %an", "main")
	if want := second.Hash + " oidc:bob\n" + first.Hash + " ann admin"; err != nil || log != want {
		t.Errorf("got the log %q (%v), want %q", log, err, want)
	}
	if text, err := os.ReadFile(filepath.Join(dir, "shop.py")); string(text) != "zwölf\n" {
		t.Errorf("shop.py contains %q (%v)", text, err)
	}
}
