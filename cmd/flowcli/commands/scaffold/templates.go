package scaffold

import (
	"context"
	"embed"
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/gosdk"
	"github.com/elasticcode/flow/sdk/typescript"
)

// In the paths and texts of the templates, NAME, EDITION and TARBALL are placeholders.
//
//go:embed all:templates
var templates embed.FS

// create writes a new project. It skips the files that exist.
func (l language) create(ctx context.Context, dir string) (done outcome, err error) {
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return done, err
	}
	name := moduleName(filepath.Base(absolute))
	if name == "elasticcode" || l.name == python && isTakenInPython(ctx, name) {
		name += "_app"
	}
	files, err := l.render(name)
	if err == nil && l.name == golang {
		_, err = gosdk.FindGo("this machine") // fail before any file is written
	}
	if err != nil {
		return done, err
	}
	for _, file := range slices.Sorted(maps.Keys(files)) {
		path := filepath.Join(dir, file)
		if exists(path) {
			continue
		}
		if err := writeNew(path, files[file]); err != nil {
			return done, err
		}
		done.files = append(done.files, path)
	}
	if sdk := filepath.Join(dir, gosdk.DefaultFolder); l.name == golang && !exists(sdk) {
		_, err = gosdk.Install(ctx, dir)
		done.files = append(done.files, sdk)
	}
	done.next = strings.ReplaceAll(l.afterCreate, "NAME", name)
	return done, err
}

// render returns the contents of a new project by path.
func (l language) render(name string) (map[string][]byte, error) {
	files, tarball := map[string][]byte{}, ""
	if l.name == typeScript {
		file, content, err := typescript.Tarball()
		if err != nil {
			return nil, err
		}
		tarball, files[file] = file, content
	}
	root := "templates/" + l.name
	fill := strings.NewReplacer("NAME", name, "EDITION", edition, "TARBALL", tarball).Replace
	return files, fs.WalkDir(templates, root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := templates.ReadFile(path)
		files[fill(strings.TrimSuffix(path[len(root)+1:], ".tmpl"))] = []byte(fill(string(text)))
		return err
	})
}

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

// moduleName turns a directory's name into an identifier that does not look like a test file.
func moduleName(directory string) string {
	name := strings.Trim(notInName.ReplaceAllString(strings.ToLower(directory), "_"), "_")
	switch {
	case name == "":
		return "app"
	case name[0] <= '9', strings.HasPrefix(name, "test"):
		name = "my_" + name
	}
	if strings.HasSuffix(name, "_test") || strings.HasSuffix(name, "_tests") {
		name += "_app"
	}
	return name
}

// isTakenInPython reports whether a name is a keyword, a standard module, or in use in the template.
func isTakenInPython(ctx context.Context, name string) bool {
	const check = "import importlib.util, keyword, sys; n = sys.argv[1]; sys.exit(not (keyword.iskeyword(n) or importlib.util.find_spec(n)))"
	return slices.Contains([]string{"self", "setup", "pyfi"}, name) || exec.CommandContext(ctx, "python3", "-I", "-S", "-c", check, name).Run() == nil
}

// writeNew creates a file, and fails if it exists.
func writeNew(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	return errors.Join(err, file.Close())
}
