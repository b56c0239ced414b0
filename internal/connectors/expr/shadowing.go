package expr

import (
	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/overloads"
)

// check checks the types of a parsed text. CEL always takes regex.replace for the library's function.
// If the text is invalid that way, check also tries the string method of a variable named regex.
func check(env *cel.Env, parsed *cel.Ast, text string) (*cel.Ast, *cel.Issues) {
	rewriteMacros(parsed.NativeRep())
	checked, issues := env.Check(parsed)
	if issues.Err() == nil {
		return checked, issues
	}
	parsed, _ = env.Parse(text) // it has been parsed before, but Check modifies the tree
	rewriteMacros(parsed.NativeRep())
	if preferVariable(parsed.NativeRep(), "regex", "replace") {
		if checked, others := env.Check(parsed); others.Err() == nil {
			return checked, others
		}
	}
	return nil, issues
}

// preferVariable rewrites each variable.method(…) to dyn(variable).method(…), and reports whether it found one.
func preferVariable(parsed *ast.AST, variable, method string) (found bool) {
	factory, id := ast.NewExprFactory(), ast.MaxID(parsed)
	ast.PostOrderVisit(parsed.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if call := e.AsCall(); call.IsMemberFunction() && call.FunctionName() == method && call.Target().AsIdent() == variable {
			id, found = id+1, true
			call.Target().SetKindCase(factory.NewCall(call.Target().ID(), overloads.TypeConvertDyn, factory.NewIdent(id, variable)))
		}
	}))
	return found
}
