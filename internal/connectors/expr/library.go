package expr

import (
	"html"
	"net/url"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/ext"

	"github.com/elasticcode/flow/messages/tree"
)

// newWorkflowEnv declares the variables and functions of a workflow's expressions.
func (e *Engine) newWorkflowEnv() (*cel.Env, error) {
	text := cel.StringType
	return e.newEnv(cel.Variable(tree.VarInput, cel.DynType), cel.Variable(tree.VarPrev, cel.DynType), cel.Variable(tree.VarItem, cel.DynType),
		cel.Variable(varSteps, cel.MapType(text, cel.DynType)), cel.Variable(varRun, cel.MapType(text, cel.DynType)))
}

func (e *Engine) newPageEnv() (*cel.Env, error) { return e.newEnv(cel.Variable(VarPage, cel.DynType)) }

// newEnv declares some variables, and the functions of all expressions.
func (e *Engine) newEnv(variables ...cel.EnvOption) (*cel.Env, error) {
	text, one, two := cel.StringType, []*cel.Type{cel.DynType}, []*cel.Type{cel.DynType, cel.DynType}
	return cel.NewCustomEnv(append(slices.Concat(e.standardLibrary(), variables),
		cel.CrossTypeNumericComparisons(true), cel.DefaultUTCTimeZone(true), cel.OptionalTypes(),
		cel.Function(sortedFunction, cel.Overload("sorted_range", []*cel.Type{cel.DynType}, cel.DynType, cel.UnaryBinding(sorted))),
		roundingFunction(roundFunction, round), roundingFunction(roundAllFunction, roundAll), roundingFunction(roundListFunction, roundList),
		ext.Strings(), ext.Math(), ext.Lists(), ext.Sets(), ext.Bindings(), ext.TwoVarComprehensions(), ext.Regex(),
		dateFunction("date.parse", text, cel.TimestampType, parseDate), dateFunction("date.text", cel.TimestampType, text, formatDate),
		cel.Function("sum", cel.MemberOverload("list_sum", []*cel.Type{cel.ListType(cel.DynType)}, cel.DynType, cel.UnaryBinding(sum))),
		cel.Function("html.escape", cel.Overload("escape_html", []*cel.Type{text}, text, cel.UnaryBinding(escapeHTML))),
		ext.Encoders(ext.EncodersVersion(0)), // only base64, because its JSON functions exceed any cost limit
		cel.Function("json.encode", cel.Overload("encode_json", []*cel.Type{cel.DynType}, text, cel.UnaryBinding(encodeJSON))),
		cel.Function("json.decode", cel.Overload("decode_json", []*cel.Type{text}, cel.DynType, cel.UnaryBinding(decodeJSON))),
		cel.Function("csv.encode", cel.Overload("encode_csv", one, text, cel.FunctionBinding(encodeCSV)),
			cel.Overload("encode_csv_options", two, text, cel.FunctionBinding(encodeCSV))),
		cel.Function("csv.decode", cel.Overload("decode_csv", one, cel.ListType(cel.DynType), cel.FunctionBinding(decodeCSV)),
			cel.Overload("decode_csv_options", two, cel.ListType(cel.DynType), cel.FunctionBinding(decodeCSV))),
		cel.Function("url.encode", cel.Overload("encode_url", []*cel.Type{text}, text, cel.UnaryBinding(encodeURL)),
			cel.Overload("encode_url_int", []*cel.Type{cel.IntType}, text, cel.UnaryBinding(encodeURL)),
			cel.Overload("encode_url_uint", []*cel.Type{cel.UintType}, text, cel.UnaryBinding(encodeURL))),
		cel.Function("replace",
			cel.MemberOverload("string_replace_string_string", []*cel.Type{text, text, text}, text, cel.FunctionBinding(replace)),
			cel.MemberOverload("string_replace_string_string_int", []*cel.Type{text, text, text, cel.IntType}, text, cel.FunctionBinding(replace))),
		cel.Function("join", cel.MemberOverload("list_join_string", []*cel.Type{cel.ListType(text), text}, text, cel.BinaryBinding(join))),
	)...)
}

// memoryTracking configures how values are measured. By default, CEL treats any value with more than
// five levels or 10,000 elements as too large. In a loop, it would also measure the growing result
// after every element.
func memoryTracking() cel.ProgramOption {
	const maxDepth, sampleInterval = 10_000, 256
	sizes := types.NewSizeCalculator(types.SizeCalculatorMaxDepth(maxDepth), types.SizeCalculatorMaxTraversal(maxElements))
	return cel.MemoryTracking(types.MemoryTrackerSizeCalculator(sizes), types.MemoryTrackerSampleInterval(sampleInterval))
}

// join is CEL's function of that name, with the same check as replace.
func join(list, separator ref.Val) ref.Val {
	var texts []string
	size, between := 0, string(separator.(types.String))
	for it := list.(traits.Lister).Iterator(); it.HasNext() == types.True; {
		text, ok := it.Next().(types.String)
		if !ok {
			return types.NewErr("join needs a list of strings; convert the elements with map(x, string(x))")
		}
		if texts, size = append(texts, string(text)), size+len(text)+len(between); size > MaxResult {
			return types.WrapErr(errTooLarge)
		}
	}
	return types.String(strings.Join(texts, between))
}

// replace is CEL's function of that name, with a check before the result is allocated. Its result
// can be as large as the product of its arguments.
func replace(args ...ref.Val) ref.Val {
	text, old, by := string(args[0].(types.String)), string(args[1].(types.String)), string(args[2].(types.String))
	n := strings.Count(text, old)
	if len(args) > 3 && args[3].(types.Int) >= 0 {
		n = min(n, int(args[3].(types.Int)))
	}
	if len(text)+n*(len(by)-len(old)) > MaxResult {
		return types.WrapErr(errTooLarge)
	}
	return types.String(strings.Replace(text, old, by, n))
}

// encodeURL implements url.encode. The result is valid both as a path segment and in a query.
func encodeURL(value ref.Val) ref.Val {
	encoded := strings.ReplaceAll(url.QueryEscape(string(value.ConvertToType(types.StringType).(types.String))), "+", "%20")
	if len(encoded) > MaxResult {
		return types.WrapErr(errTooLarge)
	}
	return types.String(encoded)
}

func escapeHTML(text ref.Val) ref.Val {
	return types.String(html.EscapeString(string(text.(types.String))))
}

// sortedFunction cannot be written in an expression, because its name is not an identifier.
const sortedFunction = "@sorted"

// unusedVariable is the loop variable of a macro that only binds a name, such as cel.bind.
const unusedVariable = "#unused"

// rewriteMacros prepares the macros of an expression, such as map or cel.bind, in two ways.
//
// Each macro visits the keys of an object in sorted order. CEL would use Go's random order, and a
// rerun could then compute another result.
//
// Each variable that a macro declares gets the type dyn. Otherwise every .map(a, {a: a}) would double
// the size of a type, and CEL's type checker has no limit on its time or memory.
func rewriteMacros(parsed *ast.AST) {
	var macros []ast.ComprehensionExpr
	ast.PostOrderVisit(parsed.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() == ast.ComprehensionKind {
			macros = append(macros, e.AsComprehension())
		}
	}))
	factory, id := ast.NewExprFactory(), ast.MaxID(parsed)
	for _, macro := range macros {
		outer, function := macro.IterRange(), sortedFunction
		if macro.IterVar() == unusedVariable {
			outer, function = macro.AccuInit(), overloads.TypeConvertDyn
		}
		id++
		inner := factory.NewUnspecifiedExpr(id)
		inner.SetKindCase(outer)
		if at, ok := parsed.SourceInfo().GetOffsetRange(outer.ID()); ok {
			parsed.SourceInfo().SetOffsetRange(id, at)
		}
		outer.SetKindCase(factory.NewCall(outer.ID(), function, inner))
	}
}

func sorted(value ref.Val) ref.Val {
	if m, ok := value.(traits.Mapper); ok {
		return sortedMap{m}
	}
	return value
}

// sortedMap is a map that iterates over its keys in order.
type sortedMap struct{ traits.Mapper }

func (m sortedMap) Iterator() traits.Iterator {
	return types.NewRefValList(types.DefaultTypeAdapter, sortedKeys(m.Mapper)).Iterator()
}

func sortedKeys(m traits.Mapper) (keys []ref.Val) {
	for it := m.Iterator(); it.HasNext() == types.True; {
		keys = append(keys, it.Next())
	}
	slices.SortFunc(keys, func(a, b ref.Val) int {
		if key, ok := a.(traits.Comparer); ok {
			if order, ok := key.Compare(b).(types.Int); ok {
				return int(order)
			}
		}
		return strings.Compare(a.Type().TypeName(), b.Type().TypeName())
	})
	return keys
}
