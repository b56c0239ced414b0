//go:build e2e

package damage

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// file is a copy of a file, a folder or a symbolic link.
type file struct {
	mode fs.FileMode
	data []byte // the content without its trailing zeros, or a link's target
	size int
}

func (f file) equal(other file) bool { return f.size == other.size && bytes.Equal(f.data, other.data) }

// tree has the files of a server, by their paths relative to its data directory.
type tree map[string]file

// readTree copies everything at or below a path. It omits files that a running server deletes meanwhile.
func readTree(dir, below string) (tree, error) {
	files := tree{}
	return files, filepath.Walk(filepath.Join(dir, below), func(path string, info fs.FileInfo, err error) error {
		var f file
		if err == nil {
			f, err = readFile(path, info.Mode())
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		name, _ := filepath.Rel(dir, path)
		files[name] = f
		return err
	})
}

func readFile(path string, mode fs.FileMode) (file, error) {
	if mode&fs.ModeSymlink != 0 {
		target, err := os.Readlink(path)
		return file{mode: mode, data: []byte(target)}, err
	}
	if !mode.IsRegular() {
		return file{mode: mode}, nil
	}
	from, err := os.Open(path)
	if err != nil {
		return file{}, err
	}
	defer from.Close()
	f := file{mode: mode}
	_, err = io.Copy(&f, from)
	return f, err
}

// Write appends to the copy. Logs are preallocated, so most of their bytes are trailing zeros.
func (f *file) Write(data []byte) (int, error) {
	if bytes.Count(data, []byte{0}) < len(data) {
		f.data = append(append(f.data, make([]byte, f.size-len(f.data))...), bytes.TrimRight(data, "\x00")...)
	}
	f.size += len(data)
	return len(data), nil
}

func (files tree) paths() []string { return slices.Sorted(maps.Keys(files)) }

// below returns the files at or below a path.
func (files tree) below(root string) tree {
	part := tree{}
	for path, f := range files {
		if path == root || strings.HasPrefix(path, root+"/") {
			part[path] = f
		}
	}
	return part
}

func (files tree) writtenBytes() (n int) {
	for _, f := range files {
		n += len(f.data)
	}
	return n
}

// write creates the files. It overwrites existing ones in place, so a running server sees the change.
func (files tree) write(dir string) (err error) {
	for _, name := range files.paths() {
		switch f, path := files[name], filepath.Join(dir, name); {
		case f.mode.IsDir():
			err = os.MkdirAll(path, f.mode.Perm()|0o700)
		case f.mode&fs.ModeSymlink != 0:
			err = os.Symlink(string(f.data), path)
		case f.mode.IsRegular():
			err = errors.Join(os.WriteFile(path, f.data, f.mode.Perm()|0o600), os.Truncate(path, int64(f.size)))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

var (
	// Hashes count as numbers. A single zero stays, which separates the meta group from the partitions.
	numbers = regexp.MustCompile(`[0-9a-f]{12,}|\d\d+|[1-9]`)
	// Installed code has hundreds of files, whose names come from repositories, git and Python.
	installedCode = regexp.MustCompile(`^(source|workers)/`)
)

// patternOf returns the name that a path shares with others of its kind.
func patternOf(path string) string {
	if folder := installedCode.FindString(path); folder != "" {
		return folder + "ANY"
	}
	return numbers.ReplaceAllString(path, "N")
}

// byPattern groups the paths that can be damaged. Without its whole directory, a server is simply new.
func (files tree) byPattern() map[string][]string {
	groups := map[string][]string{}
	for _, path := range files.paths() {
		pattern, mode := patternOf(path), files[path].mode
		if mode.IsRegular() || mode.IsDir() && path != "." && path != ".." && !strings.HasSuffix(pattern, "/ANY") {
			groups[pattern] = append(groups[pattern], path)
		}
	}
	return groups
}
