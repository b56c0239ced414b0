package python

import (
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// Flow's packages are installed from files, so `pip freeze`, `uv add` and `poetry add` record paths on
// the developer's machine. Workers provide these packages. A node therefore ignores such a path if it
// lacks the file. The same holds for the path that `pip freeze` records for the project itself.

const ownNames = `(?i:elasticcode(?:[-_]cli)?|pyfi)`

var (
	// These match requirements.txt lines, and capture a name, its extras and a path.
	frozenFile     = regexp.MustCompile(`(?m)^([\w.-]+)(\[[^\]]*\])?\s*@\s*file://([^\s#;]+).*(?:\n--hash.*)*`)
	frozenEditable = regexp.MustCompile(`(?m)^# Editable .*\(([\w.-]+)==.*()\n(?:#.*\n)*-e (/.*)$`)
	exportedWheel  = regexp.MustCompile(`(?m)^([./]\S*/` + ownNames + `-\d[^/\s]*\.whl).*(?:\n--hash.*)*`)

	// These match a dependency and a source in pyproject.toml, and capture a path.
	ownDependency = regexp.MustCompile(`"` + ownNames + `(?:\[[^\]]*\])?\s*@\s*file://([^"#;]+)[^"]*"`)
	ownSource     = regexp.MustCompile(`(?m)^(` + ownNames + `)\s*=\s*\{\s*path\s*=\s*"([^"]+)".*`)
	ownName       = regexp.MustCompile(`^` + ownNames + `$`)
)

// lacksFile reports whether a path or a file URL's path does not exist. dir is the base of a relative one.
func lacksFile(dir, name string) bool {
	if unescaped, err := url.PathUnescape(name); err == nil {
		name = unescaped
	}
	if !filepath.IsAbs(name) {
		name = filepath.Join(dir, name)
	}
	_, err := os.Stat(name)
	return err != nil
}

// replaceIf replaces the matches of a pattern whose groups meet a condition.
func replaceIf(pattern *regexp.Regexp, text, with string, condition func(groups []string) bool) string {
	return pattern.ReplaceAllStringFunc(text, func(match string) string {
		if condition(pattern.FindStringSubmatch(match)) {
			return with
		}
		return match
	})
}

// withoutFrozenPaths removes the developer's paths from the requirements of a named project in dir.
func withoutFrozenPaths(requirements, dir, project string) string {
	for _, pattern := range []*regexp.Regexp{frozenFile, frozenEditable} {
		requirements = replaceIf(pattern, requirements, "", func(m []string) bool {
			return (ownName.MatchString(m[1]) || normalName(m[1]) == normalName(project)) && lacksFile(dir, m[3])
		})
	}
	return replaceIf(exportedWheel, requirements, "", func(m []string) bool { return lacksFile(dir, m[1]) })
}

// withoutOwnPaths removes the developer's paths from the text of the pyproject.toml in dir.
func withoutOwnPaths(text, dir string) string {
	const provided = `"elasticcode"`
	for _, m := range ownSource.FindAllStringSubmatch(text, -1) {
		if lacksFile(dir, m[2]) { // without its source, the name would be fetched from an index
			listed := regexp.MustCompile(`([\[,]\s*)"` + m[1] + `\s*(?:[=~!<>][^"]*)?"`)
			text = listed.ReplaceAllString(strings.Replace(text, m[0], "", 1), "${1}"+provided)
		}
	}
	return replaceIf(ownDependency, text, provided, func(m []string) bool { return lacksFile(dir, m[1]) })
}

// removeOwnPaths applies withoutOwnPaths to a project's folder in a copy of the checkout.
func removeOwnPaths(copied, folder string) error {
	root, err := os.OpenRoot(copied)
	if err != nil {
		return err
	}
	defer root.Close()
	name := filepath.Join(folder, PyprojectFile)
	text, _ := root.ReadFile(name) // a project with a setup.py needs none
	if changed := withoutOwnPaths(string(text), filepath.Join(copied, folder)); changed != string(text) {
		return root.WriteFile(name, []byte(changed), 0o600)
	}
	return nil
}
