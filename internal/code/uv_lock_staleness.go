package code

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	dependencyParts = regexp.MustCompile(`^\s*([A-Za-z0-9][\w.-]*)\s*(?:\[[^\]]*\])?([^;@]*)`)
	versionClause   = regexp.MustCompile(`(~=|===?|!=|<=?|>=?)\s*v?(\d+(?:\.\d+)*)(\.\*)?`)
	releaseNumbers  = regexp.MustCompile(`^\d+(?:\.\d+)*`)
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
		case !slices.ContainsFunc(versions, func(v string) bool { return satisfies(v, parts[2]) }):
			return fmt.Sprintf("it has %s %s, but the project requires %s", name, strings.Join(versions, " and "), strings.TrimSpace(parts[0]))
		}
	}
	return ""
}

// satisfies reports whether a version matches a specifier such as ">=1.2,<2". It compares only release
// numbers, and ignores suffixes such as rc1.
func satisfies(version, specifier string) bool {
	release := releaseNumbers.FindString(version)
	if release == "" {
		return true // the version is computed by the build
	}
	for _, clause := range versionClause.FindAllStringSubmatch(specifier, -1) {
		given := strings.Count(clause[2], ".") + 1
		length := max(given, strings.Count(release, ".")+1)
		if clause[3] != "" {
			length = given
		}
		have, want := padded(release, length), padded(clause[2], length)
		order := slices.Compare(have, want)
		matches := map[string]bool{
			"==": order == 0, "===": order == 0, "!=": order != 0, "<": order < 0, "<=": order <= 0, ">": order > 0, ">=": order >= 0,
			"~=": order >= 0 && slices.Equal(have[:given-1], want[:given-1]),
		}
		if !matches[clause[1]] {
			return false
		}
	}
	return true
}

// padded returns the first numbers of a release, with zeros for those that it lacks.
func padded(release string, length int) []int {
	numbers := make([]int, length)
	for i, text := range strings.Split(release, ".") {
		if i < length {
			numbers[i], _ = strconv.Atoi(text) // saturates if the number is too large
		}
	}
	return numbers
}
