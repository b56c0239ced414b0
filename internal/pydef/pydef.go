// Package pydef reads the annotations in the source code of a Python function.
package pydef

import (
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

var (
	pythonDef    = regexp.MustCompile(`(?m)^\s*(?:async\s+)?def\s+[^(\s]+\s*\(`)
	pythonReturn = regexp.MustCompile(`^\s*->([^:]+):`)
	typeName     = regexp.MustCompile(`(?:\w+\.)*([A-Za-z_]\w*)`)
	converts     = regexp.MustCompile(`\bconvert\s*=\s*True\b`)
	dataFrame    = regexp.MustCompile(`(?:^|[^\w.])(?:pd\.|pandas\.)?DataFrame\b`)
	// basicTypes are the names in Python annotations whose values need no conversion.
	basicTypes = strings.Fields("None Any object bool int float str list List Sequence Iterable Iterator AsyncIterator dict Dict Mapping Optional Union bytes Blob File Directory")
)

// Converted returns the parameters of a Python function whose annotations name more than JSON and
// blobs, and reports whether its return annotation does. It reads only the function's source code.
func Converted(f *messages.Function) (parameters []string, result bool) {
	at := pythonDef.FindStringIndex(f.Source)
	if at == nil || f.Webhook != nil { // a webhook converts its request itself
		return nil, false
	}
	declarations, rest := splitParameters(f.Source[at[1]:])
	for _, declaration := range declarations {
		name, annotation := parameter(declaration)
		if !isBasic(annotation) && slices.ContainsFunc(f.Parameters, func(p *messages.Parameter) bool { return p.Name == name }) {
			parameters = append(parameters, name)
		}
	}
	returns := pythonReturn.FindStringSubmatch(rest)
	return parameters, returns != nil && !isBasic(returns[1])
}

// Tables returns the parameters that a function with convert=True converts to pandas DataFrames.
func Tables(source string) (parameters []string) {
	at := pythonDef.FindStringIndex(source)
	if at == nil || !converts.MatchString(source[:at[0]]) {
		return nil
	}
	declarations, _ := splitParameters(source[at[1]:])
	for _, declaration := range declarations {
		if name, annotation := parameter(declaration); dataFrame.MatchString(annotation) {
			parameters = append(parameters, name)
		}
	}
	return parameters
}

// parameter returns the name and the annotation in a parameter's declaration.
func parameter(declaration string) (name, annotation string) {
	declaration, _, _ = strings.Cut(declaration, "=")
	name, annotation, _ = strings.Cut(declaration, ":")
	return strings.Trim(name, "* \t\r\n"), annotation
}

// splitParameters splits the text after a parameter list's opening parenthesis. It also returns what follows the list.
func splitParameters(text string) (declarations []string, rest string) {
	depth, begin := 0, 0
	for at, c := range text {
		switch {
		case depth == 0 && c == ')':
			return append(declarations, text[begin:at]), text[at+1:]
		case depth == 0 && c == ',':
			declarations, begin = append(declarations, text[begin:at]), at+1
		case strings.ContainsRune("([{", c):
			depth++
		case strings.ContainsRune(")]}", c):
			depth--
		}
	}
	return nil, ""
}

func isBasic(annotation string) bool {
	return strings.Contains(annotation, "Literal[") ||
		!slices.ContainsFunc(typeName.FindAllStringSubmatch(annotation, -1), func(m []string) bool { return !slices.Contains(basicTypes, m[1]) })
}
