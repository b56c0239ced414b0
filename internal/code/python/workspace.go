package python

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
)

// pip reads neither uv's workspaces nor the paths in [tool.uv.sources] and [tool.poetry.dependencies].
// It would install a published package of the same name, so it is given the folders explicitly.

// pythonWorkspace finds the dependencies of a project that are in its checkout.
type pythonWorkspace struct {
	dir     string            // of the checkout
	root    string            // the workspace's folder
	sources map[string]any    // of the root, which members inherit
	members map[string]string // folders by normalized name
}

// workspaceOf returns the nearest uv workspace at or above a folder. It has no members if there is none.
func workspaceOf(dir, start string) pythonWorkspace {
	w := pythonWorkspace{dir: dir, members: map[string]string{}}
	for folder, last := start, ""; last != "."; folder, last = path.Dir(folder), folder {
		root := w.read(folder)
		if root == nil || root.Tool.UV.Workspace == nil {
			continue
		}
		w.root, w.sources = folder, root.Tool.UV.Sources
		for _, pattern := range append([]string{"."}, root.Tool.UV.Workspace.Members...) {
			files, _ := doublestar.Glob(os.DirFS(dir), path.Join(folder, pattern, PyprojectFile), doublestar.WithNoFollow()) // a bad pattern matches nothing
			for _, file := range files {
				member := path.Dir(file)
				excluded := slices.ContainsFunc(root.Tool.UV.Workspace.Exclude, func(pattern string) bool {
					return doublestar.MatchUnvalidated(path.Join(folder, pattern), member)
				})
				if p := w.read(member); !excluded && p != nil && p.Project != nil {
					w.members[normalName(p.Project.Name)] = member
				}
			}
		}
		break
	}
	return w
}

// read returns the pyproject.toml in a folder, or nil. The installer reports a broken one.
func (w pythonWorkspace) read(folder string) *pyproject {
	p, _ := readPyproject(w.dir, folder)
	return p
}

// locate returns the path in the checkout of a dependency of the project in a folder, or "" if it is not there.
func (w pythonWorkspace) locate(folder string, p *pyproject, name string) string {
	source := sourceNamed(p.Tool.UV.Sources, name)
	if source == nil && p.Tool.Poetry != nil {
		source = sourceNamed(p.Tool.Poetry.Dependencies, name)
	}
	if source == nil {
		source, folder = sourceNamed(w.sources, name), w.root
	}
	table, _ := source.(map[string]any)
	if source == nil || table["workspace"] == true {
		return w.members[normalName(name)]
	}
	where, _ := table["path"].(string)
	if where == "" || path.IsAbs(where) {
		return ""
	}
	where = path.Join(folder, where)
	if _, err := fs.Stat(os.DirFS(w.dir), where); err != nil { // also if it leads out of the checkout
		return ""
	}
	return where
}

func sourceNamed(sources map[string]any, name string) any {
	for key, source := range sources {
		if normalName(key) == normalName(name) {
			return source
		}
	}
	return nil
}

// localDependencies splits the dependencies of the project in a folder. local has requirement lines for all that are
// in the checkout, including indirect ones, with paths relative to the folder. others has the remaining direct ones.
func localDependencies(dir, start string, project *pyproject) (local, others []string) {
	if project == nil || project.Project == nil {
		return nil, nil
	}
	w := workspaceOf(dir, start)
	seen := map[string]bool{}
	var visit func(folder string, p *pyproject, dependencies []string) []string
	visit = func(folder string, p *pyproject, dependencies []string) (others []string) {
		for _, dependency := range dependencies {
			name, extras, rest := splitRequirement(dependency)
			where := w.locate(folder, p, name)
			if where == "" || strings.HasPrefix(strings.TrimSpace(rest), "@") {
				others = append(others, dependency)
				continue
			}
			_, marker, _ := cutMarker(rest)
			relative, _ := filepath.Rel("/"+start, "/"+where) // two absolute paths always have one
			line := withMarker("./"+filepath.ToSlash(relative)+extras, marker)
			if where == start || seen[line] {
				continue
			}
			seen[line], local = true, append(local, line)
			if inner := w.read(where); inner != nil && inner.Project != nil {
				visit(where, inner, inner.dependenciesWith(extras))
			}
		}
		return others
	}
	others = visit(start, project, project.Project.Dependencies)
	return local, others
}

// dependenciesWith returns a project's dependencies and those of extras such as "[a,b]".
func (p *pyproject) dependenciesWith(extras string) []string {
	all := slices.Clone(p.Project.Dependencies)
	for extra := range strings.SplitSeq(strings.Trim(extras, "[]"), ",") {
		all = append(all, p.Project.Optional[strings.TrimSpace(extra)]...)
	}
	return all
}
