package gitrepo

import (
	"errors"
	"fmt"
	"io"

	"github.com/go-git/go-git/v5/plumbing"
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

// EachFile calls visit with the path and hash of every file in a tree, until it fails. It reads no file.
func EachFile(tree *object.Tree, visit func(file string, hash plumbing.Hash) error) error {
	walker := object.NewTreeWalker(tree, true, nil)
	defer walker.Close()
	for {
		name, entry, err := walker.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%w: %v", errBroken, err)
		}
		if entry.Mode.IsFile() {
			if err := visit(name, entry.Hash); err != nil {
				return err
			}
		}
	}
}
