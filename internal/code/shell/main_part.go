package shell

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// Bash has no way to load the functions of a script without running its top level. The top level has a
// setup, which functions need, and a main part, which must not run. This file tells them apart.

// mainPart is what a script does when it runs as a program.
type mainPart struct {
	entries []*syntax.Stmt // call main or dispatch on the arguments; workers skip them
	unclear *syntax.Stmt   // the first other command after the last function, which could be either
}

// setupCommands change only the state of the shell.
var setupCommands = []string{":", ".", "[", "alias", "break", "builtin", "cd", "continue", "eval", "false", "getopts", "hash", "mapfile", "popd", "pushd", "read",
	"readarray", "return", "set", "shift", "shopt", "source", "test", "trap", "true", "type", "ulimit", "umask", "unalias", "unset"}

func findMainPart(script *syntax.File) (part mainPart) {
	lastFunction := -1
	for i, s := range script.Stmts {
		if definesFunction(s) {
			lastFunction = i
		}
	}
	copies := map[string]bool{} // variables that were assigned from arguments
	entered := false            // an entry follows the last function
	for i, s := range script.Stmts {
		trailing := i > lastFunction
		var known map[string]bool
		if trailing {
			known = copies
		}
		guarded, returns := guard(s)
		acts := runsCommand(s)
		switch {
		case returns && trailing:
			return part
		case guarded, definesFunction(s):
		case calls(s, "main"), acts && (entered || usesArguments(s, known)):
			part.entries, entered = append(part.entries, s), trailing
		case acts && trailing && part.unclear == nil:
			part.unclear = s
		case usesArguments(s, copies):
			contains(s, func(a *syntax.Assign) bool {
				if a.Name != nil {
					copies[a.Name.Value] = true
				}
				return false
			})
		}
	}
	return part
}

// contains reports whether a node of type T below root matches.
func contains[T syntax.Node](root syntax.Node, matches func(T) bool) (found bool) {
	syntax.Walk(root, func(node syntax.Node) bool {
		if n, ok := node.(T); ok && !found {
			found = matches(n)
		}
		return !found
	})
	return found
}

func definesFunction(s *syntax.Stmt) bool {
	return contains(s, func(*syntax.FuncDecl) bool { return true })
}

func calls(root syntax.Node, name string) bool {
	return contains(root, func(c *syntax.CallExpr) bool { return len(c.Args) > 0 && c.Args[0].Lit() == name })
}

func expands(root syntax.Node, matches func(name string) bool) bool {
	return contains(root, func(p *syntax.ParamExp) bool { return p.Param != nil && matches(p.Param.Value) })
}

func usesArguments(s *syntax.Stmt, copies map[string]bool) bool {
	return calls(s, "getopts") ||
		contains(s, func(loop *syntax.WordIter) bool { return !loop.InPos.IsValid() }) || // for arg; do
		expands(s, func(name string) bool { return copies[name] || strings.ContainsAny(name[:1], "@*#123456789") })
}

// runsCommand reports whether a statement does more than set up the shell. Commands in $(…) only compute
// a value, and functions whose names start with _ are the script's own setup.
func runsCommand(s *syntax.Stmt) (runs bool) {
	syntax.Walk(s, func(node syntax.Node) bool {
		if c, ok := node.(*syntax.CallExpr); ok && len(c.Args) > 0 {
			name := c.Args[0].Lit()
			redirects := name == "exec" && len(c.Args) == 1
			runs = runs || !redirects && !slices.Contains(setupCommands, name) && !strings.HasPrefix(name, "_")
		}
		_, isWord := node.(*syntax.Word)
		return !isWord
	})
	return runs
}

// guard reports whether a statement first tests if the script is sourced, and whether it returns then.
func guard(s *syntax.Stmt) (guarded, returns bool) {
	var test, body *syntax.Stmt
	switch c := s.Cmd.(type) {
	case *syntax.IfClause:
		if len(c.Cond) == 0 || len(c.Then) == 0 {
			return false, false
		}
		test, body = c.Cond[0], c.Then[0]
	case *syntax.BinaryCmd:
		test, body = operands(s)[0], c.Y
	default:
		return false, false
	}
	_, isTest := test.Cmd.(*syntax.TestClause)
	compares := (isTest || calls(test, "[") || calls(test, "test")) &&
		expands(test, func(name string) bool { return name == "0" }) && expands(test, func(name string) bool { return name == "BASH_SOURCE" })
	_, isSubshell := test.Cmd.(*syntax.Subshell)
	guarded = compares || isSubshell && calls(test, "return")
	return guarded, guarded && isCall(body) && calls(body, "return")
}

func isCall(s *syntax.Stmt) bool {
	_, ok := s.Cmd.(*syntax.CallExpr)
	return ok
}

// operands returns the commands of a list that is joined by && and ||.
func operands(s *syntax.Stmt) []*syntax.Stmt {
	if c, ok := s.Cmd.(*syntax.BinaryCmd); ok && (c.Op == syntax.AndStmt || c.Op == syntax.OrStmt) {
		return append(operands(c.X), operands(c.Y)...)
	}
	return []*syntax.Stmt{s}
}

// skipping returns a script's text in which the entries do not run. A prefix for each command
// keeps line numbers and here-documents intact.
func (m mainPart) skipping(text []byte) []byte {
	var out []byte
	done := uint(0)
	for _, entry := range m.entries {
		for _, s := range operands(entry) {
			at := s.Pos().Offset()
			out, done = append(append(out, text[done:at]...), ": || "...), at
		}
	}
	return append(out, text[done:]...)
}
