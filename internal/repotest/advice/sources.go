// Package advice finds the command lines and flags that Flow recommends in messages, hints, help,
// alerts and the manual. Tests give them to the parsers of flowcli and flow-node.
package advice

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Advice is a command line, or a flag that a text names without a command.
type Advice struct {
	File    string
	Line    int
	Program string   // flowcli or flow-node; empty for a flag without a command
	Words   []string // the program's arguments, or the flag
	Quoted  bool     // the text marks the end of the command line, so no word is prose
}

// String returns the advice as a user would type it.
func (a Advice) String() string {
	return strings.TrimSpace(a.Program + " " + strings.Join(a.Words, " "))
}

// skipped matches the files that users never see: tests, build tools, dependencies, build output and
// records of the past.
var skipped = regexp.MustCompile(`(^|/)(\.[^/]+|node_modules|testdata|tests?|__pycache__)$|[_.]test\.\w+$|\.pb\.go$|` +
	`^(bin|sim|tools|ui/dist|sdk/(conformance|python/build)|cmd/(bench|dist|sim)|docs/(decisions|releases)|internal/repotest)$`)

// otherSources lists the extensions of the files that are read line by line.
var otherSources = []string{".py", ".js", ".cjs", ".mjs", ".ts", ".tsx", ".html", ".proto", ".yml", ".yaml", ".tpl", ".tmpl", ".txt", ".md"}

// Collect returns the advice in all files of a repository.
func Collect(repository fs.FS) (all []Advice, err error) {
	err = fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		switch ext := path.Ext(name); {
		case err != nil || name == ".":
			return err
		case entry.IsDir() && skipped.MatchString(name):
			return fs.SkipDir
		case entry.IsDir() || ext != ".go" && !slices.Contains(otherSources, ext) || skipped.MatchString(name):
			return nil
		}
		source, err := fs.ReadFile(repository, name)
		if err != nil || !mayAdvise(string(source)) {
			return err
		}
		add := func(line int, found []Advice) {
			for _, a := range found {
				a.File, a.Line = name, line
				all = append(all, a)
			}
		}
		if path.Ext(name) == ".go" {
			return readGo(source, add)
		}
		readLines(string(source), path.Ext(name), add)
		return nil
	})
	return all, err
}

func mayAdvise(text string) bool {
	return strings.Contains(text, "--") || strings.Contains(text, "flowcli ") || strings.Contains(text, "flow-node ")
}

// isSentence reports whether a literal has more than a flag and a computed value.
func isSentence(text string) bool {
	return strings.Contains(strings.TrimSuffix(text, " "+Placeholder), " ")
}

// readGo reads the string literals of a Go file. A literal without a space is usually an argument for
// another program, so it counts only in a call that builds a message.
func readGo(source []byte, add func(line int, found []Advice)) error {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	var messageEnd token.Pos
	var visit func(n ast.Node) bool
	var join func(e ast.Expr) string
	join = func(e ast.Expr) string {
		if sum, ok := e.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
			return join(sum.X) + join(sum.Y)
		}
		if literal, ok := e.(*ast.BasicLit); ok {
			text, _ := strconv.Unquote(literal.Value) // a number has no text
			return text
		}
		ast.Inspect(e, visit)
		return Placeholder
	}
	visit = func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok {
			if f, ok := call.Fun.(*ast.SelectorExpr); ok && slices.Contains([]string{"Errorf", "WithHint", "Notef"}, f.Sel.Name) {
				messageEnd = max(messageEnd, call.End())
			}
		}
		sum, _ := n.(*ast.BinaryExpr)
		if _, ok := n.(*ast.BasicLit); !ok && (sum == nil || sum.Op != token.ADD) {
			return true
		}
		if text := join(n.(ast.Expr)); mayAdvise(text) && (isSentence(text) || n.Pos() < messageEnd) {
			add(files.Position(n.Pos()).Line, Read(formatVerb.ReplaceAllString(text, Placeholder)))
		}
		return false
	}
	ast.Inspect(file, visit)
	return nil
}

var (
	formatVerb = regexp.MustCompile(`%(\[\d\])?[-+#.\d]*[sdvqwxfgtr]`)
	// interpolation matches an expression in an f-string, a template literal, JSX or a Helm template.
	interpolation = regexp.MustCompile(`\{\{.*?\}\}|\$?\{[\w.(][^{}]*\}`)
	comment       = regexp.MustCompile(`^\s*(//|/?\*|#)`)
	// stringOrTag matches a string literal, or the text of an HTML element.
	stringOrTag = regexp.MustCompile("\"(?:[^\"\\\\]|\\\\.)*\"|'(?:[^'\\\\]|\\\\.)*'|`(?:[^`\\\\]|\\\\.)*`|<\\w+>[^<>]*</")
	// continued matches the end of a string literal and the start of its continuation on the next line.
	continued = regexp.MustCompile("[\"'`](?: \\+)?\n\\s*(?:\\+ )?f?[\"'`]|\\\\\n")
	// tableEntry matches the text before a value in a dictionary.
	tableEntry = regexp.MustCompile(`["']: $`)
)

// readLines reads a file of any other language. It takes commands from all text, and flags from string
// literals only, because -- is also an operator.
func readLines(source, ext string, add func(line int, found []Advice)) {
	const joined = "\x00" // replaces a line break within a string
	source = continued.ReplaceAllStringFunc(source, func(text string) string {
		if ext == ".md" && text[0] != '\\' {
			return text
		}
		return joined
	})
	next := 1
	for line := range strings.Lines(source) {
		number := next
		next += 1 + strings.Count(line, joined)
		if !mayAdvise(line) || ext != ".md" && comment.MatchString(line) {
			continue
		}
		line = strings.ReplaceAll(line, joined, "")
		line = interpolation.ReplaceAllString(interpolation.ReplaceAllString(line, Placeholder), Placeholder)
		line = formatVerb.ReplaceAllString(line, Placeholder)
		commands := func(text string) []Advice {
			return slices.DeleteFunc(Read(text), func(a Advice) bool { return a.Program == "" })
		}
		switch ext {
		case ".md": // the manual also describes the flags of other programs
			add(number, commands(line))
			continue
		case ".yml", ".yaml":
			if strings.Contains(line, ": ") && !strings.ContainsAny(line, `"'`) {
				add(number, Read(line))
				continue
			}
		}
		end := 0
		for _, at := range stringOrTag.FindAllStringIndex(line, -1) {
			text := line[at[0]:at[1]]
			if text[0] != '<' {
				text = strings.NewReplacer(`\n`, "\n", "\\`", "`", `\"`, `"`, `\'`, `'`).Replace(text[1 : len(text)-1])
			}
			if add(number, commands(line[end:at[0]])); strings.Contains(text, " ") || text != "" && text[0] == '<' || tableEntry.MatchString(line[:at[0]]) {
				add(number, Read(text))
			}
			end = at[1]
		}
		add(number, commands(line[end:]))
	}
}
