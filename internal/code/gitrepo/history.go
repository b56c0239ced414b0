package gitrepo

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/internal/code/diskcache"
)

// BorrowHistory makes a repository of a mirror's objects and references (gitrepository-layout(5)), at one of its commits.
// `git clone` would refuse to read what belongs to another user, as the mirror does when the build has one of its own.
func BorrowHistory(mirror, to, commit string) error {
	config, err := os.ReadFile(filepath.Join(mirror, "config"))
	if err != nil {
		return err
	}
	if err := os.RemoveAll(to); err != nil { // a commit can have a link of that name
		return err
	}
	err = errors.Join(os.MkdirAll(filepath.Join(to, "objects", "info"), 0o700), diskcache.CopyFiles(filepath.Join(mirror, "refs"), filepath.Join(to, "refs")))
	for name, text := range map[string]string{
		"HEAD":                    commit + "\n",
		"config":                  strings.Replace(string(config), "bare = true", "bare = false", 1),
		"objects/info/alternates": filepath.Join(mirror, "objects") + "\n",
	} {
		if err == nil {
			err = os.WriteFile(filepath.Join(to, filepath.FromSlash(name)), []byte(text), 0o600)
		}
	}
	for _, name := range []string{"packed-refs", "shallow"} {
		if err == nil {
			if err = diskcache.CopyFile(filepath.Join(mirror, name), filepath.Join(to, name), 0o600); errors.Is(err, fs.ErrNotExist) {
				err = nil
			}
		}
	}
	return err
}
