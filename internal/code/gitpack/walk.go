package gitpack

import (
	"fmt"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"
)

const (
	maxDecoded = 32 << 20 // bytes of a commit or tree
	maxPath    = 4096     // bytes; it also limits the depth of a walk
)

// Entry is a file, link, folder or submodule of a commit.
type Entry struct {
	Path string
	Mode filemode.FileMode
	Hash plumbing.Hash
	Size int64 // 0 for a folder or submodule
}

// Walk calls visit for each entry of a commit, and returns the commit's distinct objects. It fails if
// one is missing. go-git's walker would stop silently at a missing tree.
func (o Objects) Walk(commit plumbing.Hash, visit func(Entry) error) ([]plumbing.Hash, error) {
	w := walker{objects: o, visit: visit, seen: map[plumbing.Hash]bool{}}
	var c object.Commit
	if err := w.decode(commit, plumbing.CommitObject, "commit "+commit.String(), &c); err != nil {
		return nil, err
	}
	err := w.folder(c.TreeHash, "")
	return w.order, err
}

type walker struct {
	objects Objects
	visit   func(Entry) error
	seen    map[plumbing.Hash]bool
	order   []plumbing.Hash
}

// use adds an object to the result. name describes it in an error.
func (w *walker) use(hash plumbing.Hash, kind plumbing.ObjectType, name string) (location, error) {
	l := w.objects[hash]
	if l.kind != kind {
		return l, fmt.Errorf("the pack lacks %s, or its content does not match its hash", name)
	}
	if !w.seen[hash] {
		w.seen[hash], w.order = true, append(w.order, hash)
	}
	return l, nil
}

func (w *walker) decode(hash plumbing.Hash, kind plumbing.ObjectType, name string, into object.Object) error {
	l, err := w.use(hash, kind, name)
	if err != nil {
		return err
	}
	if l.size > maxDecoded {
		return fmt.Errorf("the git object of %s is too large: %d bytes (limit %d)", name, l.size, maxDecoded)
	}
	content, err := w.objects.Read(hash)
	if err != nil {
		return err
	}
	encoded := new(plumbing.MemoryObject)
	encoded.SetType(kind)
	_, _ = encoded.Write(content) // it writes to memory
	if err := into.Decode(encoded); err != nil {
		return fmt.Errorf("the git object of %s is invalid: %w", name, err)
	}
	return nil
}

// folder walks a tree. prefix is empty, or ends with a slash.
func (w *walker) folder(hash plumbing.Hash, prefix string) error {
	var tree object.Tree
	if err := w.decode(hash, plumbing.TreeObject, "the folder ./"+prefix, &tree); err != nil {
		return err
	}
	for _, child := range tree.Entries {
		e := Entry{Path: prefix + child.Name, Mode: child.Mode, Hash: child.Hash}
		if len(e.Path) > maxPath {
			return fmt.Errorf("the path %.80s… is too long (limit %d bytes)", e.Path, maxPath)
		}
		if e.Mode != filemode.Dir && e.Mode != filemode.Submodule {
			l, err := w.use(e.Hash, plumbing.BlobObject, "the file "+e.Path)
			if err != nil {
				return err
			}
			e.Size = l.size
		}
		err := w.visit(e)
		if err == nil && e.Mode == filemode.Dir {
			err = w.folder(e.Hash, e.Path+"/")
		}
		if err != nil {
			return err
		}
	}
	return nil
}
