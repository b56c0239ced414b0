package code

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/textfile"
)

// ignoredSettings returns a warning for each build setting of a Python project that does not apply.
func (l python) ignoredSettings(p *messages.Processor, c checkout) (notes []string) {
	file, _ := c.nearest(pyprojectFile)
	if project, _ := readPyproject(c.dir, path.Dir(file)); project != nil && project.Project != nil {
		if wanted, _ := project.Project.Python.(string); !satisfies(l.Version, wanted) {
			notes = append(notes, otherVersion("requires-python in "+file, "Python", wanted, l.Version))
		}
	}
	if notes == nil && p.GetPython() == "" {
		notes = c.unmetPin(".python-version", "Python", l.Version, 2)
	}
	for _, name := range []string{requirementsFile, "uv.lock"} {
		if file, _ := c.nearest(name); file != "" || p.GetRequirements() != "" {
			return notes
		}
	}
	for _, name := range []string{"poetry.lock", "pdm.lock", "Pipfile.lock"} {
		if file, _ := c.nearest(name); file != "" {
			notes = append(notes, file+" is ignored; to install its versions, export them to requirements.txt")
		}
	}
	return notes
}

// ignoredSettings returns a warning for each build setting of a Node.js project that does not apply.
func (l nodejs) ignoredSettings(p *messages.Processor, c checkout) (notes []string) {
	if !p.GetUseContainer() { // otherwise the image has the interpreter
		file, text := c.nearest(manifestFile)
		var manifest struct{ Engines struct{ Node string } }
		if json.Unmarshal([]byte(text), &manifest) == nil && !inNodeRange(l.Version, manifest.Engines.Node) {
			notes = append(notes, otherVersion("engines.node in "+file, "Node.js", manifest.Engines.Node, l.Version))
		} else if p.GetPython() == "" {
			notes = append(c.unmetPin(".nvmrc", "Node.js", l.Version, 1), c.unmetPin(".node-version", "Node.js", l.Version, 1)...)
		}
	}
	if file := c.decoratorMetadata(); file != "" && isTypeScript(c.module.file) {
		notes = append(notes, "emitDecoratorMetadata in "+file+" has no effect on imported TypeScript files, so dependency injection finds no types; "+
			"compile them with --build 'tsc', and import the output")
	}
	return notes
}

func otherVersion(setting, language, wanted, version string) string {
	return fmt.Sprintf("%s asks for %s %.80s, but workers run %s; choose another interpreter with --python", setting, language, wanted, version)
}

var pinnedVersion = regexp.MustCompile(`(?m)^\s*(?:v|python|cpython[-@])?(\d+(?:\.\d+)*)`)

// unmetPin returns a warning if a version manager's file lists only other versions. It compares that many numbers.
func (c checkout) unmetPin(name, language, version string, numbers int) []string {
	file, text := c.nearest(name)
	pins := pinnedVersion.FindAllStringSubmatch(text, -1)
	if len(pins) == 0 || slices.ContainsFunc(pins, func(pin []string) bool {
		n := min(numbers, strings.Count(pin[1], ".")+1)
		return slices.Equal(padded(pin[1], n), padded(version, n))
	}) {
		return nil
	}
	return []string{otherVersion(file, language, pins[0][1], version)}
}

var nodeComparator = regexp.MustCompile(`(-\s|[<>]=?|[=^~])?\s*v?(\d+(?:\.\d+)*)\S*`)

// inNodeRange reports whether a version of Node.js is in one of npm's ranges.
func inNodeRange(version, ranges string) bool {
	return slices.ContainsFunc(strings.Split(ranges, "||"), func(one string) bool {
		return !slices.ContainsFunc(nodeComparator.FindAllStringSubmatch(one, -1), func(comparator []string) bool {
			operator, numbers := strings.TrimSpace(comparator[1]), strings.Split(comparator[2], ".")
			prefix := func(n int) string { return strings.Join(numbers[:min(n, len(numbers))], ".") + ".*" }
			switch {
			case operator == "^":
				operator = "==" + prefix(1) + ",>="
			case operator == "~":
				operator = "==" + prefix(2) + ",>="
			case operator == "-":
				operator = "<="
			case strings.Contains(one, " - "):
				operator = ">="
			case operator == "" || operator == "=":
				operator = "=="
			}
			return !satisfies(version, operator+prefix(3))
		})
	})
}

var (
	stringOrComment = regexp.MustCompile(`("(?:[^"\\]|\\.)*")|//.*|(?s:/\*.*?\*/)`)
	metadataSetting = regexp.MustCompile(`"emitDecoratorMetadata"\s*:\s*(\w+)`)
	extendsSetting  = regexp.MustCompile(`"extends"\s*:[\s\[]*"(\.[^"]*)"`)
)

// maxExtends limits a chain of tsconfig.json files, which can have a cycle.
const maxExtends = 10

// decoratorMetadata returns the file that turns on emitDecoratorMetadata for the module, or "".
func (c checkout) decoratorMetadata() string {
	file, text := c.nearest("tsconfig.json")
	for range maxExtends {
		text = stringOrComment.ReplaceAllString(text, "$1")
		setting, base := metadataSetting.FindStringSubmatch(text), extendsSetting.FindStringSubmatch(text)
		if setting != nil && setting[1] == "true" {
			return file
		}
		if setting != nil || base == nil {
			break
		}
		file = path.Join(path.Dir(file), strings.TrimSuffix(base[1], ".json")+".json")
		text = c.text(file)
	}
	return ""
}

// nearest returns the path and text of the nearest file with a name, in or above the module's folder.
// Both are empty if there is none.
func (c checkout) nearest(name string) (file, text string) {
	if folder, found := nearestWith(c.dir, c.module.file, name); found {
		file = path.Join(folder, name)
		text = c.text(file)
	}
	return file, text
}

// text returns the text of a file, or "" if it cannot be read.
func (c checkout) text(file string) string {
	f, err := os.OpenInRoot(c.dir, file)
	if err != nil {
		return ""
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, maxModule))
	return textfile.Decode(text)
}
