package pydef

import "strings"

// Type is one alternative of an annotation. Text that is not a name, such as a quoted string, is
// returned unchanged as its Name.
type Type struct {
	Name      string   // with its module, unless that is typing
	Arguments []string // the annotations or values in its brackets
}

// Operands splits an annotation at the operator |, and reads T[] as Array[T]. If the brackets do not
// match, it returns one Type without a name.
func (s Syntax) Operands(annotation string) (types []Type) {
	parts, balanced := s.split(annotation, '|')
	if !balanced {
		return []Type{{}}
	}
	for _, part := range parts {
		types = append(types, s.parseType(strings.TrimSpace(part)))
	}
	return types
}

// Union is like Operands, but also expands Optional and Union.
func (s Syntax) Union(annotation string) (types []Type) {
	for _, t := range s.Operands(annotation) {
		members := t.Members()
		if members == nil {
			types = append(types, t)
		}
		for _, member := range members {
			types = append(types, s.Union(member)...)
		}
	}
	return types
}

func (s Syntax) parseType(text string) Type {
	if element, ok := strings.CutSuffix(text, "[]"); ok {
		return Type{"Array", []string{element}}
	}
	text = strings.TrimPrefix(text, "typing.")
	at := strings.IndexAny(text, "[<")
	if at < 1 || at == len(text)-1 || strings.ContainsAny(text[:at], `'"`) {
		return Type{Name: text}
	}
	return Type{text[:at], s.Split(text[at+1:len(text)-1], ',')}
}

// Members returns the annotations that an Optional or a Union allows, or nil for another type.
func (t Type) Members() []string {
	switch {
	case t.Name == "Optional" && len(t.Arguments) == 1:
		return []string{t.Arguments[0], "None"}
	case t.Name == "Union":
		return t.Arguments
	}
	return nil
}

// Argument returns the argument at an index, or "" if there is none.
func (t Type) Argument(index int) string {
	if index < 0 || index >= len(t.Arguments) {
		return ""
	}
	return t.Arguments[index]
}

// Forward returns the annotation inside a forward reference such as "list[Order]".
func (t Type) Forward() (annotation string, ok bool) {
	annotation = strings.Trim(t.Name, `'"`)
	return annotation, len(annotation) <= len(t.Name)-2
}
