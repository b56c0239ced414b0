package source

import (
	"io"
	"path"
	"strings"

	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/elasticcode/flow/messages"
)

// maxLinks is the most links that lead to one file: as many as Linux follows.
const maxLinks = 40

// follow gives the path of the file that a path leads to in a tree, through
// links of files and of folders. A link that leads out of it is refused.
func follow(tree *object.Tree, file string) (string, error) {
	there, left, links := "", strings.Split(path.Clean(file), "/"), 0
	for len(left) > 0 {
		next := path.Join(there, left[0])
		left = left[1:]
		e, err := tree.FindEntry(next)
		if err != nil {
			return "", err
		}
		if e.Mode != filemode.Symlink {
			there = next
			continue
		}
		target, err := linkTarget(tree, next)
		if err != nil {
			return "", err
		}
		to := path.Join(path.Dir(next), target)
		if links++; path.IsAbs(target) || to == ".." || strings.HasPrefix(to, "../") || links > maxLinks {
			return "", messages.Errorf(messages.Invalid, "find module", file, "%s is a link to %s, which is not in the repository", next, target)
		}
		there, left = "", append(strings.Split(to, "/"), left...)
	}
	return there, nil
}

func linkTarget(tree *object.Tree, link string) (string, error) {
	f, err := tree.File(link)
	if err != nil {
		return "", err
	}
	r, err := f.Reader()
	if err != nil {
		return "", err
	}
	defer r.Close()
	target, err := io.ReadAll(io.LimitReader(r, 4096))
	return string(target), err
}
