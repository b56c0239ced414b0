package code

import (
	"context"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/internal/code/storedrepo"
	"github.com/elasticcode/flow/messages"
)

// storedHistory is a stored repository that returns one commit for each request.
type storedHistory struct{ commits []*messages.StoredCommit }

func (h *storedHistory) commit(text string) string {
	c := &messages.StoredCommit{Author: "ann", Message: "Update shop", Files: []*messages.SourceFile{{Name: "shop.py", Text: text}}}
	if n := len(h.commits); n > 0 {
		c.Parent = h.commits[n-1].Hash
	}
	c.Hash = storedrepo.Hash(c)
	h.commits = append(h.commits, c)
	return c.Hash
}

func (h *storedHistory) read(_ context.Context, q *messages.ReadRepositoryRequest) (*messages.ReadRepositoryResponse, error) {
	page := &messages.ReadRepositoryResponse{}
	for i, c := range h.commits {
		if (c.Hash == q.From || q.From == "" && i == len(h.commits)-1) && c.Hash != q.Until {
			page.Commits = append(page.Commits, c)
		}
	}
	return page, nil
}

func TestMirrorFollowsAStoredRepository(t *testing.T) {
	s, h := newSource(t), &storedHistory{}
	s.mirrors.Stored = h.read
	p := &messages.Processor{Gitrepo: "cluster:shop", Module: "shop"}
	first := h.commit("def price(amount: int): return 1\n")
	commit, functions, err := s.Inspect(t.Context(), p)
	if err != nil || commit != first || !strings.Contains(functions[0].InputSchema, `"amount":{"type":"integer"}`) {
		t.Fatalf("got commit %s with %v (%v), want %s", commit, functions, err, first)
	}
	h.commit("def price(): return 2\n")
	third := h.commit("def price(): return 3\n")
	if commits, err := s.Commits(t.Context(), p); err != nil || len(commits) != 3 || commits[0].Hash != third || commits[0].Author != "ann" {
		t.Errorf("history: %v (%v)", commits, err)
	}
	old := &messages.Processor{Gitrepo: "cluster:shop", Commit: first[:8]}
	if commit, err := s.Resolve(t.Context(), old); commit != first {
		t.Errorf("an earlier commit resolves to %s (%v)", commit, err)
	}

	h.commits = nil // another user creates a repository with the name of the deleted one
	h.commit("def price(): return 4\n")
	_, err = s.Resolve(t.Context(), old)
	codetest.WantError(t, err, messages.NotFound, "no commit")
}
