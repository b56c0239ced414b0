package workflow

import (
	"bytes"
	"fmt"
	"strconv"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/messages"
)

// The engine never evaluates an expression. It keeps the values that expressions read, and passes
// them to the evaluator's calls. A kept value is stored until its workflow is dropped, because a
// rerun that skips parts needs their results.

func keptKey(place uint64, n uint32, source messages.VariableSource) []byte {
	return key(kept, place, n, uint32(source))
}

// hidden reports whether a part only evaluates expressions for another part.
func (e *Engine) hidden(n uint32) bool { return e.part(n).Evaluation.GetHidden() }

// keepVariable stores the input or result of a part. A part runs once, so nothing is overwritten.
func (e *Engine) keepVariable(n uint32, source messages.VariableSource, value []byte) {
	value = e.values.Keep(orNull(value), shared)
	e.values.Name(messages.References(value))
	e.tx.Set(keptKey(e.place, n, source), value)
}

// keepSkipped keeps the results of the members of a pipeline that a rerun skips to reach a later
// member. The value that was given for the rerun counts as the result of the part just before it.
func (e *Engine) keepSkipped(pipeline, until uint32) {
	const result = messages.VariableSource_VARIABLE_RESULT
	for n := pipeline + 1; n < until && e.state.Variables; n = e.part(n).End {
		switch p := e.part(n); {
		case !p.Keep:
		case p.End == e.from().Part:
			e.keepVariable(n, result, e.state.Rerun.Input)
		default:
			for rerun := range Past(e.tx, e.state, e.Level) {
				if value, ok := e.tx.Get(keptKey(rerun.Old, n, result)); ok {
					e.keepVariable(n, result, bytes.Clone(value))
					break
				}
			}
		}
	}
}

// variables returns the values that an evaluation reads. It omits those that do not exist.
func (e *Engine) variables(n uint32, input []byte) (values []*messages.NamedValue) {
	for _, v := range e.part(n).Evaluation.GetVariables() {
		value := input
		if v.Source == messages.VariableSource_VARIABLE_STARTED {
			value = strconv.AppendInt(nil, e.started(), 10)
		} else if v.Source != messages.VariableSource_VARIABLE_INCOMING {
			value = e.variable(v)
		}
		if len(value) > 0 {
			values = append(values, &messages.NamedValue{Name: v.Name, Value: value})
		}
	}
	return values
}

// variable returns a kept value, or nil. The member of a map can be a workflow of its own, so the
// value may belong to a workflow around this one.
func (e *Engine) variable(v *messages.Variable) []byte {
	place, state := e.place, e.state
	for v.Part < state.Root {
		if place = state.Around; !Known(e.tx, place) {
			return nil // that workflow has ended and was dropped, and this one is about to be stopped
		}
		state = Load(e.tx, place)
	}
	value, _ := e.tx.Get(keptKey(place, v.Part, v.Source))
	return bytes.Clone(value)
}

// VariablesSize returns the total size of an evaluation's variables in bytes.
func (b Begin) VariablesSize() (size uint64) {
	for _, v := range b.Variables {
		size += messages.ValueSize(v.Value)
	}
	return size
}

// CheckVariables returns an error for each kept value whose workflow does not exist. It is for tests
// and simulation.
func CheckVariables(view kv.View) (errs []error) {
	for k := range view.Scan([]byte(kept), kv.PrefixEnd([]byte(kept))) {
		if place := placeIn(k[len(kept):]); !Known(view, place) {
			errs = append(errs, fmt.Errorf("internal error: workflow %d was deleted, but a value of its part %d is still stored", place, numberIn(k, kept)))
		}
	}
	return errs
}

// started returns when the top-level workflow started. Its record may not be stored yet in that command.
func (e *Engine) started() int64 {
	if rec, ok := call.Get(e.tx, e.state.Tree); ok {
		return rec.Received
	}
	return e.now
}
