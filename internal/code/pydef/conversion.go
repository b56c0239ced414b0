package pydef

import (
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

var (
	typeName  = regexp.MustCompile(`(?:\w+\.)*([A-Za-z_]\w*)`)
	converts  = regexp.MustCompile(`\bconvert\s*=\s*True\b`)
	dataFrame = regexp.MustCompile(`(?:^|[^\w.])(?:pd\.|pandas\.)?DataFrame\b`)
	// basicTypes are the names in Python annotations whose values need no conversion.
	basicTypes = strings.Fields("None Any object bool int float str list List Sequence Iterable Iterator AsyncIterator dict Dict Mapping Optional Union bytes Blob File Directory")
)

// Converted returns the parameters of a Python function whose annotations name more than JSON and
// blobs, and reports whether its return annotation does. It reads only the function's source code.
func Converted(f *messages.Function) (parameters []string, result bool) {
	if f.Webhook != nil { // a webhook converts its request itself
		return nil, false
	}
	s := Parse(f.Source)
	for _, p := range s.Parameters {
		if !isBasic(p.Annotation) && slices.ContainsFunc(f.Parameters, func(known *messages.Parameter) bool { return known.Name == p.Name }) {
			parameters = append(parameters, p.Name)
		}
	}
	return parameters, !isBasic(s.Returns)
}

// Tables returns the parameters that a function with convert=True converts to pandas DataFrames.
func Tables(source string) (parameters []string) {
	s := Parse(source)
	if !converts.MatchString(s.Decorators) {
		return nil
	}
	for _, p := range s.Parameters {
		if dataFrame.MatchString(p.Annotation) {
			parameters = append(parameters, p.Name)
		}
	}
	return parameters
}

func isBasic(annotation string) bool {
	return strings.Contains(annotation, "Literal[") ||
		!slices.ContainsFunc(typeName.FindAllStringSubmatch(annotation, -1), func(m []string) bool { return !slices.Contains(basicTypes, m[1]) })
}
