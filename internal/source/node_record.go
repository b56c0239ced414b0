package source

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// The record of a Node.js project without a lock file is the lock file that npm has written. It omits
// the registry's URLs, so each node uses its own registry and credentials.

const npmLockFile = "package-lock.json"

// npmLock is the part of package-lock.json that npm 7 and later need.
type npmLock struct {
	Version  int                       `json:"lockfileVersion"`
	Packages map[string]map[string]any `json:"packages"` // by path
}

// privateURL matches a URL with a password, a token or a query.
var privateURL = regexp.MustCompile(`https?://[^/"]*@|://[^/"]*:[^/"]*@|://[^"]*\?`)

// recorded installs the project with the commit's recorded versions. It returns the environment's
// directory, and whether that has a copy of the checkout.
func (n nodeInstall) recorded(ctx context.Context) (dir string, copied bool, err error) {
	s, shared := n.source, n.project != nil && n.project.shared
	build := func(record string, separate bool) error {
		pinned := n
		pinned.record, pinned.separate = record, separate
		// A checkout links to only one shared environment, and workers may be using that link.
		if copied = separate || !shared; copied {
			dir, err = pinned.inCopy(ctx)
		} else {
			dir, err = pinned.shared(ctx)
		}
		return err
	}
	unlocked := s.deployment != nil && n.project != nil && !n.project.manager.locked
	if !unlocked || n.project.manager.name != "npm" {
		if unlocked {
			s.deployment.warn("has no record of its package versions, because it uses %s; commit a lock file", n.project.manager.name)
		}
		err = build("", false)
		return dir, copied, err
	}
	key := n.copyKey()
	if shared {
		key = s.secrets.keyOf(n.sharedKey()...)
	}
	err = s.deployment.install(ctx, recordedInstall{
		platform: []any{"nodejs", n.node.Platform, n.node.Major},
		usual:    filepath.Join(s.config.Dir, "environments", key),
		build:    build,
		read:     func() (string, error) { return n.readRecord(dir, copied) },
		versions: npmVersions,
	})
	return dir, copied, err
}

func (n nodeInstall) readRecord(dir string, copied bool) (string, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return "", err
	}
	defer root.Close()
	file := npmLockFile
	if copied {
		file = path.Join("checkout", n.project.root, file)
	}
	const maxLock = 32 << 20
	if info, err := root.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() > maxLock {
		return "", errors.New("npm wrote no usable lock file")
	}
	text, err := root.ReadFile(file)
	if err != nil {
		return "", err
	}
	return npmRecord(text)
}

// writeRecord writes the recorded lock file, if there is one, into a folder of a build.
func (n nodeInstall) writeRecord(b *nodeBuild, folder string) error {
	if n.record == "" {
		return nil
	}
	return writeIn(b.dir, path.Join(folder, npmLockFile), n.record)
}

// npmRecord converts a lock file to a record.
func npmRecord(text []byte) (string, error) {
	var lock npmLock
	if err := json.Unmarshal(text, &lock); err != nil {
		return "", fmt.Errorf("cannot read npm's lock file: %w", err)
	}
	lock.Version = 3
	specs := lock.specifiers()
	for _, entry := range lock.Packages {
		// A dependency on a URL also appears in the package that requires it.
		if url, _ := entry["resolved"].(string); isHTTP(url) && !specs[url] {
			delete(entry, "resolved")
		}
		for _, unused := range []string{"funding", "deprecated", "license"} {
			delete(entry, unused)
		}
	}
	record, err := json.Marshal(lock)
	if privateURL.Match(record) {
		return "", errors.New("the URL of a dependency may contain credentials; commit a lock file")
	}
	return string(record), err
}

func isHTTP(url string) bool {
	return strings.HasPrefix(url, "https://") || strings.HasPrefix(url, "http://")
}

// specifiers returns the version ranges and URLs of all dependencies.
func (l npmLock) specifiers() map[string]bool {
	all := map[string]bool{}
	for _, entry := range l.Packages {
		for _, kind := range []string{"dependencies", "devDependencies", "optionalDependencies"} {
			specs, _ := entry[kind].(map[string]any)
			for _, spec := range specs {
				all[fmt.Sprint(spec)] = true
			}
		}
	}
	return all
}

func npmVersions(record string) map[string]string {
	var lock npmLock
	_ = json.Unmarshal([]byte(record), &lock) // an empty record has no versions
	versions := map[string]string{}
	for folder, entry := range lock.Packages {
		if strings.Contains(folder, "node_modules/") {
			versions[strings.TrimPrefix(folder, "node_modules/")], _ = entry["version"].(string)
		}
	}
	return versions
}
