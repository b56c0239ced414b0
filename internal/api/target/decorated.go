package target

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

// sameArguments are decorators that leave a function's arguments as they are.
var sameArguments = []string{"cache", "lru_cache", "override", "deprecated", "no_type_check", "durable", "readonly"}

// decorated reports whether a function has a decorator that can add or remove arguments. If so, only
// Python can check a call against it.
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
			name = name[strings.LastIndex(name, ".")+1:]
			isOurs := name == "subscribe" && setting.HasSubscriptions(t.GetSettings()) // other libraries use that name too
			if !isOurs && !slices.Contains(sameArguments, name) {
				return true
			}
		}
	}
	return false
}
