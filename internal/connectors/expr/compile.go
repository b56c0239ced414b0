// Package expr parses and evaluates the CEL expressions of workflows. It does no I/O, and has no
// access to a clock or to random numbers, so the same variables always produce the same result.
//
// Parsing is cheap and runs in the node. Evaluation runs only in separate processes, because CEL
// charges for an operation after it has finished, and one operation can be slow or large.
package expr

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/elasticcode/flow/messages/nearest"
	"github.com/elasticcode/flow/messages/tree"
)

// The variables that are objects. The others are named in package tree.
const (
	varSteps = "steps"
	varRun   = "run"
)

// VarPage is the only variable of the expressions that paginate an HTTP request.
const VarPage = "page"

var variableNames = []string{tree.VarInput, tree.VarPrev, tree.VarItem, varSteps, varRun}

// maxCached limits the compiled expressions that an Engine retains.
const maxCached = 1024

// Engine compiles expressions, and caches them. It is safe for concurrent use.
type Engine struct {
	env     func() (*cel.Env, error)
	unknown func(name string) string // explains a name that env does not declare

	mu    sync.Mutex
	cache map[string]*compiled

	// CEL passes no context to a function, so evaluations run one at a time.
	evaluating    sync.Mutex
	exactDivision bool // of the running evaluation
}

// New returns an Engine for the expressions of workflows. It sets up CEL on first use.
func New() *Engine {
	e := &Engine{unknown: unknownInWorkflow, cache: map[string]*compiled{}}
	e.env = sync.OnceValues(e.newWorkflowEnv)
	return e
}

// NewForPages returns an Engine for expressions that read VarPage.
func NewForPages() *Engine {
	e := &Engine{unknown: unknownInPage, cache: map[string]*compiled{}}
	e.env = sync.OnceValues(e.newPageEnv)
	return e
}

func unknownInWorkflow(name string) string {
	if other := nearest.Name(name, variableNames); other != "" {
		return fmt.Sprintf("unknown name %q; did you mean %s?", name, other)
	}
	return fmt.Sprintf("unknown name %q; the variables are input, prev, item, run.id and steps.NAME, and text needs quotes", name)
}

func unknownInPage(name string) string {
	return fmt.Sprintf("unknown name %q; the only variable is page, as in page.body.data", name)
}

// compiled is one valid expression.
type compiled struct {
	ast     *cel.Ast
	uses    []tree.Use
	program func() (cel.Program, error)
	// withDecimals is the program for variables that contain a decimal. It is slower.
	withDecimals func() (cel.Program, error)
}

// position is a line and a column in a text, from 1.
type position struct{ line, column int }

func positionOf(l common.Location) position {
	if l.Line() < 1 {
		return position{}
	}
	return position{l.Line(), max(l.Column(), 0) + 1}
}

func (p position) errorf(format string, args ...any) *tree.ExpressionError {
	return &tree.ExpressionError{Line: p.line, Column: p.column, Reason: fmt.Sprintf(format, args...)}
}

// Uses implements tree.Parser.
func (e *Engine) Uses(key, text string) ([]tree.Use, error) {
	if key == string(tree.KindTemplate) {
		return e.templateUses(text)
	}
	c, invalid := e.compile(text)
	if invalid == nil {
		invalid = c.checkType(key)
	}
	if invalid != nil {
		return nil, invalid
	}
	if key != string(tree.KindFilter) {
		return c.uses, nil
	}
	own := slices.DeleteFunc(slices.Clone(c.uses), func(u tree.Use) bool { return u.Name == tree.VarItem })
	return append(own, tree.Use{Name: tree.VarPrev}), nil
}

// Compile returns the first error in the text of a program's expressions, or nil. The program cannot
// be a template.
func (e *Engine) Compile(p *tree.Program) *tree.ExpressionError {
	for _, x := range p.Expressions {
		if _, invalid := e.compile(x.Text); invalid != nil {
			invalid.Field = x.Field
			return invalid
		}
	}
	return nil
}

// checkType rejects an expression that can never have the type that its key needs.
func (c *compiled) checkType(key string) *tree.ExpressionError {
	switch t := c.ast.OutputType(); {
	case t.Kind() == types.DynKind:
	case (key == string(tree.KindSwitch) || key == string(tree.KindFilter)) && t.Kind() != types.BoolKind:
		return position{1, 1}.errorf(notBoolean, t)
	case key == tree.KeyOver && t.Kind() != types.ListKind:
		return position{1, 1}.errorf(notList, t)
	}
	return nil
}

const (
	notBoolean = "the condition must be true or false, but has the type %s"
	notList    = "the expression must return a list, but has the type %s"
)

func (e *Engine) compile(text string) (*compiled, *tree.ExpressionError) {
	e.mu.Lock()
	c := e.cache[text]
	e.mu.Unlock()
	if c != nil {
		return c, nil
	}
	if len(text) > tree.MaxExpression {
		return nil, position{}.errorf("the expression is too long: %d bytes (limit %d)", len(text), tree.MaxExpression)
	}
	env, err := e.env()
	if err != nil {
		return nil, position{}.errorf("set up CEL: %v", err)
	}
	c, invalid := e.compileIn(env, text)
	if invalid != nil {
		return nil, invalid
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.cache) >= maxCached {
		clear(e.cache)
	}
	e.cache[text] = c
	return c, nil
}

func (e *Engine) compileIn(env *cel.Env, text string) (*compiled, *tree.ExpressionError) {
	parsed, issues := env.Parse(text)
	if issues.Err() != nil {
		first := issues.Errors()[0]
		return nil, positionOf(first.Location).errorf("%s", syntaxReason(text, first.Message))
	}
	r := reader{info: parsed.NativeRep().SourceInfo()}
	if r.walk(parsed.NativeRep().Expr(), nil); r.invalid != nil {
		return nil, r.invalid
	}
	checked, issues := check(env, parsed, text)
	if issues.Err() != nil {
		first := issues.Errors()[0]
		return nil, positionOf(first.Location).errorf("%s", e.typeReason(first.Message))
	}
	plan := func(checked *cel.Ast) (cel.Program, error) {
		return env.Program(checked, cel.CostLimit(MaxCost), freeRounding(), cel.MemoryLimit(maxElements), memoryTracking(), cel.InterruptCheckFrequency(100))
	}
	c := &compiled{ast: checked, uses: r.uses}
	c.program = sync.OnceValues(func() (cel.Program, error) { return plan(checked) })
	c.withDecimals = sync.OnceValues(func() (cel.Program, error) {
		copied, issues := env.Parse(text)
		if issues.Err() != nil {
			return nil, issues.Err()
		}
		if copied, issues = check(env, copied, text); issues.Err() != nil {
			return nil, issues.Err()
		}
		roundOperands(copied.NativeRep())
		return plan(copied)
	})
	if decodesJSON(checked.NativeRep()) {
		c.program = c.withDecimals
	}
	return c, nil
}

// syntaxReason rewords a parser's message, which can list every token of the grammar.
func syntaxReason(text, message string) string {
	message = strings.TrimPrefix(message, "Syntax error: ")
	if found, _, ok := strings.Cut(message, " expecting {"); ok {
		message = found
	}
	switch trimmed := strings.TrimSpace(text); {
	case strings.HasPrefix(trimmed, "{{") || strings.HasPrefix(trimmed, "${"):
		message += "; write the expression without braces around it"
	case strings.HasSuffix(message, "'<EOF>'") && !strings.HasPrefix(message, "missing"):
		message = "the expression is incomplete"
	}
	return "syntax error: " + message
}

// typeReason rewords a type checker's message.
func (e *Engine) typeReason(message string) string {
	if rest, ok := strings.CutPrefix(message, "undeclared reference to '"); ok {
		name, _, _ := strings.Cut(rest, "'")
		return e.unknown(name)
	}
	return message
}

// reader finds the variables that an expression reads.
type reader struct {
	info    *ast.SourceInfo
	uses    []tree.Use
	invalid *tree.ExpressionError
}

// walk visits an expression. bound holds the variables of the enclosing macros, such as x in
// list.map(x, …), which hide those of the workflow.
func (r *reader) walk(e ast.Expr, bound []string) {
	if object, field, ok := constantField(e); ok && object.Kind() == ast.IdentKind && !slices.Contains(bound, object.AsIdent()) {
		switch at := positionOf(r.info.GetStartLocation(object.ID())); object.AsIdent() {
		case varSteps:
			r.uses = append(r.uses, tree.Use{Name: tree.VarSteps + field, Line: at.line, Column: at.column})
			return
		case varRun:
			if field == "started" {
				r.uses = append(r.uses, tree.Use{Name: tree.VarStarted, Line: at.line, Column: at.column})
			} else if field != "id" {
				r.reject(at.errorf("the variable \"run\" has no field %q; its fields are \"id\" and \"started\"", field))
			}
			return
		}
	}
	for _, child := range children(e) {
		r.walk(child, bound)
	}
	switch e.Kind() {
	case ast.IdentKind:
		if !slices.Contains(bound, e.AsIdent()) {
			r.variable(e)
		}
	case ast.ComprehensionKind:
		c := e.AsComprehension()
		inner := slices.Concat(bound, []string{c.AccuVar(), c.IterVar(), c.IterVar2()})
		r.walk(c.LoopCondition(), inner)
		r.walk(c.LoopStep(), inner)
		r.walk(c.Result(), inner)
	}
}

func (r *reader) variable(e ast.Expr) {
	switch name, at := strings.TrimPrefix(e.AsIdent(), "."), positionOf(r.info.GetStartLocation(e.ID())); name {
	case tree.VarInput, tree.VarPrev, tree.VarItem:
		r.uses = append(r.uses, tree.Use{Name: name, Line: at.line, Column: at.column})
	case varSteps:
		r.reject(at.errorf(`the variable "steps" must be followed by the name of a step, as in steps.orders or steps["load-orders"]`))
	}
}

func (r *reader) reject(invalid *tree.ExpressionError) {
	if r.invalid == nil {
		r.invalid = invalid
	}
}

// constantField matches object.field, object.?field, object["field"] and object[?"field"].
func constantField(e ast.Expr) (object ast.Expr, field string, ok bool) {
	switch e.Kind() {
	case ast.SelectKind:
		return e.AsSelect().Operand(), e.AsSelect().FieldName(), true
	case ast.CallKind:
		call := e.AsCall()
		if name := call.FunctionName(); name == operators.Index || name == operators.OptIndex || name == operators.OptSelect {
			key, ok := call.Args()[1].AsLiteral().(types.String)
			return call.Args()[0], string(key), ok
		}
	}
	return nil, "", false
}

// children returns the operands of an expression that are in the same scope as the expression.
func children(e ast.Expr) (all []ast.Expr) {
	switch e.Kind() {
	case ast.SelectKind:
		return []ast.Expr{e.AsSelect().Operand()}
	case ast.CallKind:
		if e.AsCall().IsMemberFunction() {
			all = append(all, e.AsCall().Target())
		}
		return append(all, e.AsCall().Args()...)
	case ast.ListKind:
		return e.AsList().Elements()
	case ast.MapKind:
		for _, entry := range e.AsMap().Entries() {
			all = append(all, entry.AsMapEntry().Key(), entry.AsMapEntry().Value())
		}
	case ast.StructKind:
		for _, field := range e.AsStruct().Fields() {
			all = append(all, field.AsStructField().Value())
		}
	case ast.ComprehensionKind:
		return []ast.Expr{e.AsComprehension().IterRange(), e.AsComprehension().AccuInit()}
	}
	return all
}
