package annotation

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/pydef"
	"github.com/elasticcode/flow/messages"
)

// maxSchema limits a schema in bytes. A function with a larger one gets none.
const maxSchema = 16 << 10

// schema is the part of JSON Schema 2020-12 that a signature can express.
type schema struct {
	Type        string            `json:"type,omitempty"`
	Items       *schema           `json:"items,omitempty"`
	Required    []string          `json:"required,omitempty"`
	AnyOf       []*schema         `json:"anyOf,omitempty"`
	Enum        []json.RawMessage `json:"enum,omitempty"`
	Default     json.RawMessage   `json:"default,omitempty"`
	Description string            `json:"description,omitempty"`
}

// Describe completes a function whose parameters have their annotations in the Type field. It sets the
// function's input schema, and converts each annotation with Type. If a worker has set InputSchema to
// the types that it compiled, they replace those that the annotations' text shows.
func Describe(f *messages.Function) {
	input := struct {
		Type       string             `json:"type"`
		Properties map[string]*schema `json:"properties"`
		Required   []string           `json:"required,omitempty"`
		Additional bool               `json:"additionalProperties"`
	}{Type: "object", Properties: map[string]*schema{}}
	descriptions, isBatch := parameterDocs(f.Doc), slices.ContainsFunc(f.Settings, func(s *messages.Setting) bool { return s.Name == messages.BatchSetting })
	for _, p := range f.Parameters {
		if isBatch && p.Kind <= messages.ArgumentKind_POSITIONAL_OR_KEYWORD {
			p.Type = elementOf(p.Type)
		}
		choices := enumOf(p.Type)
		p.Type = Type(p.Type, p.DefaultText)
		if p.Kind == messages.ArgumentKind_VAR_KEYWORD || p.Kind == messages.ArgumentKind_VAR_POSITIONAL {
			input.Additional = input.Additional || p.Kind == messages.ArgumentKind_VAR_KEYWORD
			continue
		}
		s := schemaOf(strings.Fields(p.Type))
		s.Enum, s.Description = choices, descriptions[p.Name]
		if p.HasDefault && p.DefaultText != "undefined" {
			s.Default = literal(p.DefaultText)
		}
		if !p.HasDefault && p.DefaultText == "" {
			input.Required = append(input.Required, p.Name)
		}
		input.Properties[p.Name] = s
	}
	compiled := f.InputSchema
	f.InputSchema = ""
	if text, err := json.Marshal(input); err == nil && len(text) <= maxSchema {
		f.InputSchema = string(text)
	}
	AddCompiled(f, compiled)
}

// schemaOf converts the types of Argument.type.
func schemaOf(types []string) *schema {
	if len(types) != 1 {
		s := &schema{}
		for _, one := range types {
			s.AnyOf = append(s.AnyOf, schemaOf([]string{one}))
		}
		return s
	}
	if element, ok := strings.CutSuffix(types[0], "[]"); ok {
		return &schema{Type: "array", Items: schemaOf([]string{element})}
	}
	switch types[0] {
	case "blob", "file", "bytes":
		return &schema{Type: "object", Required: []string{"$flow.blob"}}
	case "directory":
		return &schema{Type: "object", Required: []string{"$flow.dir"}}
	}
	return &schema{Type: types[0]}
}

var (
	keywords = map[string]string{"True": "true", "False": "false", "None": "null", "undefined": "null"}
	// A string with an escape sequence is not read, because the languages differ in their meaning.
	plainString = regexp.MustCompile(`^(?:'[^'\\]*'|"[^"\\]*")$`)
)

// literal converts a simple value in Python or JavaScript to JSON. It returns nil for any other text.
func literal(text string) json.RawMessage {
	switch {
	case keywords[text] != "":
		return json.RawMessage(keywords[text])
	case plainString.MatchString(text):
		quoted, _ := json.Marshal(text[1 : len(text)-1]) // a string can always be encoded
		return quoted
	case !strings.Contains(text, `\`) && json.Valid([]byte(text)):
		return json.RawMessage(text)
	}
	return nil
}

// enumOf returns the values of an annotation that consists only of literals, such as
// Literal["a", "b"] | None in Python or 'a' | 'b' in TypeScript. Otherwise it returns nil.
func enumOf(annotation string) (values []json.RawMessage) {
	if len(annotation) > maxAnnotation || strings.Contains(annotation, "[]") {
		return nil
	}
	tokens, hasLiteral := choicesOf(annotation)
	// Outside Literal, a string in Python's brackets is the name of a type.
	if !hasLiteral && strings.ContainsAny(annotation, "[,") {
		return nil
	}
	null := false
	for _, token := range tokens {
		switch value := literal(token); {
		case value == nil || value[0] == '{':
			return nil
		case string(value) == "null":
			null = true
		default:
			values = append(values, value)
		}
	}
	if !hasLiteral && len(values) < 2 { // one string can be a forward reference
		return nil
	}
	if null {
		values = append(values, json.RawMessage("null"))
	}
	return values
}

// choicesOf returns the text of an annotation's alternatives, with each Literal replaced by its values.
func choicesOf(annotation string) (choices []string, hasLiteral bool) {
	for _, t := range pydef.AnyLanguage.Union(annotation) {
		if t.Name == "Literal" {
			values, _ := choicesOf(strings.Join(t.Arguments, "|"))
			choices, hasLiteral = append(choices, values...), true
		} else if t.Name != "" { // a list can end with a comma, and a union in TypeScript can start with |
			choices = append(choices, t.Name)
		}
	}
	return choices, hasLiteral
}

// The first line of a parameter's description, in the styles of Sphinx, JSDoc and Google.
var (
	taggedParameter = regexp.MustCompile(`^\s*(?::param\s+(?:[^:]*\s)?(\w+):|@param\s+(?:\{.*?\}\s+)?\[?(?:[\w$]+\.)?([\w$]+)\S*(?:\s+-)?)\s+(.+)`)
	listedParameter = regexp.MustCompile(`^\s+(\w+)(?:\s*\([^)]*\))?:\s+(.+)`)
	sectionHeading  = regexp.MustCompile(`^\s*([A-Z][\w ]*):\s*$`)
)

// parameterDocs returns the descriptions of parameters in a docstring, by name.
func parameterDocs(doc string) map[string]string {
	found, inArguments := map[string]string{}, false
	last, depth := "", 0 // the parameter that a more deeply indented line continues
	for line := range strings.SplitSeq(doc, "\n") {
		text := strings.TrimSpace(line)
		indent := len(line) - len(strings.TrimLeft(line, " \t"))
		if last != "" && text != "" && indent > depth && text[0] != ':' && text[0] != '@' {
			found[last] += " " + text
			continue
		}
		last, depth = "", indent
		if m := sectionHeading.FindStringSubmatch(line); m != nil {
			inArguments = m[1] == "Args" || m[1] == "Arguments" || m[1] == "Parameters"
		} else if m := taggedParameter.FindStringSubmatch(line); m != nil {
			last = m[1] + m[2]
			found[last] = strings.TrimSpace(m[3])
		} else if m := listedParameter.FindStringSubmatch(line); m != nil && inArguments {
			last = m[1]
			found[last] = strings.TrimSpace(m[2])
		}
	}
	return found
}
