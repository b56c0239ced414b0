// Package builtin implements the functions that are part of the node: the evaluator of expressions,
// and the connections to HTTP services, databases, mail servers, file stores and brokers.
//
// They run in a worker process like any other function. That process is the node's own program, so
// it needs no interpreter. A connection's variables fix what it can reach, and no argument can
// widen that.
package builtin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/internal/connectors/builtin/catalog"
	"github.com/elasticcode/flow/messages"
)

// Limits of connections.
const (
	maxContent = catalog.MaxContent // bytes of a response, a query's rows or a file
	ioTimeout  = 5 * time.Minute    // for one request, statement, email or file operation
)

// settings is the configuration of a worker.
type settings struct {
	Source     string            `json:"module"`
	Variables  map[string]string `json:"variables"`
	Restricted bool              `json:"restricted"` // a user who is not an admin configured it
	Blobs      string            `json:"blobs"`      // the directory with the input blobs of the running call
}

// require returns an error that names the first missing variable.
func (s settings) require(names ...string) error { return s.connection().Require(names...) }

// function runs one call, and returns a result that has a JSON form.
type function func(ctx context.Context, c *call) (any, error)

// open validates the settings of a source and returns its functions. It opens no connection.
func open(s settings) (map[string]function, error) {
	switch s.Source {
	case catalog.Expr:
		return openEvaluator(), nil
	case catalog.HTTP:
		return openHTTP(s)
	case catalog.SQL:
		return openSQL(s)
	case catalog.Mail:
		return openMail(s)
	case catalog.Files:
		return openFiles(s)
	case catalog.S3:
		return openS3(s)
	case catalog.Kafka, catalog.RabbitMQ, catalog.SQS:
		return openBroker(s)
	}
	return nil, errors.New("this node does not support this built-in function; upgrade the node")
}

// call is one attempt of a call.
type call struct {
	id, run    string
	function   string
	positional []json.RawMessage
	named      map[string]json.RawMessage
	checkpoint json.RawMessage // of an earlier attempt, or nil
	generator  generator
}

// generator is what a function needs to yield items.
type generator interface {
	// yield sends an item. With a checkpoint, it waits until both are committed.
	yield(item, checkpoint []byte) error
	// sleep waits, and lets other calls use the CPU meanwhile.
	sleep(d time.Duration) error
}

// bind decodes the arguments into a struct whose JSON names are the function's parameters. An
// argument that is absent or null gets the parameter's default.
func (c *call) bind(source string, into any) error {
	functions := catalog.Functions(source)
	parameters := functions[slices.IndexFunc(functions, func(f *messages.Function) bool { return f.Name == c.function })].Parameters
	if len(c.positional) > len(parameters) {
		return invalidf("%s takes at most %d arguments, but got %d", c.function, len(parameters), len(c.positional))
	}
	for name := range c.named {
		switch i := slices.IndexFunc(parameters, func(p *messages.Parameter) bool { return p.Name == name }); {
		case i < 0:
			return invalidf("%s has no parameter %q", c.function, name)
		case i < len(c.positional):
			return invalidf("%s got the argument %s both by position and by name", c.function, name)
		}
	}
	for i, p := range parameters {
		value := c.named[p.Name]
		if i < len(c.positional) {
			value = c.positional[i]
		}
		if p.HasDefault && (value == nil || string(value) == "null") {
			value = json.RawMessage(p.DefaultText)
		}
		if value == nil {
			return invalidf("%s needs the argument %s", c.function, p.Name)
		}
		if json.Unmarshal(fmt.Appendf(nil, "{%q:%s}", p.Name, value), into) != nil {
			return invalidf("the argument %s has the wrong type: expected %s, but got %.40s", p.Name, p.Type, value)
		}
	}
	return nil
}

// failure is an error with the type that a call reports.
type failure struct {
	kind, message string
	retry         bool          // another attempt may succeed
	after         time.Duration // the delay that the server asked for, or 0
}

func (f *failure) Error() string { return f.message }

func invalidf(format string, args ...any) error {
	return &failure{kind: "InvalidArgument", message: fmt.Sprintf(format, args...)}
}

func forbiddenf(format string, args ...any) error {
	return &failure{kind: "Forbidden", message: fmt.Sprintf(format, args...)}
}

func tooLargef(format string, args ...any) error {
	return &failure{kind: "TooLarge", message: fmt.Sprintf(format, args...)}
}

// failureOf classifies an error. One without a type of its own comes from the network or the disk.
func failureOf(err error) *failure {
	f, _ := errors.AsType[*failure](err)
	if dial, ok := errors.AsType[*net.OpError](err); ok && f == nil && errors.Is(dial, broker.ErrForbidden) {
		f = &failure{kind: "Forbidden", message: dial.Err.Error()}
	}
	return cmp.Or(f, &failure{kind: "ConnectionError", message: err.Error(), retry: true})
}

// masked returns an error whose message has passed through hide. It returns nil for nil.
func masked(err error, hide func(string) string) error {
	if err == nil {
		return nil
	}
	f := *failureOf(err)
	f.message = hide(f.message)
	return &f
}

// withTimeout limits an operation. The operation must defer done, which adds the limit to an error that
// follows a timeout.
func withTimeout(ctx context.Context, limit time.Duration) (_ context.Context, done func(*error)) {
	limited, cancel := context.WithTimeout(ctx, limit)
	return limited, func(err *error) {
		if limited.Err() != nil && ctx.Err() == nil {
			*err = withPrefix(fmt.Sprintf("timed out after %v", limit), *err)
		}
		cancel()
	}
}

// withPrefix returns an error of the same type, whose message starts with a prefix. It returns nil for nil.
func withPrefix(prefix string, err error) error {
	return masked(err, func(message string) string { return prefix + ": " + message })
}

// plainText returns a JSON string without its quotes, and any other JSON value as it is.
func plainText(value json.RawMessage) (text string, isString bool) {
	if len(value) > 0 && value[0] == '"' && json.Unmarshal(value, &text) == nil {
		return text, true
	}
	return string(value), false
}
