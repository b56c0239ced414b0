package gitrepo

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"
	"github.com/go-git/go-git/v5/storage/memory"
)

// Outline returns a git tree with the names and modes of files. Only its symbolic links have content.
func Outline(dir string, files []string) (*object.Tree, error) {
	store := memory.NewStorage()
	hash, err := outlineFolder(store, dir, files)
	if err != nil {
		return nil, err
	}
	return object.GetTree(store, hash)
}

func outlineFolder(store *memory.Storage, dir string, files []string) (plumbing.Hash, error) {
	var tree object.Tree
	folders := map[string][]string{}
	for _, file := range files {
		if folder, rest, nested := strings.Cut(file, "/"); nested {
			folders[folder] = append(folders[folder], rest)
		} else if entry, err := outlineFile(store, dir, file); err != nil {
			return plumbing.ZeroHash, err
		} else if entry.Mode != filemode.Empty {
			tree.Entries = append(tree.Entries, entry)
		}
	}
	for folder, inside := range folders {
		hash, err := outlineFolder(store, filepath.Join(dir, folder), inside)
		if err != nil {
			return hash, err
		}
		tree.Entries = append(tree.Entries, object.TreeEntry{Name: folder, Mode: filemode.Dir, Hash: hash})
	}
	slices.SortFunc(tree.Entries, func(a, b object.TreeEntry) int { return strings.Compare(sortName(a), sortName(b)) })
	encoded := store.NewEncodedObject()
	if err := tree.Encode(encoded); err != nil {
		return plumbing.ZeroHash, err
	}
	return store.SetEncodedObject(encoded)
}

// sortName returns the name by which git sorts an entry.
func sortName(e object.TreeEntry) string {
	if e.Mode == filemode.Dir {
		return e.Name + "/"
	}
	return e.Name
}

// outlineFile returns a file's entry. It has no mode if the file was deleted, or is a directory.
func outlineFile(store *memory.Storage, dir, name string) (entry object.TreeEntry, err error) {
	info, missing := os.Lstat(filepath.Join(dir, name))
	if missing != nil || info.IsDir() {
		return entry, nil
	}
	content := &plumbing.MemoryObject{}
	content.SetType(plumbing.BlobObject)
	switch entry = (object.TreeEntry{Name: name, Mode: filemode.Regular}); {
	case info.Mode()&fs.ModeSymlink != 0:
		target, err := os.Readlink(filepath.Join(dir, name))
		if err != nil {
			return entry, err
		}
		entry.Mode = filemode.Symlink
		_, _ = content.Write([]byte(filepath.ToSlash(target))) // it writes to memory
	case info.Mode()&0o100 != 0:
		entry.Mode = filemode.Executable
	}
	entry.Hash, err = store.SetEncodedObject(content)
	return entry, err
}
