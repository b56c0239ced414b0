package repotest

import (
	"go/ast"
	"regexp"
	"slices"
	"testing"
)

// scriptText matches the text of an error in Python or JavaScript.
const scriptText = `(\b(str|String)\(\w*(err|error|exc|refusal|failure|\be)\)|\.(reason|hint|message)\b|(\[|\.get\()["'](reason|hint|message)["'](, "")?[\])])`

// errorTextRule forbids searching and comparing the text of an error. It cannot tell whose error that is,
// so the code that reads the errors of other software is listed.
var errorTextRule = sourceRule{
	inGo: textBranches,
	inScript: regexp.MustCompile(scriptText + `\??\.(starts[wW]ith|ends[wW]ith|includes|indexOf|find|match)(\?\.)?\(` +
		`|` + scriptText + ` [=!]==? (["'][^"']|[A-Z_]{2})` +
		`|(["']|\b[A-Z_]+) (not )?in [\w.]*` + scriptText +
		`|\.(test|exec|search|match|fullmatch)\((.*, )?[\w.?]*` + scriptText),
	remedy: "branch on the error's kind, code or fields",
	exceptions: map[string]string{
		// Nodes of release 0.7.0 send no codes.
		"messages/errors_070.go":                       "it infers the codes of release 0.7.0",
		"internal/node/membership/majority.go":         "nodes gossip their trouble only as text",
		"sdk/python/elasticcode/_transport/_client.py": "it infers one code of release 0.7.0",

		// These read the errors of other software, or of users' code.
		"client/route.go":                                    "net.OpError",
		"cluster/gossip/refuse.go":                           "memberlist's errors and log",
		"cmd/flowcli/cli/calls/send.go":                      "Python's OSError",
		"cmd/flowcli/cli/errors.go":                          "the output of Python and pip",
		"cmd/flowcli/cli/identity.go":                        "package tls",
		"cmd/flowcli/root/execute.go":                        "package pflag",
		"internal/api/json.go":                               "the packages json and protojson",
		"internal/archive/export/importer/lines.go":          "package json",
		"internal/code/gitrepo/mirror.go":                    "git",
		"client/lost_shards.go":                              "net.OpError",
		"internal/connectors/builtin/files.go":               "package os",
		"internal/connectors/expr/":                          "the CEL library",
		"internal/worker/python/flow_runner/django_limit.py": "database drivers",
		"raftstore/pebblekv/pebblekv.go":                     "Pebble",
		"raftstore/votes.go":                                 "the contract of raft.StableStore",
		"sdk/go/flow/errors.go":                              "the error types of users' functions",
		"sdk/go/internal/api/errors.go":                      "net.OpError",
		"sdk/python/elasticcode/_durable/_operations.py":     "AnyIO",
		"sdk/python/elasticcode/_old_editions/_hints.py":     "Python's AttributeError",
		"ui/src/code/code-editor.tsx":                        "the line number in a parser's error",

		// These do not depend on an error's meaning, or are checkers.
		"cmd/flowcli/cli/calls/journal.go": "the variable can also hold a JSON value",
		"internal/connectors/sink/sink.go": "it keeps a secret out of any error",
		"sim/check_blobs.go":               "it checks the wording, as a test does",
		"sim/checkers/leases.go":           "it checks the wording, as a test does",
	},
}

var searchName = regexp.MustCompile(`^(strings\.(Contains|(Has|Cut)(Prefix|Suffix)|Cut|(Last)?Index|EqualFold)|fmt\.Sscanf|.*\.(MatchString|FindString\w*))$`)

// isSearch reports whether a function looks for something in the text that is its first argument.
func isSearch(function ast.Expr) bool {
	selector, ok := function.(*ast.SelectorExpr)
	return ok && searchName.MatchString(lastName(selector.X)+"."+selector.Sel.Name)
}

// textBranches returns the searches in an error's text, and its comparisons with fixed wording.
func textBranches(file *ast.File) (found []ast.Node) {
	var copies []string // the current function's variables that were assigned such a text
	isText := func(e ast.Expr) bool {
		if variable, ok := e.(*ast.Ident); ok {
			return slices.Contains(copies, variable.Name)
		}
		call, isCall := e.(*ast.CallExpr)
		name := lastName(e)
		return name == "Error" && isCall && len(call.Args) == 0 || slices.Contains([]string{"Reason", "Hint", "Message", "Trouble"}, name)
	}
	// Op can be compared with a constant that the error's maker uses too.
	isWorded := func(e ast.Expr) bool { return isText(e) || lastName(e) == "Op" }
	ast.Inspect(file, func(n ast.Node) bool {
		matches := false
		switch n := n.(type) {
		case *ast.FuncDecl:
			copies = nil
		case *ast.AssignStmt:
			for i, value := range n.Rhs {
				if variable, ok := n.Lhs[i].(*ast.Ident); ok && isText(value) {
					copies = append(copies, variable.Name)
				}
			}
		case *ast.CallExpr:
			takesFirstLine := len(n.Args) == 2 && stringLiteral(n.Args[1]) == `"\n"`
			matches = len(n.Args) > 0 && isText(n.Args[0]) && isSearch(n.Fun) && !takesFirstLine
		case *ast.BinaryExpr:
			matches = isComparison(n) && (isWorded(n.X) && isWording(n.Y) || isWorded(n.Y) && isWording(n.X))
		case *ast.SwitchStmt:
			matches = isWorded(n.Tag) && slices.ContainsFunc(n.Body.List, func(clause ast.Stmt) bool {
				return slices.ContainsFunc(clause.(*ast.CaseClause).List, isWording)
			})
		}
		if matches {
			found = append(found, n)
		}
		return true
	})
	return found
}

// stringLiteral returns a string literal with its quotes, or "" for any other expression.
func stringLiteral(e ast.Expr) string {
	if literal, ok := e.(*ast.BasicLit); ok && (literal.Value[0] == '"' || literal.Value[0] == '`') {
		return literal.Value
	}
	return ""
}

func isWording(e ast.Expr) bool { return len(stringLiteral(e)) > len(`""`) }

func TestNoSourceBranchesOnTheTextOfAnError(t *testing.T) { errorTextRule.check(t) }

func TestBranchesOnErrorTextAreFound(t *testing.T) {
	errorTextRule.checkPlanted(t, []plantedCase{
		{"a.go", `_ = strings.Contains(err.Error(), "full")`, `_ = errors.Is(err, messages.Exhausted)`},
		{"a.go", `_ = strings.HasSuffix(reply.GetError().GetReason(), batch)`, `line, _, _ := strings.Cut(err.Error(), "\n")`},
		{"a.go", `text := e.Hint; _ = pattern.MatchString(text)`, `text := e.Subject; _ = pattern.MatchString(text)`},
		{"a.go", `_, _ = fmt.Sscanf(e.Reason, movedTo, &to)`, `_ = fmt.Sprintf(movedTo, e.Reason)`},
		{"a.go", `_ = e.Reason == "it waits for no answer"`, `_ = e.Reason == ""`},
		{"a.go", `_ = "find actor" != e.Op`, `_ = e.Op != opFind`},
		{"a.go", `switch err.Error() { case "not found": }`, `switch e.Code { case messages.ErrorCode_ACTOR_MOVED: }`},
		{"a.py", `if _SPREAD_CLASS in str(error):`, `if error.code == "SPREAD_CLASS":`},
		{"a.py", `if 'unknown field' not in error.reason:`, `for line in str(error).splitlines():`},
		{"a.py", `return _UNSUPPORTED.search(str(error))`, `return _NAME.search(text)`},
		{"a.py", `if info["reason"].startswith("upgrade"):`, `if info["kind"].startswith("NOT_"):`},
		{"a.cjs", `const spread = error.message.includes(SPREAD);`, `log(error.message); // not error.message.includes(x)`},
		{"a.ts", `if (/too large/.test(error?.message)) {`, `if (error.message === "") {`},
		{"a.ts", `if (e.reason === 'the socket is full') {`, `if (e.kind === 'EXHAUSTED') {`},
	})
}
