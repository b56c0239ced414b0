// Package pydef parses the signature of a Python function and its type annotations. Its callers
// decide what each type means.
package pydef

import (
	"regexp"
	"strings"
)

// Parameter is a parameter in a function's source code.
type Parameter struct {
	Name       string
	Stars      int    // 1 for *args, 2 for **kwargs
	Named      bool   // keyword-only
	Annotation string // empty if there is none
}

var definition = regexp.MustCompile(`(?m)^[ \t]*(?:async[ \t]+)?def[ \t]+[^\s(\[]+\s*`)

// Signature is the part of a function's source code before its body.
type Signature struct {
	Decorators string // the text before def
	Parameters []Parameter
	Returns    string // the return annotation; empty if there is none
}

// Parse returns the signature of the first function in Python source code. The parts that it cannot
// parse are empty.
func Parse(source string) Signature {
	at := definition.FindStringIndex(source)
	if at == nil {
		return Signature{}
	}
	rest := source[at[1]:]
	if strings.HasPrefix(rest, "[") { // type parameters, since Python 3.12
		_, rest = CutBracket(rest)
	}
	if !strings.HasPrefix(rest, "(") {
		return Signature{}
	}
	inside, rest := CutBracket(rest)
	s := Signature{Decorators: source[:at[0]], Parameters: parseParameters(inside)}
	if returns, ok := strings.CutPrefix(strings.TrimSpace(rest), "->"); ok {
		s.Returns = strings.TrimSpace(Python.Split(returns, ':')[0])
	}
	return s
}

func parseParameters(inside string) (all []Parameter) {
	named := false
	for _, text := range Python.Split(inside, ',') {
		text = strings.TrimSpace(text)
		stars := len(text) - len(strings.TrimLeft(text, "*"))
		text = strings.TrimSpace(text[stars:])
		if text == "" || text == "/" {
			named = named || stars == 1
			continue
		}
		text = Python.Split(text, '=')[0]
		name, annotation, _ := strings.Cut(text, ":")
		all = append(all, Parameter{strings.TrimSpace(name), stars, named, strings.TrimSpace(annotation)})
		named = named || stars == 1
	}
	return all
}
