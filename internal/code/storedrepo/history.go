package storedrepo

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// Reader returns one page of a stored repository's commits.
type Reader func(context.Context, *messages.ReadRepositoryRequest) (*messages.ReadRepositoryResponse, error)

// History returns the commits that were made after the commit known, oldest first. If known is
// empty or is not in the repository, it returns all commits.
func History(ctx context.Context, read Reader, name, known string) ([]*messages.StoredCommit, error) {
	var all []*messages.StoredCommit
	for from := ""; ; {
		page, err := read(ctx, &messages.ReadRepositoryRequest{Repository: name, From: from, Until: known})
		if err != nil {
			return nil, err
		}
		for _, c := range page.Commits {
			if Hash(c) != c.Hash {
				return nil, messages.Errorf(messages.Invalid, "read repository", messages.StoredPrefix+name, "corrupt data: commit %.40s does not match its hash", c.Hash)
			}
			all, from = append(all, c), c.Parent
		}
		if len(page.Commits) == 0 || from == "" || from == known {
			slices.Reverse(all)
			return all, nil
		}
	}
}
