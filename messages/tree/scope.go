package tree

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/nearest"
)

// Use is a place where an expression reads a variable.
type Use struct {
	Name         string // input, prev, item or steps.NAME
	Line, Column int
}

// Parser returns the variables that an expression reads. key is that of its Program. The error for
// an invalid expression is an *ExpressionError, whose Path and Field the caller fills in.
type Parser func(key, text string) ([]Use, error)

// scope holds the variables that are visible while a part is numbered.
type scope struct {
	tree   *Part
	root   uint32              // the part whose input is the variable input
	bodies []uint32            // the bodies of the enclosing maps
	names  map[string][]uint32 // earlier members of the enclosing pipelines, by name
}

// bind resolves the variables of the evaluation that is part n, and marks the parts they come from.
func (b *numbering) bind(n uint32, program *Program) error {
	evaluation := b.parts[n].Evaluation
	for _, e := range program.Expressions {
		uses, err := b.parse(program.Key, e.Text)
		if invalid, ok := errors.AsType[*ExpressionError](err); ok {
			return &ExpressionError{PathOf(b.parts, n), e.Field, invalid.Line, invalid.Column, invalid.Reason}
		} else if err != nil {
			return err
		}
		for _, use := range uses {
			if slices.ContainsFunc(evaluation.Variables, func(v *messages.Variable) bool { return v.Name == use.Name }) {
				continue
			}
			v, reason := b.variable(n, use.Name)
			if v == nil {
				return &ExpressionError{PathOf(b.parts, n), e.Field, use.Line, use.Column, reason}
			}
			evaluation.Variables = append(evaluation.Variables, v)
		}
	}
	return nil
}

// variable returns where part n finds a variable, or the reason why the variable is not available.
func (b *numbering) variable(n uint32, name string) (v *messages.Variable, reason string) {
	from := b.root
	switch name {
	case VarPrev:
		from = n
	case VarStarted:
		return &messages.Variable{Name: name, Source: messages.VariableSource_VARIABLE_STARTED}, ""
	case VarInput:
	case VarItem:
		if len(b.bodies) == 0 {
			return nil, "the variable \"item\" is available only inside a map or a filter"
		}
		from = b.bodies[len(b.bodies)-1]
	default:
		return b.result(name)
	}
	if from == n {
		return &messages.Variable{Name: name}, ""
	}
	b.parts[from].KeepInput = true
	return &messages.Variable{Name: name, Source: messages.VariableSource_VARIABLE_INPUT, Part: from}, ""
}

// result is variable for steps.NAME.
func (b *numbering) result(variable string) (v *messages.Variable, reason string) {
	name := strings.TrimPrefix(variable, VarSteps)
	switch found := b.names[name]; {
	case len(found) == 1:
		b.parts[found[0]].Keep = true
		return &messages.Variable{Name: variable, Source: messages.VariableSource_VARIABLE_RESULT, Part: found[0]}, ""
	case len(found) > 1:
		return nil, fmt.Sprintf("the name %q is ambiguous: parts %s and %s both have it", name, PathOf(b.parts, found[0]), PathOf(b.parts, found[1]))
	}
	if path, ok := b.tree.pathOfName(name, ""); ok {
		return nil, fmt.Sprintf("the result of %q (%s) is not available here; a name is visible only to the later steps of its own pipeline, and to the parts inside those steps", name, Place(path))
	}
	if other := nearest.Name(name, slices.Sorted(maps.Keys(b.names))); other != "" {
		return nil, fmt.Sprintf("unknown step %q; did you mean %s?", name, other)
	}
	return nil, fmt.Sprintf("unknown step %q; no part has that name", name)
}

// pathOfName returns the path of the first part with a name, at or below the part at a path.
func (p *Part) pathOfName(name, path string) (found string, ok bool) {
	if p == nil || p.Name == name {
		return path, p != nil
	}
	for _, member := range p.Parts {
		if found, ok = member.pathOfName(name, Path(path, member.Label)); ok {
			return found, true
		}
	}
	if found, ok = p.OrElse.pathOfName(name, Path(path, "or_else")); ok {
		return found, true
	}
	return p.OnError.pathOfName(name, "on_error")
}

// show makes the result of part n visible under a name, until hide is called.
func (s *scope) show(name string, n uint32) {
	if name != "" {
		s.names[name] = append(s.names[name], n)
	}
}

func (s *scope) hide(name string) {
	if parts := s.names[name]; len(parts) > 1 {
		s.names[name] = parts[:len(parts)-1]
	} else {
		delete(s.names, name)
	}
}
