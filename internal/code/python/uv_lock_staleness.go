package python

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/build"
)

var (
	dependencyParts = regexp.MustCompile(`^\s*([A-Za-z0-9][\w.-]*)\s*(?:\[[^\]]*\])?([^;@]*)`)
	nameSeparators  = regexp.MustCompile(`[-_.]+`)
)

// declaredDependencies returns the dependencies in a project's pyproject.toml. It returns none if the
// file is unreadable, which the build reports.
func declaredDependencies(dir, folder string) []string {
	project, err := readPyproject(dir, folder)
	if err != nil {
		return nil
	}
	dependencies, _ := project.requires(dir, path.Clean(folder))
	return dependencies
}

// unsatisfied describes the first dependency that no locked version satisfies, or returns "". It
// distinguishes a lock file that is out of date from one that cannot be installed for another reason.
func (l uvLock) unsatisfied(dependencies []string) string {
	for _, dependency := range dependencies {
		parts := dependencyParts.FindStringSubmatch(dependency)
		if parts == nil {
			continue // a path
		}
		name := nameSeparators.ReplaceAllString(strings.ToLower(parts[1]), "-")
		var versions []string
		for _, p := range l.Packages {
			if p.Name == name {
				versions = append(versions, p.Version)
			}
		}
		switch {
		case name == "elasticcode": // workers provide their own package
		case len(versions) == 0:
			return "it lacks " + name
		case !slices.ContainsFunc(versions, func(v string) bool { return build.Satisfies(v, parts[2]) }):
			return fmt.Sprintf("it has %s %s, but the project requires %s", name, strings.Join(versions, " and "), strings.TrimSpace(parts[0]))
		}
	}
	return ""
}
