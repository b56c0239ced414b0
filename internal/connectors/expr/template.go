package expr

import (
	"encoding/json"
	"strings"
	"unicode/utf8"

	"github.com/elasticcode/flow/messages/tree"
)

// hole is an expression in a template, with the literal text before it.
type hole struct {
	before, expr string
	at           position // of the expression in the template
}

// splitTemplate returns the holes of a template, and the text after the last one.
func splitTemplate(text string) (holes []hole, after string, invalid *tree.ExpressionError) {
	at := position{1, 1}
	for {
		before, rest, found := strings.Cut(text, "{{")
		if !found {
			return holes, text, nil
		}
		at = at.after(before)
		end := endOfHole(rest)
		if end < 0 {
			return nil, "", at.errorf(`{{ has no matching }}; to write the braces themselves, use {{ "{{" }}`)
		}
		holes = append(holes, hole{before, rest[:end], at.after("{{")})
		at, text = at.after("{{"+rest[:end+2]), rest[end+2:]
	}
}

// endOfHole returns the index of the }} that ends an expression, or -1. It skips the braces in the
// expression's strings and objects.
func endOfHole(text string) int {
	depth, quote := 0, byte(0)
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case quote != 0 && c == '\\':
			i++
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		case c == '{':
			depth++
		case c == '}' && depth > 0:
			depth--
		case strings.HasPrefix(text[i:], "}}"):
			return i
		}
	}
	return -1
}

// after returns the position that follows a text which starts at p.
func (p position) after(text string) position {
	if last := strings.LastIndexByte(text, '\n'); last >= 0 {
		p, text = position{p.line + strings.Count(text, "\n"), 1}, text[last+1:]
	}
	return position{p.line, p.column + utf8.RuneCountInString(text)}
}

// inTemplate converts a position in the hole's expression to one in the template.
func (h hole) inTemplate(line, column int) position {
	if line > 1 {
		return position{h.at.line + line - 1, column}
	}
	return position{h.at.line, h.at.column + max(column-1, 0)}
}

func (h hole) locate(e *tree.ExpressionError) *tree.ExpressionError {
	return h.inTemplate(e.Line, e.Column).errorf("%s", e.Reason)
}

func (e *Engine) templateUses(text string) (uses []tree.Use, err error) {
	holes, _, invalid := splitTemplate(text)
	if invalid != nil {
		return nil, invalid
	}
	for _, h := range holes {
		c, invalid := e.compile(h.expr)
		if invalid != nil {
			return nil, h.locate(invalid)
		}
		for _, use := range c.uses {
			at := h.inTemplate(use.Line, use.Column)
			uses = append(uses, tree.Use{Name: use.Name, Line: at.line, Column: at.column})
		}
	}
	return uses, nil
}

// template writes a template's text as a JSON string. A hole that is a string is inserted as it is,
// and any other value as JSON.
func (r *evaluation) template(text string) *tree.ExpressionError {
	holes, after, invalid := splitTemplate(text)
	if invalid != nil {
		return invalid
	}
	var filled strings.Builder
	for _, h := range holes {
		value, failed := r.eval(h.expr)
		if failed != nil {
			return h.locate(failed)
		}
		var w encoder
		if err := w.value(value); err != nil {
			return h.at.errorf("%v", err)
		}
		inserted := w.String()
		if inserted[0] == '"' {
			_ = json.Unmarshal(w.Bytes(), &inserted) // the encoder wrote a valid string
		}
		if filled.WriteString(h.before + inserted); filled.Len() > MaxResult {
			return h.at.errorf("%v", errTooLarge)
		}
	}
	r.out.string(filled.String() + after)
	return unplaced(r.out.checkSize())
}
