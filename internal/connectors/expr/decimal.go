package expr

import (
	"slices"
	"strconv"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// decimal is a JSON number that a double would round. It has the type double, but retains its digits
// until an operation computes with it.
type decimal struct {
	types.Double
	text string
}

// ConvertToType implements ref.Val.
func (d decimal) ConvertToType(t ref.Type) ref.Val {
	if t == types.StringType {
		return types.String(d.text)
	}
	return d.Double.ConvertToType(t)
}

// doubleOrDecimal converts a JSON number. It returns a double if writing that double gives the same number.
func doubleOrDecimal(text string) ref.Val {
	f, _ := strconv.ParseFloat(text, 64) // out of range, it is infinite
	if significantDigits(text) == significantDigits(strconv.FormatFloat(f, 'e', -1, 64)) {
		return types.Double(f)
	}
	return decimal{types.Double(f), text}
}

func significantDigits(number string) string {
	mantissa, _, _ := strings.Cut(strings.ToLower(number), "e")
	return strings.Trim(strings.Replace(mantissa, ".", "", 1), "-0")
}

// CEL's operations accept only its own double, so these functions convert their operands. Their names
// cannot be written in an expression.
const (
	roundFunction     = "@round"      // converts a decimal
	roundAllFunction  = "@round_all"  // also converts the decimals in a list or an object
	roundListFunction = "@round_list" // converts only a list, so that looking up a key stays fast
)

// roundingFunction declares one of those functions.
func roundingFunction(name string, convert func(ref.Val) ref.Val) cel.EnvOption {
	return cel.Function(name, cel.Overload(name, []*cel.Type{cel.DynType}, cel.DynType, cel.UnaryBinding(convert)))
}

// freeRounding exempts the conversions from the cost limit, because the user did not write them.
func freeRounding() cel.ProgramOption {
	free := func([]ref.Val, ref.Val) *uint64 { return new(uint64) }
	return cel.CostTrackerOptions(cost.OverloadTracker(roundFunction, free), cost.OverloadTracker(roundAllFunction, free), cost.OverloadTracker(roundListFunction, free))
}

func round(value ref.Val) ref.Val {
	if d, ok := value.(decimal); ok {
		return d.Double
	}
	return value
}

func roundAll(value ref.Val) ref.Val {
	if !containsDecimal(value) {
		return value
	}
	switch v := value.(type) {
	case *types.Optional:
		return types.OptionalOf(roundAll(v.GetValue()))
	case traits.Lister:
		var list []ref.Val
		for it := v.Iterator(); it.HasNext() == types.True; {
			list = append(list, roundAll(it.Next()))
		}
		return types.NewRefValList(types.DefaultTypeAdapter, list)
	case traits.Mapper:
		object := map[ref.Val]ref.Val{}
		for it := v.Iterator(); it.HasNext() == types.True; {
			key := it.Next()
			object[key] = roundAll(v.Get(key))
		}
		return types.NewRefValMap(types.DefaultTypeAdapter, object)
	}
	return round(value)
}

func roundList(value ref.Val) ref.Val {
	if _, ok := value.(traits.Lister); ok {
		return roundAll(value)
	}
	return value
}

func containsDecimal(value ref.Val) bool {
	switch v := value.(type) {
	case decimal:
		return true
	case *types.Optional:
		return v.HasValue() && containsDecimal(v.GetValue())
	case traits.Iterable:
		object, isObject := v.(traits.Mapper)
		for it := v.Iterator(); it.HasNext() == types.True; {
			element := it.Next()
			if isObject {
				element = object.Get(element)
			}
			if containsDecimal(element) {
				return true
			}
		}
	}
	return false
}

// decodesJSON reports whether a checked expression calls json.decode, which can return a decimal.
func decodesJSON(checked *ast.AST) bool {
	return len(ast.MatchDescendants(ast.NavigateAST(checked), ast.FunctionMatcher("json.decode"))) > 0
}

// roundingFor returns the conversion that the i-th operand of a function needs, or "". The target of a
// member function is operand 0.
func roundingFor(function string, operands []ast.Expr, i int) string {
	switch function {
	case operators.Conditional, operators.LogicalAnd, operators.LogicalOr, operators.NotStrictlyFalse, operators.Index, operators.OptIndex, operators.OptSelect,
		overloads.Size, overloads.TypeConvertDyn, overloads.TypeConvertString, sortedFunction, "json.encode", "csv.encode", "cel.@mapInsert",
		"optional.of", "optional.ofNonZeroValue", "or", "orValue", "value", "hasValue":
		return ""
	case "@sortByAssociatedKeys":
		if i == 0 {
			return ""
		}
		return roundAllFunction
	case operators.Equals, operators.NotEquals:
		if operands[1-i].Kind() == ast.LiteralKind { // no list or object equals a literal
			return roundFunction
		}
		return roundAllFunction
	case operators.In:
		if i == 0 {
			return roundAllFunction
		}
		return roundListFunction
	case "sort", "distinct", "format", "indexOf", "lastIndexOf", "math.@min", "math.@max",
		"sets.contains", "sets.equivalent", "sets.intersects", "hasAll", "hasAny", "hasExactly", "hasOnly":
		return roundAllFunction
	}
	return roundFunction
}

// roundOperands inserts the conversions into a checked expression.
func roundOperands(checked *ast.AST) {
	factory, id := ast.NewExprFactory(), ast.MaxID(checked)
	ast.PostOrderVisit(checked.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() != ast.CallKind {
			return
		}
		name, operands := e.AsCall().FunctionName(), children(e)
		for i, operand := range operands {
			function, t := roundingFor(name, operands, i), checked.GetType(operand.ID())
			if function == "" || operand.Kind() == ast.LiteralKind || function == roundFunction && t.Kind() == types.ListKind ||
				slices.Contains([]types.Kind{types.BoolKind, types.IntKind, types.StringKind}, t.Kind()) {
				continue
			}
			id++
			operands[i] = factory.NewCall(id, function, operand)
			checked.SetType(id, t)
			checked.SetReference(id, ast.NewFunctionReference(function))
		}
		if e.AsCall().IsMemberFunction() {
			e.SetKindCase(factory.NewMemberCall(e.ID(), name, operands[0], operands[1:]...))
		} else {
			e.SetKindCase(factory.NewCall(e.ID(), name, operands...))
		}
	}))
}
