package gitrepo

import (
	"context"
	"fmt"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/elasticcode/flow/messages"
)

const maxCommits = 30

// Commits returns a processor's commit and its first-parent history, newest first.
func (s *Mirrors) Commits(ctx context.Context, p *messages.Processor) (commits []*messages.Commit, err error) {
	if _, ok := messages.BuiltinOf(p.GetGitrepo()); ok {
		return nil, nil
	}
	// Git allows any bytes of any length, but protobuf requires UTF-8.
	line := func(text string) string {
		first, _, _ := strings.Cut(text, "\n")
		return fmt.Sprintf("%.200s", strings.ToValidUTF8(first, "\ufffd"))
	}
	err = s.WithMirror(ctx, p.GetGitrepo(), func(m *Mirror) error {
		tip, err := m.Resolve(ctx, p)
		if err != nil {
			return err
		}
		c, err := m.repo.CommitObject(plumbing.NewHash(tip))
		if err != nil {
			return m.failure(err)
		}
		for c != nil && len(commits) < maxCommits {
			commits = append(commits, &messages.Commit{Hash: c.Hash.String(), Subject: line(c.Message), Author: line(c.Author.Name), Time: c.Committer.When.UnixMicro()})
			c, _ = c.Parent(0) // nil after the first commit, and at the end of a shallow history
		}
		return nil
	})
	return commits, err
}
