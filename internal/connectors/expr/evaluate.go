package expr

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/interpreter"

	"github.com/elasticcode/flow/messages/tree"
)

// Limits of the expressions of one step.
const (
	MaxCost   = 1_000_000 // in CEL's units, which are roughly operations
	MaxResult = 16 << 20  // bytes of JSON

	maxElements = 16 << 20 // in one intermediate value, as CEL counts them
)

var tooCostly = fmt.Sprintf("the expression does too much work (cost limit %d); move the work into a function", MaxCost)

// evaluation is one run of a program.
type evaluation struct {
	*Engine
	ctx       context.Context
	variables map[string]any
	decimals  bool // a variable contains a decimal
	cost      uint64
	out       encoder
}

// Evaluate returns a program's result as JSON. variables maps input, prev, item and steps.NAME to
// JSON, and run is the value of run.id.
//
// The result of with is an object of the arguments. That of a switch is the index of the first true
// condition, or the number of conditions if none is true.
func (e *Engine) Evaluate(ctx context.Context, p *tree.Program, variables map[string]json.RawMessage, run string) ([]byte, *tree.ExpressionError) {
	e.evaluating.Lock()
	defer e.evaluating.Unlock()
	e.exactDivision = p.ExactDivision
	r := &evaluation{Engine: e, ctx: ctx}
	if err := r.bind(variables, run); err != nil {
		return nil, &tree.ExpressionError{Field: p.Key, Reason: err.Error()}
	}
	if p.Key == tree.KeyWith {
		r.out.WriteByte('{')
	}
	for i, x := range p.Expressions {
		if failed := r.field(p.Key, i, x); failed != nil {
			failed.Field = x.Field
			return nil, failed
		}
		if p.Key == string(tree.KindSwitch) && r.out.Len() > 0 {
			return r.out.Bytes(), nil
		}
	}
	switch p.Key {
	case tree.KeyWith:
		r.out.WriteByte('}')
	case string(tree.KindSwitch):
		r.out.WriteString(strconv.Itoa(len(p.Expressions)))
	}
	return r.out.Bytes(), nil
}

func (r *evaluation) bind(variables map[string]json.RawMessage, run string) error {
	steps := map[ref.Val]ref.Val{}
	r.variables = map[string]any{tree.VarInput: types.NullValue, tree.VarPrev: types.NullValue, tree.VarItem: types.NullValue,
		varRun: types.NewStringStringMap(types.DefaultTypeAdapter, map[string]string{"id": run})}
	for name, text := range variables {
		value, err := decode(text)
		if err != nil {
			return fmt.Errorf("cannot read %s: %w", name, err)
		}
		r.decimals = r.decimals || containsDecimal(value)
		if micros, ok := value.(types.Int); ok && name == tree.VarStarted {
			r.variables[varRun] = types.NewStringInterfaceMap(types.DefaultTypeAdapter, map[string]any{"id": run, "started": time.UnixMicro(int64(micros)).UTC()})
		} else if step, ok := strings.CutPrefix(name, tree.VarSteps); ok {
			steps[types.String(step)] = value
		} else {
			r.variables[name] = value
		}
	}
	r.variables[varSteps] = types.NewRefValMap(types.DefaultTypeAdapter, steps)
	return nil
}

// field evaluates the i-th expression of a program, and writes its share of the result.
func (r *evaluation) field(key string, i int, x tree.Expression) *tree.ExpressionError {
	switch tree.Kind(key) {
	case tree.KindTemplate:
		return r.template(x.Text)
	case tree.KindFilter:
		return r.filter(x.Text)
	case tree.KindSwitch:
		holds, failed := r.condition(x.Text)
		if holds {
			r.out.WriteString(strconv.Itoa(i))
		}
		return failed
	}
	value, failed := r.eval(x.Text)
	switch _, isList := value.(traits.Lister); {
	case failed != nil:
		return failed
	case key == tree.KeyWith:
		return unplaced(r.out.member(i, strings.TrimPrefix(x.Field, tree.KeyWith+"."), value))
	case key == tree.KeyOver && !isList:
		return position{}.errorf(notList, typeName(value))
	}
	return unplaced(r.out.value(value))
}

func (r *evaluation) condition(text string) (bool, *tree.ExpressionError) {
	value, failed := r.eval(text)
	if _, ok := value.(types.Bool); failed == nil && !ok {
		failed = position{}.errorf(notBoolean, typeName(value))
	}
	return value == types.True, failed
}

func (r *evaluation) filter(text string) *tree.ExpressionError {
	incoming := r.variables[tree.VarPrev].(ref.Val)
	list, ok := incoming.(traits.Lister)
	if !ok {
		return position{}.errorf("the input of a filter must be a list, but has the type %s", typeName(incoming))
	}
	var kept []ref.Val
	for i, it := 0, list.Iterator(); it.HasNext() == types.True; i++ {
		item := it.Next()
		r.variables[tree.VarItem] = item
		holds, failed := r.condition(text)
		if failed != nil {
			failed.Reason = fmt.Sprintf("%s (at item %d)", failed.Reason, i)
			return failed
		}
		if holds {
			kept = append(kept, item)
		}
	}
	return unplaced(r.out.value(types.NewRefValList(types.DefaultTypeAdapter, kept)))
}

// eval evaluates one expression. All expressions of a program share the cost limit.
func (r *evaluation) eval(text string) (ref.Val, *tree.ExpressionError) {
	c, invalid := r.compile(text)
	if invalid != nil {
		return nil, invalid
	}
	plan := c.program
	if r.decimals {
		plan = c.withDecimals
	}
	program, err := plan()
	if err != nil {
		return nil, unplaced(err)
	}
	value, details, err := program.ContextEval(r.ctx, r.variables)
	if cost := details.ActualCost(); cost != nil {
		r.cost += min(*cost, MaxCost+1)
	}
	switch {
	case r.cost > MaxCost:
		return nil, position{}.errorf("%s", tooCostly)
	case r.ctx.Err() != nil:
		return nil, position{}.errorf("the expression takes too long; move the work into a function")
	case err != nil:
		return nil, c.failure(err)
	}
	return value, nil
}

// failure describes an error of the expression's evaluation.
func (c *compiled) failure(err error) *tree.ExpressionError {
	if cancelled, ok := errors.AsType[interpreter.EvalCancelledError](err); ok {
		if cancelled.Cause == interpreter.CostLimitExceeded {
			return position{}.errorf("%s", tooCostly)
		}
		return position{}.errorf("the expression builds a value that is too large; move the work into a function")
	}
	failed, ok := errors.AsType[*types.Err](err)
	if !ok {
		return unplaced(err)
	}
	at := positionOf(c.ast.NativeRep().SourceInfo().GetStartLocation(failed.NodeID()))
	if !strings.HasPrefix(err.Error(), "no such overload") {
		return at.errorf("%.500s", err)
	}
	return at.errorf("the operation does not apply to values of these types%s", strings.TrimPrefix(err.Error(), "no such overload"))
}

// unplaced converts an error that belongs to a whole expression. It returns nil for nil.
func unplaced(err error) *tree.ExpressionError {
	if err == nil {
		return nil
	}
	return position{}.errorf("%v", err)
}

func typeName(value ref.Val) string { return strings.TrimSuffix(value.Type().TypeName(), "_type") }
