package target

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// sameArguments are decorators that leave a function's arguments as they are.
var sameArguments = []string{"cache", "lru_cache", "override", "deprecated", "no_type_check"}

// decorated says whether a function has a decorator that may give or take
// arguments: then only Python can tell which call fits it.
func decorated(t *messages.Task) bool {
	text := t.GetCode()
	if text == "" {
		text = t.GetSource()
	}
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "def ") || strings.HasPrefix(line, "async def ") {
			return false
		}
		if name, ok := strings.CutPrefix(line, "@"); ok {
			name, _, _ = strings.Cut(strings.TrimSpace(name), "(")
			if !slices.Contains(sameArguments, name[strings.LastIndex(name, ".")+1:]) {
				return true
			}
		}
	}
	return false
}
