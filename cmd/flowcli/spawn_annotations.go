package main

import (
	"regexp"
	"slices"

	"github.com/elasticcode/flow/messages"
)

var (
	// pythonSignature matches the parameter list of a Python function.
	pythonSignature = regexp.MustCompile(`(?ms)^\s*(?:async\s+)?def\s+\w+\((.*?)\)\s*(?:->[^:]*)?:`)
	// annotatedName matches a parameter, and the first name in its annotation that is not a wrapper.
	annotatedName = regexp.MustCompile(`(\w+)\s*:\s*["']?(?:(?:typing\.)?(?:Optional|Sequence|Iterable|[Ll]ist)\[)*(?:\w+\.)*([A-Za-z_]\w*)`)
	// unconverted are the annotations whose values arrive as declared in edition 1 too.
	unconverted = []string{"Any", "object", "Literal", "Union", "Sequence", "Iterable", "list", "List", "dict", "Dict", "Mapping",
		"None", "bool", "int", "float", "str", "bytes", "Blob", "File", "Directory"}
)

// hintAtEdition prints one hint if a module without a table has annotations that edition 1 ignores.
// A worker reports that of an app.
func (s *spawning) hintAtEdition(found *messages.InspectResponse) {
	if function, parameter := ignoredAnnotation(found.Functions); function != "" && found.Project == nil {
		s.c.notef("hint: argument %s of %s arrives as plain JSON, because edition 1 ignores its annotation; to use edition 2, add the table [tool.elasticcode] to pyproject.toml", parameter, function)
	}
}

// ignoredAnnotation returns the first parameter of a Python function that needs edition 2 to get its type.
func ignoredAnnotation(functions []*messages.Function) (function, parameter string) {
	for _, f := range functions {
		signature := pythonSignature.FindStringSubmatch(f.Source)
		if signature == nil || f.Webhook != nil || slices.ContainsFunc(f.Settings, func(s *messages.Setting) bool { return s.Name == "convert" && s.Value != "false" }) {
			continue
		}
		for _, m := range annotatedName.FindAllStringSubmatch(signature[1], -1) {
			if !slices.Contains(unconverted, m[2]) && slices.ContainsFunc(f.Parameters, func(p *messages.Parameter) bool { return p.Name == m[1] }) {
				return f.Name, m[1]
			}
		}
	}
	return "", ""
}
