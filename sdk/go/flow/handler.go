package flow

import (
	"context"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
)

// A Handler binds a function to a [Socket] or a [Method]. Pass it to [Main], which reports any mistake
// in its name, types or options.
type Handler interface{ function() *function }

// HandleTask returns the handler of a task. A task runs at least once, and may do any I/O.
//
// Its context is cancelled when the call is cancelled, reaches its time limit, or is moved to another
// node. The result is then ignored, and the worker is killed if the task continues for two seconds.
// See also [ContextDeadline].
func HandleTask[In, Out any](s Socket[In, Out], f func(context.Context, In) (Out, error), options ...Option) Handler {
	h := newFunction[In, Out](string(s), kindTask, onTask, options)
	h.run = func(a, _, in any) (any, error) { return byPointer(callWrapped(a.(*attempt), f, *in.(*In))) }
	return h
}

// HandleDurable returns the handler of a durable function. See [Durable] for the rules that f must follow.
func HandleDurable[In, Out any](s Socket[In, Out], f func(*Durable, In) (Out, error), options ...Option) Handler {
	h := newFunction[In, Out](string(s), kindDurable, onDurable, options)
	h.run = func(d, _, in any) (any, error) { return byPointer(f(d.(*Durable), *in.(*In))) }
	return h
}

// HandleMethod returns the handler of an actor's method. f is usually a method expression, such as
// (*Stock).Hold.
//
// The methods of one actor run one at a time. Each receives the stored state, decoded into a zero
// State unless [HandleActor] keeps it in memory. Its changes are committed if it returns a nil error.
// Stored members that State does not declare are kept. State must be a struct, and its unexported
// fields need the tag `json:"-"`.
func HandleMethod[State, In, Out any](m Method[In, Out], f func(*State, *Tx, In) (Out, error), options ...Option) Handler {
	h := newFunction[In, Out](string(m), kindMethod, onMethod, options)
	if h.state = reflect.TypeFor[State](); h.has("readonly") {
		h.kind = kindReadOnly
	}
	h.run = func(with, state, in any) (any, error) {
		tx := with.(*Tx)
		if len(tx.attempt.function.middleware) == 0 { // saves the closure
			return byPointer(f(state.(*State), tx, *in.(*In)))
		}
		return byPointer(callWrapped(tx.attempt, func(ctx context.Context, in In) (Out, error) {
			tx.ctx = ctx
			return f(state.(*State), tx, in)
		}, *in.(*In)))
	}
	return h
}

// HandleDurableMethod returns the handler of a method that can wait like a durable function. The
// actor's other methods wait until it returns, except for the read-only ones. Its state is committed
// only then.
func HandleDurableMethod[State, In, Out any](m Method[In, Out], f func(*State, *Durable, In) (Out, error), options ...Option) Handler {
	h := newFunction[In, Out](string(m), kindDurableMethod, onDurableMethod, options)
	h.state = reflect.TypeFor[State]()
	h.run = func(d, state, in any) (any, error) { return byPointer(f(state.(*State), d.(*Durable), *in.(*In))) }
	return h
}

func byPointer[T any](v T, err error) (any, error) { return &v, err }

// The kinds of calls, as the worker protocol names them.
const (
	kindTask          = "plain"
	kindDurable       = "durable"
	kindMethod        = "method"
	kindReadOnly      = "readonly_method"
	kindDurableMethod = "durable_method"
)

// A function is a Handler without its type parameters. functionsOf sets its fields and its middleware.
type function struct {
	name, kind     string
	place          scope
	options        []Option
	inherited      int              // the number of options at the start that come from ForAll
	in, out, state reflect.Type     // state is nil unless it is a method
	fields         []schema.Field   // of a struct input
	isBatch        bool             // run takes a []any of inputs, and returns a []Result[any]
	middleware     []Middleware     // outermost first
	writes         atomic.Uint64    // the calls that have changed a state
	reuses         atomic.Uint64    // the calls that have found a cached instance
	limits         []object         // the declarations that its entry in the manifest carries
	topics         []object         // its settings that declare topics and subscriptions
	conversions    []conversion     // of its class
	constants      schema.Constants // of the whole program
	lifecycle      *lifecycle       // nil unless HandleActor has registered the state
	instances      *instanceCache   // nil without a lifecycle
	// run takes an *attempt, a *Tx or a *Durable. The state, the input and the result are pointers.
	run func(with, state, in any) (any, error)
}

func newFunction[In, Out any](name, kind string, place scope, options []Option) *function {
	return &function{name: name, kind: kind, place: place, options: append([]Option(nil), options...), in: reflect.TypeFor[In](), out: reflect.TypeFor[Out]()}
}

func (f *function) function() *function { return f }

func (f *function) has(option string) bool {
	for _, o := range f.options {
		if o.name == option {
			return true
		}
	}
	return false
}

// input decodes a call's argument list, and returns a pointer to the input.
func (f *function) input(blobs blobStore, arguments [][]byte) (any, error) {
	in := reflect.New(f.in).Interface()
	if _, isNone := in.(*None); isNone {
		return in, nil
	}
	values, named := arguments[:len(arguments)-1:len(arguments)-1], arguments[len(arguments)-1]
	if f.state != nil && len(values) > 0 {
		values = values[1:] // the actor's ID
	}
	if len(f.fields) > 0 && (len(values) == 0 || string(named) != "{}") {
		values = append(values, named)
	} else if string(named) != "{}" {
		var members map[string]raw
		if err := unmarshal(named, &members); err != nil {
			return nil, err
		}
		for name, value := range members {
			if name != actorIDParameter {
				values = append(values, value)
			}
		}
	}
	// A workflow can add named arguments to the struct that an earlier step has returned.
	if merges := len(f.fields) > 0 && len(values) == 2 && string(named) != "{}"; len(values) != 1 && !merges {
		return nil, asMisfit(misfitArguments, rejectf(ErrBadValue, "%s takes one input, but got %d arguments", f.name, len(values)))
	}
	for _, value := range values {
		if err := decode(blobs, "the input", value, in); err != nil && f.isEmptyTick(value) {
			return emptyInput(f.in), nil
		} else if err != nil {
			return nil, asMisfit(misfitArguments, err)
		}
	}
	return in, nil
}

// isEmptyTick reports whether a value is the time that a schedule without data passes, and the input
// can be empty instead. The node passes no time to a struct with fields.
func (f *function) isEmptyTick(value []byte) bool {
	_, err := time.Parse(`"2006-01-02T15:04:05Z"`, string(value))
	kinds := []reflect.Kind{reflect.Struct, reflect.Pointer, reflect.Slice, reflect.Map}
	return err == nil && len(f.fields) == 0 && slices.Contains(kinds, f.in.Kind())
}

// emptyInput returns a pointer to the zero value of t. Like a pointer to a struct with fields, a pointer
// to one without fields is not nil.
func emptyInput(t reflect.Type) any {
	in := reflect.New(t)
	if t.Kind() == reflect.Pointer && t.Elem().Kind() == reflect.Struct {
		in.Elem().Set(reflect.New(t.Elem()))
	}
	return in.Interface()
}
