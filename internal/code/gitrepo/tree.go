package gitrepo

import (
	"fmt"
	"io"

	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/messages"
)

// IsFile reports whether a path in a tree leads to a file. It follows symbolic links.
func IsFile(tree *object.Tree, file string) bool {
	there, err := FollowLinks(tree, file)
	if err != nil {
		return false
	}
	e, err := tree.FindEntry(there)
	return err == nil && e.Mode.IsFile()
}

// ReadFile returns a file of a tree. The error is Exhausted if the file exceeds module.MaxSize.
func ReadFile(tree *object.Tree, file string) ([]byte, error) {
	there, err := FollowLinks(tree, file)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %v", errBroken, file, err)
	}
	f, err := tree.File(there)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %v", errBroken, file, err)
	}
	if f.Size > module.MaxSize {
		return nil, messages.Errorf(messages.Exhausted, "read module", file, "module file is too large: %d bytes (limit %d)", f.Size, module.MaxSize)
	}
	r, err := f.Reader()
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %v", errBroken, file, err)
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, module.MaxSize))
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %v", errBroken, file, err)
	}
	return text, nil
}
