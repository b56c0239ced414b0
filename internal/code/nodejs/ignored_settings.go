package nodejs

import (
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/messages"
)

// IgnoredSettings returns a warning for each build setting of a Node.js project that does not apply.
func (l Language) IgnoredSettings(p *messages.Processor, c build.Checkout) (notes []string) {
	if !p.GetUseContainer() { // otherwise the image has the interpreter
		notes = l.unmetVersions(p, c)
	}
	if file := decoratorMetadata(c); file != "" && isTypeScript(c.Module.File) {
		notes = append(notes, "emitDecoratorMetadata in "+file+" has no effect on imported TypeScript files, so dependency injection finds no types; "+
			"compile them with --build 'tsc', or with the compiler's watcher during development, and import the output")
	}
	return notes
}

// unmetVersions returns a warning for each file that asks for another version of Node.js.
func (l Language) unmetVersions(p *messages.Processor, c build.Checkout) []string {
	file, text := c.Nearest(manifestFile)
	var manifest struct{ Engines struct{ Node string } }
	if json.Unmarshal([]byte(text), &manifest) == nil && !inNodeRange(l.Version, manifest.Engines.Node) {
		return []string{build.VersionWarning("engines.node in "+file, "Node.js", manifest.Engines.Node, l.Version)}
	}
	if p.GetPython() != "" {
		return nil
	}
	return append(c.UnmetPin(".nvmrc", "Node.js", l.Version, 1), c.UnmetPin(".node-version", "Node.js", l.Version, 1)...)
}

var nodeComparator = regexp.MustCompile(`(-\s|[<>]=?|[=^~])?\s*v?(\d+(?:\.\d+)*)\S*`)

// inNodeRange reports whether a version is in one of npm's ranges.
func inNodeRange(version, ranges string) bool {
	return slices.ContainsFunc(strings.Split(ranges, "||"), func(one string) bool {
		return !slices.ContainsFunc(nodeComparator.FindAllStringSubmatch(one, -1), func(comparator []string) bool {
			operator, numbers := strings.TrimSpace(comparator[1]), strings.Split(comparator[2], ".")
			prefix := func(n int) string { return strings.Join(numbers[:min(n, len(numbers))], ".") + ".*" }
			switch {
			case operator == "^":
				zeros := slices.IndexFunc(append(slices.Clone(numbers), ""), func(n string) bool { return n != "0" })
				operator = "==" + prefix(zeros+1) + ",>="
			case operator == "~":
				operator = "==" + prefix(2) + ",>="
			case operator == "-":
				operator = "<="
			case strings.Contains(one, " - "):
				operator = ">="
			case operator == "" || operator == "=":
				operator = "=="
			}
			return !build.Satisfies(version, operator+prefix(3))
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
func decoratorMetadata(c build.Checkout) string {
	file, text := c.Nearest("tsconfig.json")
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
		text = c.Text(file)
	}
	return ""
}
