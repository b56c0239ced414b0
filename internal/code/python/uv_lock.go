package python

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/elasticcode/flow/messages"
)

const uvLockFile = "uv.lock"

// uvLock is the part of uv.lock that pins versions.
type uvLock struct {
	Packages []struct {
		Name    string `toml:"name"`
		Version string `toml:"version"`
		Source  struct {
			Registry string `toml:"registry"`
		} `toml:"source"`
		Markers []string `toml:"resolution-markers"` // where this version applies, if there are several
	} `toml:"package"`
}

// readLock reads a project's uv.lock. The result is empty if there is no lock file. The lock file of
// a workspace is in its root.
func readLock(dir, folder string) (lock uvLock, err error) {
	root, err := os.OpenRoot(dir) // links cannot lead out of the checkout
	if err != nil {
		return lock, err
	}
	defer root.Close()
	folder = path.Clean(folder)
	if w := workspaceOf(dir, folder); slices.Contains(slices.Collect(maps.Values(w.members)), folder) {
		folder = w.root
	}
	file := path.Join(folder, uvLockFile)
	text, err := root.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return lock, nil
	}
	if err == nil {
		err = toml.Unmarshal(text, &lock)
	}
	if err != nil {
		return lock, messages.Errorf(messages.Invalid, "read project", file, "%v", err).WithHint("run uv lock, and commit the file")
	}
	return lock, nil
}

// constraints pins the packages that come from an index, in a form that both uv and pip accept.
func (l uvLock) constraints() string {
	versions := map[string]int{}
	for _, p := range l.Packages {
		versions[p.Name]++
	}
	var lines []string
	for _, p := range l.Packages {
		line, marker := p.Name+"=="+p.Version, strings.Join(p.Markers, " or ")
		switch {
		case p.Source.Registry == "" || p.Name == "elasticcode": // workers provide their own package
		case versions[p.Name] == 1:
			lines = append(lines, line)
		case marker != "" && !strings.Contains(marker, "extra"): // without a marker, the choice of extras selects the version
			lines = append(lines, line+" ; "+marker)
		}
	}
	return strings.Join(lines, "\n")
}
