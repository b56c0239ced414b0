package target

import (
	"bytes"
	"encoding/json"
	"regexp"

	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/messages"
)

var pythonDef = regexp.MustCompile(`(?m)^\s*(async\s+)?def\s`)

// optionsPosition returns the position, from 1, of a JavaScript function's destructured last
// parameter, as in f(a, {b, c}), or of a Go function's struct input. It returns 0 for any other function.
func optionsPosition(app string, task *messages.Task, parameters []*messages.Object) int {
	for i, p := range parameters {
		switch p.GetArgument().GetKind() {
		case messages.ArgumentKind_VAR_POSITIONAL, messages.ArgumentKind_VAR_KEYWORD:
			return 0
		case messages.ArgumentKind_KEYWORD_ONLY:
			if source := task.GetSource() + "\n" + task.GetCode(); app != messages.AppNodeJS && app != messages.AppGo && (source == "\n" || pythonDef.MatchString(source)) {
				return 0
			}
			return i + 1
		}
	}
	return 0
}

// SpreadOptions converts an object that is passed for a destructured last parameter into named
// arguments. JavaScript callers write f(1, {b: 2}), and do not know the signature. For a function that takes
// batches, it does the reverse.
func (t *Socket) SpreadOptions(args *messages.Arguments) {
	if t.valueName != "" {
		gatherFields(args, t.valueName)
		return
	}
	n := t.options
	if n == 0 || len(args.GetPositional()) != n || len(args.Named) > 0 || !bytes.HasPrefix(bytes.TrimSpace(args.Positional[n-1]), []byte("{")) {
		return
	}
	if object, err := spread.Data(args.Positional[n-1]); err == nil && len(object.Positional) == 0 { // a tagged value is not spread
		args.Positional, args.Named = args.Positional[:n-1], object.GetNamed()
	}
}

// gatherFields converts named arguments into the one value of a call, unless they name its parameter.
func gatherFields(args *messages.Arguments, parameter string) {
	if len(args.GetPositional()) > 0 || len(args.GetNamed()) == 0 || len(args.Named) == 1 && args.Named[0].Name == parameter {
		return
	}
	object := []byte("{")
	for _, field := range args.Named {
		name, _ := json.Marshal(field.Name) // a string always has a JSON form
		object = append(append(append(append(object, name...), ':'), field.Value...), ',')
	}
	object[len(object)-1] = '}'
	args.Positional, args.Named = [][]byte{object}, nil
}
