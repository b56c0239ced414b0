package declarations

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// schema is the part of JSON Schema that Python workers write.
type schema struct {
	Ref                  string `json:"$ref"`
	Type                 string
	Enum                 []json.RawMessage
	AnyOf, PrefixItems   []*schema
	Items                *schema
	MinItems, MaxItems   *int
	Properties           map[string]*schema
	Required             []string
	AdditionalProperties *schema
}

// compiled is an input schema with the types that a worker has compiled. It is empty for other tasks.
type compiled struct {
	Properties  map[string]*schema
	Returns     *schema            `json:"x-returns"`
	Yields      *schema            `json:"x-yields"`
	Definitions map[string]*schema `json:"$defs"`
	suffix      string             // of the definitions' names
}

// definitions are the named types of a file, with their TypeScript.
type definitions map[string]string

// add reads a task's input schema, and adds the types that it defines. If another task has defined one
// of the names differently, this task's names get a suffix.
func (d definitions) add(inputSchema string) compiled {
	var c compiled
	if err := json.Unmarshal([]byte(inputSchema), &c); err != nil || c.Returns == nil {
		return compiled{}
	}
	for n := 2; ; n++ {
		own, conflicts := definitions{}, false
		for name, s := range c.Definitions {
			name, text := c.name(name), c.typeOf(s)
			own[name], conflicts = text, conflicts || cmp.Or(d[name], text) != text
		}
		if !conflicts {
			maps.Copy(d, own)
			return c
		}
		c.suffix = fmt.Sprintf("$%d", n)
	}
}

// String returns the declarations of the types.
func (d definitions) String() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(d)) {
		fmt.Fprintf(&text, "\nexport type %s = %s;\n", name, d[name])
	}
	return text.String()
}

// name returns the name of a definition. It avoids the names that the file needs, and all keywords.
func (c compiled) name(defined string) string {
	defined = strings.Map(func(r rune) rune {
		if key("a"+string(r)) != "a"+string(r) {
			return '_'
		}
		return r
	}, defined)
	if defined == "" || defined[0] < 'A' || defined[0] > 'Z' || slices.Contains([]string{"Array", "Functions", "Generator", "Named", "Record"}, defined) {
		defined = "$" + defined
	}
	return defined + c.suffix
}

func (c compiled) argument(o *messages.Object) string {
	if s := c.Properties[o.Name]; s != nil {
		return c.typeOf(s)
	}
	return argumentType(o.GetArgument().GetType())
}

func (c compiled) result(task *messages.Task) string {
	switch {
	case c.Returns == nil:
		return result(task)
	case task.GetKind() == messages.FunctionKind_FUNCTION_GENERATOR:
		return "Generator<" + c.typeOf(c.Yields) + ", " + c.typeOf(c.Returns) + ">"
	}
	return c.typeOf(c.Returns)
}

func (c compiled) typeOf(s *schema) string {
	if s == nil {
		return "unknown"
	}
	var union []string
	for _, value := range s.Enum {
		union = append(union, string(value))
	}
	for _, member := range s.AnyOf {
		union = append(union, c.typeOf(member))
	}
	switch name := strings.TrimPrefix(s.Ref, "#/$defs/"); {
	case c.Definitions[name] != nil:
		return c.name(name)
	case union != nil:
		return unionOf(union)
	case s.Type == "array":
		return c.array(s)
	case s.Type == "object":
		return c.object(s)
	}
	return cmp.Or(jsonTypes[s.Type], "unknown")
}

func (c compiled) array(s *schema) string {
	if s.MaxItems == nil {
		return "Array<" + c.typeOf(s.Items) + ">"
	}
	var items []string
	for i, item := range s.PrefixItems {
		if text := c.typeOf(item); s.MinItems != nil && i >= *s.MinItems {
			items = append(items, "("+text+")?")
		} else {
			items = append(items, text)
		}
	}
	return "[" + strings.Join(items, ", ") + "]"
}

func (c compiled) object(s *schema) string {
	if s.AdditionalProperties != nil {
		return "{ [key: string]: " + c.typeOf(s.AdditionalProperties) + " }" // unlike Record, this can be recursive
	}
	if s.Properties == nil { // a blob
		return "unknown"
	}
	var fields []string
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		fields = append(fields, key(name)+mark(!slices.Contains(s.Required, name))+": "+c.typeOf(s.Properties[name]))
	}
	return "{ " + strings.Join(fields, "; ") + " }"
}
