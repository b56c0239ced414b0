// Package annotation converts the type annotations of parameters to JSON types.
package annotation

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/pydef"
)

// jsonTypes are JSON Schema's names for the types of Python, TypeScript and JSDoc.
var jsonTypes = map[string]string{
	"str": "string", "string": "string", "int": "integer", "bigint": "integer", "float": "number", "number": "number",
	"bool": "boolean", "boolean": "boolean", "None": "null", "null": "null", "undefined": "null",
	"list": "array", "List": "array", "Array": "array", "ReadonlyArray": "array",
	"dict": "object", "Dict": "object", "Mapping": "object", "Record": "object",
	// These are not JSON types. The Python reader qualifies the names that a module imports from elasticcode.
	"bytes": "bytes", "elasticcode.Blob": "blob", "elasticcode.File": "file", "elasticcode.Directory": "directory",
}

// maxAnnotation limits the size of a parsed annotation in bytes, and therefore its depth.
const maxAnnotation = 500

// Type converts an annotation to the form of Argument.type. An annotation that is not fully
// understood allows any value.
func Type(annotation, preset string) string {
	if len(annotation) > maxAnnotation {
		return ""
	}
	types := typesOf(annotation)
	if types != nil && jsonTypes[preset] == "null" && !slices.Contains(types, "null") {
		types = append(types, "null")
	}
	return strings.Join(types, " ")
}

// typesOf returns the JSON types of an annotation's alternatives, or nil if any is unknown.
func typesOf(annotation string) (types []string) {
	for _, t := range pydef.AnyLanguage.Operands(annotation) {
		if members := t.Members(); members != nil {
			some := typesOf(strings.Join(members, "|"))
			// Union[A, B | C] has no type, so endpoints accept any value for it. A type would break their callers.
			if some == nil || t.Name == "Union" && slices.ContainsFunc(members, hasOperator) {
				return nil
			}
			types = append(types, some...)
			continue
		}
		name := jsonTypes[t.Name]
		if name == "" {
			return nil
		}
		if name == "array" && len(t.Arguments) == 1 {
			if elements := typesOf(t.Arguments[0]); len(elements) == 1 {
				name = elements[0] + "[]"
			}
		}
		types = append(types, name)
	}
	return types
}

func hasOperator(annotation string) bool { return len(pydef.AnyLanguage.Operands(annotation)) > 1 }

// elementOf returns the annotation of one element of a batch, or "" if it is unknown. Each caller passes one.
func elementOf(annotation string) string {
	if len(annotation) > maxAnnotation {
		return ""
	}
	if all := pydef.AnyLanguage.Operands(annotation); len(all) == 1 && len(all[0].Arguments) == 1 && all[0].Members() == nil {
		return all[0].Arguments[0]
	}
	return ""
}
