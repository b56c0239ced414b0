package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// uiPackage embeds the built web UI, which bundles npm packages.
const uiPackage = "github.com/elasticcode/flow/ui"

// nodejsPackage embeds Babel's parser.
const nodejsPackage = "github.com/elasticcode/flow/internal/code/nodejs"

// licenseName matches names such as LICENSE, LICENSE.MPL-2.0 and NOTICE.txt.
var licenseName = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents)([.-].*)?$`)

// component is third-party software that a program contains.
type component struct {
	name   string // with its version
	source string // where its source code is available
	root   string
	// dirs are the directories in use, at or below root. Copied code often has its own license.
	dirs []string
	// declared is the license in an npm package's metadata. Some packages have no license file.
	declared string
}

// notices returns the licenses of all third-party software in a target.
func notices(t target) ([]byte, error) {
	toolchain, err := t.runGo("env", "GOVERSION", "GOROOT")
	if err != nil {
		return nil, err
	}
	version, root, _ := strings.Cut(toolchain, "\n")
	packages, err := t.runGo("list", "-deps", "-f",
		"{{.ImportPath}}\t{{.Dir}}{{with .Module}}{{if not .Main}}\t{{.Path}}@{{.Version}}\t{{.Dir}}{{end}}{{end}}", t.pkg)
	if err != nil {
		return nil, err
	}
	all := append([]component{{name: "Go standard library " + version, source: "https://go.dev/dl/", root: root}}, goModules(packages)...)
	if strings.Contains(packages, uiPackage+"\t") {
		bundled, err := npmPackages("ui")
		if err != nil {
			return nil, err
		}
		all = append(all, bundled...)
	}
	if strings.Contains(packages, nodejsPackage+"\t") {
		all = append(all, component{name: "@babel/parser", source: "npm pack @babel/parser", root: filepath.Join("internal", "code", "nodejs", "babel")})
	}
	return formatNotices(t.program, all)
}

// goModules groups the output of go list by module. It skips the standard library and this module.
func goModules(packages string) (all []component) {
	modules := map[string]component{}
	for line := range strings.SplitSeq(packages, "\n") {
		if fields := strings.Split(line, "\t"); len(fields) == 4 {
			dir, name, root := fields[1], fields[2], fields[3]
			modules[name] = component{name: name, source: "go mod download " + name, root: root, dirs: append(modules[name].dirs, dir)}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(modules)) {
		all = append(all, modules[name])
	}
	return all
}

// npmPackages returns the production dependencies of the npm project in dir.
func npmPackages(dir string) (all []component, err error) {
	path := filepath.Join(dir, "package-lock.json")
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var lock struct {
		Packages map[string]struct {
			Version, License string
			Dev, DevOptional bool
		}
	}
	if err := json.Unmarshal(text, &lock); err != nil {
		return nil, fmt.Errorf("parse %s: %w", path, err)
	}
	for _, key := range slices.Sorted(maps.Keys(lock.Packages)) {
		p := lock.Packages[key]
		_, name, installed := strings.Cut(key[max(0, strings.LastIndex(key, "node_modules/")):], "node_modules/")
		if installed && !p.Dev && !p.DevOptional {
			name += "@" + p.Version
			all = append(all, component{name: name, source: "npm pack " + name, root: filepath.Join(dir, key), declared: p.License})
		}
	}
	return all, nil
}

// licenseFiles returns the component's license files in its directories and their parents.
func (c component) licenseFiles() (paths []string, err error) {
	dirs := map[string]bool{c.root: true}
	for _, dir := range c.dirs {
		for ; !dirs[dir]; dir = filepath.Dir(dir) {
			dirs[dir] = true
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(dirs)) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return nil, fmt.Errorf("cannot find the license of %s: %w", c.name, err)
		}
		for _, entry := range entries {
			if name := entry.Name(); !entry.IsDir() && licenseName.MatchString(name) && filepath.Ext(name) != ".go" {
				paths = append(paths, filepath.Join(dir, name))
			}
		}
	}
	return paths, nil
}

// formatNotices concatenates the components' licenses. It fails if a component has none.
func formatNotices(program string, all []component) ([]byte, error) {
	text := fmt.Appendf(nil, "%s contains the following third-party software.\nEach license applies only to the component that it is listed with.\n", program)
	for _, c := range all {
		paths, err := c.licenseFiles()
		if err != nil {
			return nil, err
		}
		text = fmt.Appendf(text, "\n%s\n%s\nSource code: %s\n", strings.Repeat("=", 80), c.name, c.source)
		if len(paths) == 0 {
			if c.declared == "" {
				return nil, fmt.Errorf("%s has no license file in %s", c.name, c.root)
			}
			text = fmt.Appendf(text, "\nThis package declares the license %s and contains no license file.\n", c.declared)
		}
		for _, path := range paths {
			license, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			text = fmt.Appendf(text, "\n--- %s ---\n\n%s\n", filepath.ToSlash(path[len(c.root)+1:]), bytes.TrimRight(license, "\r\n"))
		}
	}
	return text, nil
}
