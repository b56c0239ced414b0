package call

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/literal"
	"github.com/elasticcode/flow/internal/code/pydef"
	"github.com/elasticcode/flow/messages"
)

// function describes a socket's function well enough to convert command-line arguments.
type function struct {
	c          *cli.CLI
	parameters []pydef.Parameter
	program    bool // a shell function or a program, which receives words
}

// functionOf fetches the signature of a socket's function, with the same timeout as the call. It fails if
// the network is unavailable, because a slow response must not change how an argument is parsed. Other
// errors are left for the call to report.
func functionOf(ctx context.Context, c *cli.CLI, socket string, limit time.Duration) (function, error) {
	f := function{c: c}
	if limit > 0 && c.RetryTimeout == 0 {
		c.RetryTimeout = limit
	}
	net, err := c.Connect()
	if err != nil {
		return f, err
	}
	if limit > 0 { // with a deadline, the client also waits for a node that is still starting, as it does for the call
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit+client.DefaultPatience) // the client's own timeout expires first, and its error names the cause
		defer cancel()
	}
	found, err := net.Get(ctx, messages.Kind_KIND_SOCKET, socket)
	if task := found.GetObject().GetSocket().GetTask(); err == nil && task != "" {
		found, err = net.Get(ctx, messages.Kind_KIND_TASK, task)
		f.describe(found.GetObject().GetTask(), found.GetRelated())
	}
	if errors.Is(err, messages.Unavailable) || ctx.Err() != nil {
		return f, err
	}
	return f, nil
}

// describe reads the parameters from Python source code, or else from the task's arguments.
func (f *function) describe(task *messages.Task, arguments []*messages.Object) {
	f.parameters = pydef.Parse(cmp.Or(task.GetCode(), task.GetSource())).Parameters
	if len(f.parameters) > 0 {
		return
	}
	for _, o := range arguments {
		p := pydef.Parameter{Name: o.Name, Annotation: stringAnnotations[o.GetArgument().GetType()]}
		switch o.GetArgument().GetKind() {
		case messages.ArgumentKind_VAR_POSITIONAL:
			p.Stars = 1
		case messages.ArgumentKind_VAR_KEYWORD:
			p.Stars = 2
		case messages.ArgumentKind_KEYWORD_ONLY:
			p.Named = true
		}
		f.parameters = append(f.parameters, p)
	}
	f.program = slices.Equal(f.parameters, []pydef.Parameter{{Name: "words", Stars: 1}, {Name: "variables", Stars: 2}})
}

// stringAnnotations has the Python annotation for each declared type that is a string.
var stringAnnotations = map[string]string{"string": "str", "string null": "str | None", "null string": "str | None"}

// value returns the JSON for a word that is passed by name or, if name is empty, by position.
func (f function) value(name string, place int, word string) (string, error) {
	for _, p := range f.parameters {
		switch {
		case name != "" && (p.Name == name && p.Stars == 0 || p.Stars == 2), name == "" && !p.Named && (place == 0 && p.Stars == 0 || p.Stars == 1):
			if p.Annotation == "" {
				return f.undeclared(word)
			}
			return literal.Annotated(p.Annotation, word)
		}
		place--
	}
	return f.undeclared(word)
}

var (
	// identifier matches what reads as a number but is a commit hash, or has a leading zero.
	identifier = regexp.MustCompile(`^[0-9]+e[0-9]+$|^-?0[0-9][0-9.eE]*$`)
	// trailingZero matches decimals such as 3.10, which may be versions.
	trailingZero = regexp.MustCompile(`^[0-9]+\.[0-9]+0$`)
)

// shortestHash is the length of git's abbreviated commit hashes. Shorter words such as 1e6 are numbers.
const shortestHash = 7

// undeclared returns the JSON text of a word for a parameter without a declared type.
func (f function) undeclared(word string) (string, error) {
	switch {
	case identifier.MatchString(word) && (len(word) >= shortestHash || !json.Valid([]byte(word))):
		return literal.Quote(word), nil
	case f.program && utf8.ValidString(word) && !json.Valid([]byte(word)): // a Python literal such as True or 0xff would be respelled
		return literal.Quote(word), nil
	case !f.program && trailingZero.MatchString(word):
		f.c.Notef("%s is sent as a number; to keep its last zero, declare the parameter as a string or write '%q'", word, word)
	}
	return f.c.ParseValue(word)
}
