package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A mutant wraps a piece of source code. In prefix and suffix, $ID stands for its number.
type mutant struct {
	start, end     token.Position
	prefix, suffix string
	description    string
}

func (m mutant) String() string {
	return fmt.Sprintf("%s:%d: %s", m.start.Filename, m.start.Line, m.description)
}

// folder returns the folder of the mutant's package.
func (m mutant) folder() string { return filepath.Dir(m.start.Filename) }

// A source is a set of parsed files with all their possible mutants. Paths are relative to the root.
type source struct {
	fset    *token.FileSet
	texts   map[string]string // by path
	names   map[string]string // package names by folder
	mutants []mutant
}

// parseSource parses the files with matching names. It omits generated files, and packages
// that only support tests.
func parseSource(packages []goPackage, names *regexp.Regexp) (*source, error) {
	p := &source{fset: token.NewFileSet(), texts: map[string]string{}, names: map[string]string{}}
	for _, listed := range packages {
		if strings.HasSuffix(listed.Name, "test") {
			continue
		}
		p.names[listed.Dir] = listed.Name
		for _, name := range listed.GoFiles {
			path := filepath.Join(listed.Dir, name)
			if !names.MatchString(name) {
				continue
			}
			text, err := os.ReadFile(filepath.Join(*root, path))
			if err != nil {
				return nil, err
			}
			file, err := parser.ParseFile(p.fset, path, text, parser.SkipObjectResolution|parser.ParseComments)
			if err != nil {
				return nil, err
			}
			if !ast.IsGenerated(file) {
				p.texts[path] = string(text)
				ast.Inspect(file, p.visit)
			}
		}
	}
	return p, nil
}

// ignored matches code whose removal is no bug: logging, metrics and injected faults. It also
// matches panics, because the compiler may need them to end a function.
var ignored = regexp.MustCompile(`^(!?(plant|buggify)\.On\(\w+\.\w+\)$|plant\.On\(\w+\.\w+\) &&|panic\(|[\w.()]+\.(Debug|Info|Warn|Error|Observe|Inc)\()`)

func (p *source) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.GenDecl:
		return n.Tok != token.CONST
	case *ast.IfStmt:
		if strings.HasPrefix(p.text(n.Cond), "plant.On") && ignored.MatchString(p.text(n.Cond)) {
			return false
		}
		p.force(n.Cond, false)
		p.force(n.Cond, true)
	case *ast.BinaryExpr:
		switch n.Op {
		case token.LAND, token.LOR:
			p.force(n.X, n.Op == token.LAND)
			p.force(n.Y, n.Op == token.LAND)
		case token.LSS, token.LEQ, token.GTR, token.GEQ:
			p.add(n, "off by one", "((", fmt.Sprintf(") != (mutantOn($ID) && (%s) == (%s)))", p.text(n.X), p.text(n.Y)))
		}
	case *ast.BlockStmt:
		p.deleteEach(n.List)
	case *ast.CaseClause:
		p.deleteEach(n.Body)
	case *ast.CommClause:
		p.deleteEach(n.Body)
	}
	return true
}

func (p *source) force(condition ast.Expr, value bool) {
	p.add(condition, fmt.Sprint("always ", value), fmt.Sprintf("mutantForce($ID, %t, bool(", value), "))")
}

func (p *source) deleteEach(statements []ast.Stmt) {
	for _, statement := range statements {
		deletable := false
		switch s := statement.(type) {
		case *ast.ExprStmt, *ast.IncDecStmt, *ast.SendStmt:
			deletable = true
		case *ast.AssignStmt:
			deletable = s.Tok != token.DEFINE
		case *ast.BranchStmt:
			deletable = s.Tok == token.BREAK || s.Tok == token.CONTINUE
		}
		if deletable {
			p.add(statement, "deleted", "if !mutantOn($ID) { ", " }")
		}
	}
}

func (p *source) add(n ast.Node, change, prefix, suffix string) {
	text := p.text(n)
	if ignored.MatchString(text) {
		return
	}
	description := fmt.Sprintf("%s: %.90s", change, strings.Join(strings.Fields(text), " "))
	p.mutants = append(p.mutants, mutant{p.fset.Position(n.Pos()), p.fset.Position(n.End()), prefix, suffix, description})
}

func (p *source) text(n ast.Node) string {
	start, end := p.fset.Position(n.Pos()), p.fset.Position(n.End())
	return p.texts[start.Filename][start.Offset:end.Offset]
}

// switches is the file that is added to each mutated package. MUTANT names the active mutant.
// MUTANT_REACHED names a folder that gets one file for each mutant that would have had an effect.
const switches = `package %s

import (
	mutantOS "os"
	mutantStrconv "strconv"
	mutantAtomic "sync/atomic"
)

var (
	mutantActive, mutantUnset = mutantStrconv.Atoi(mutantOS.Getenv("MUTANT"))
	mutantFolder              = mutantOS.Getenv("MUTANT_REACHED")
	mutantReached             [%d]mutantAtomic.Bool
)

func mutantOn(id int) bool {
	if mutantFolder != "" && !mutantReached[id].Swap(true) {
		mutantOS.WriteFile(mutantFolder+"/"+mutantStrconv.Itoa(id), nil, 0o600)
	}
	return mutantUnset == nil && id == mutantActive
}

func mutantForce(id int, forced, actual bool) bool {
	return actual != (actual != forced && mutantOn(id))
}
`

// writeOverlay writes the files with the chosen mutants to dir, and returns the file for the -overlay
// flag of a go command that runs in the root.
func (p *source) writeOverlay(dir string, chosen []int) (string, error) {
	contents := map[string]string{}
	for _, id := range chosen {
		m := p.mutants[id]
		contents[filepath.Join(m.folder(), "mutant_switches.go")] = fmt.Sprintf(switches, p.names[m.folder()], len(p.mutants))
		contents[m.start.Filename] = p.instrument(m.start.Filename, chosen)
	}
	replace := map[string]string{}
	for path, text := range contents {
		replace[path] = filepath.Join(dir, strings.ReplaceAll(path, "/", "-"))
		if err := os.WriteFile(replace[path], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, text, 0o600)
}

// instrument returns the text of a file with the chosen mutants.
func (p *source) instrument(path string, chosen []int) string {
	// Where insertions meet, rank nests them: the longer piece opens first and closes last.
	type insertion struct {
		offset, rank int
		text         string
	}
	var insertions []insertion
	for _, id := range chosen {
		if m := p.mutants[id]; m.start.Filename == path {
			rank := (m.end.Offset-m.start.Offset)*len(p.mutants) - id
			number := strings.NewReplacer("$ID", fmt.Sprint(id))
			insertions = append(insertions,
				insertion{m.start.Offset, -rank, number.Replace(m.prefix)},
				insertion{m.end.Offset, rank, number.Replace(m.suffix)})
		}
	}
	slices.SortFunc(insertions, func(a, b insertion) int { return cmp.Or(a.offset-b.offset, a.rank-b.rank) })
	var out strings.Builder
	text, copied := p.texts[path], 0
	for _, i := range insertions {
		out.WriteString(text[copied:i.offset] + i.text)
		copied = i.offset
	}
	return out.String() + text[copied:]
}
