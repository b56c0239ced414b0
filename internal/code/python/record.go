package python

import (
	"context"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/messages"
)

// The record of a Python environment is a constraints file.

var (
	recordedVersion = regexp.MustCompile(`(?m)^([a-z0-9][a-z0-9-]*)==([0-9][\w.!+]*)$`)
	distInfoName    = regexp.MustCompile(`^(.+)-([^-]+)\.dist-info$`)
)

// recordedEnvironment is like environmentFor, and uses the commit's recorded versions.
func (s *Installer) recordedEnvironment(ctx context.Context, n needs, c build.Checkout, progress func(string)) (e environment, err error) {
	err = s.installPython(ctx, n, "lib/*/site-packages", func(n needs) (string, error) {
		e, err = s.environmentFor(ctx, n, c, progress)
		return e.dir, err
	})
	return e, err
}

// recordedContained is like installContained, and uses the commit's recorded versions.
func (s *Installer) recordedContained(ctx context.Context, engine build.Engine, n needs, c build.Checkout, e *messages.Environment, progress func(string)) (dir string, err error) {
	err = s.installPython(ctx, n, "packages", func(n needs) (string, error) {
		dir, err = s.installContained(ctx, engine, n, c, e, progress)
		return dir, err
	})
	return dir, err
}

// installPython calls build as often as the record requires. site matches the folder with the packages
// in the directory that build returns.
func (s *Installer) installPython(ctx context.Context, n needs, site string, install func(needs) (string, error)) error {
	// Requirements with hashes already pin every version.
	if s.Deployment == nil || !n.project && (n.Requirements == "" || strings.Contains(n.Requirements, "--hash=")) {
		_, err := install(n)
		return err
	}
	dir, python := "", n.Interpreter
	return s.Deployment.Install(ctx, build.RecordedInstall{
		Platform: []any{"python", n.System, python.Major, python.Minor, messages.PinnedImage(s.Deployment.Processor.ResolvedCommit), n.project},
		UsualDir: filepath.Join(s.Dir, "environments", n.key()),
		Build: func(record string, separate bool) (err error) {
			pinned := n
			// The record is from another node, so it must not be able to add options or URLs.
			if pinned.recorded = strings.Join(recordedVersion.FindAllString(record, -1), "\n"); separate {
				pinned.Record = diskcache.Key(record)
			}
			dir, err = install(pinned)
			return err
		},
		Read:     func() (string, error) { return pythonRecord(dir, site) },
		Versions: pythonVersions,
	})
}

// pythonRecord returns the versions of the packages that were installed from an index.
func pythonRecord(dir, site string) (string, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return "", err
	}
	defer root.Close()
	folders, err := fs.Glob(root.FS(), site+"/*.dist-info")
	var lines []string
	for _, folder := range folders {
		parts := distInfoName.FindStringSubmatch(path.Base(folder))
		if parts == nil || build.Exists(root.FS(), folder, "direct_url.json") {
			continue
		}
		name := nameSeparators.ReplaceAllString(strings.ToLower(parts[1]), "-")
		if line := name + "==" + parts[2]; name != "elasticcode" && name != "pip" && recordedVersion.MatchString(line) { // the node provides those two
			lines = append(lines, line)
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n"), err
}

func pythonVersions(record string) map[string]string {
	versions := map[string]string{}
	for _, parts := range recordedVersion.FindAllStringSubmatch(record, -1) {
		versions[parts[1]] = parts[2]
	}
	return versions
}

// recordFlags returns the installer's arguments that apply the recorded versions.
func (b *builder) recordFlags() ([]string, error) {
	const file = "recorded.txt"
	if b.needs.recorded == "" {
		return nil, nil
	}
	return []string{"-c", filepath.Join(b.scratch, file)}, diskcache.WriteIn(b.scratch, file, b.needs.recorded+"\n")
}
