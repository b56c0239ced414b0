package builtin

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/internal/connectors/builtin/catalog"
)

// partialPrefix starts the name of a file that is still being written. Lists omit such files.
const partialPrefix = ".flow-partial-"

// directory is a store on the node's disk. os.Root keeps symbolic links from leading out of it.
type directory string

func openFiles(s settings) (map[string]function, error) {
	if s.Restricted {
		return nil, errors.New(catalog.FilesNeedAdmin)
	}
	if err := s.require("DIRECTORY"); err != nil {
		return nil, err
	}
	dir := s.Variables["DIRECTORY"]
	if info, err := os.Stat(dir); err != nil || !info.IsDir() || !filepath.IsAbs(dir) {
		return nil, fmt.Errorf("the variable DIRECTORY must be the absolute path of a directory on this node, got %s", dir)
	}
	return storageFunctions(s, directory(dir)), nil
}

// within runs an operation on a path, and classifies its error. The directory is opened each time,
// because it can be replaced or mounted again.
func (d directory) within(name string, do func(*os.Root) error) error {
	root, err := os.OpenRoot(string(d))
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	err = do(root)
	switch _, classified := errors.AsType[*failure](err); {
	case err == nil || classified:
		return err
	case errors.Is(err, fs.ErrNotExist):
		return notFound(name)
	case strings.HasSuffix(err.Error(), "path escapes from parent"): // package os does not export this error
		return forbiddenf("the path %.200q has a symbolic link that leads outside the connection's directory", name)
	}
	return &failure{kind: "FileError", message: err.Error(), retry: true}
}

func (d directory) probe(context.Context) (string, error) {
	f, err := os.Open(string(d))
	if err != nil {
		return "", err
	}
	defer f.Close()
	if _, err := f.ReadDir(1); err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	return "listed the directory", nil
}

func (d directory) walk(_ context.Context, folder string, deep bool, visit func(file) error) error {
	return d.within(folder, func(root *os.Root) error {
		return fs.WalkDir(root.FS(), folder, func(name string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil && (name == folder || !errors.Is(err, fs.ErrNotExist)):
				return err
			case err != nil: // a subfolder was just removed
				return nil
			case name == folder && !entry.IsDir():
				return invalidf("%s is not a folder", folder)
			case entry.IsDir() && name != folder && !deep:
				return fs.SkipDir
			}
			if info, err := root.Stat(name); err == nil && info.Mode().IsRegular() && !strings.HasPrefix(entry.Name(), partialPrefix) {
				return visit(file{name, info.Size(), info.ModTime()})
			}
			return nil
		})
	})
}

func (d directory) read(_ context.Context, name string) (content []byte, err error) {
	err = d.within(name, func(root *os.Root) error {
		if info, err := root.Stat(name); err == nil && !info.Mode().IsRegular() { // opening a pipe would block
			return invalidf("%s is not a regular file", name)
		}
		f, err := root.Open(name)
		if err != nil {
			return err
		}
		content, err = readContent(f, "file")
		return errors.Join(err, f.Close())
	})
	return content, err
}

// write replaces a file atomically, so that no reader sees a part of it.
func (d directory) write(_ context.Context, name string, content []byte) error {
	return d.within(name, func(root *os.Root) error {
		if _, err := root.Stat(path.Dir(name)); errors.Is(err, fs.ErrNotExist) {
			if err := root.MkdirAll(path.Dir(name), 0o777); err != nil {
				return err
			}
		}
		partial := path.Join(path.Dir(name), partialPrefix+rand.Text())
		f, err := root.OpenFile(partial, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
		if err != nil {
			return err
		}
		_, err = f.Write(content)
		if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
			err = root.Rename(partial, name)
		}
		if err != nil {
			_ = root.Remove(partial) // the first error matters
		}
		return err
	})
}
