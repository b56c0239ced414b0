package flow

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/api"
	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// An ErrorType is an error that keeps its identity across calls and languages. Declare one as a
// constant, return it or wrap it, and test for it with [errors.Is].
//
// A failure's type is the first ErrorType in the error's tree, or else "Error". The others in the
// tree, and "Error", become its bases. An ErrorType also matches the exception class of that name in
// Python or Node.js, and its subclasses.
type ErrorType string

// Error returns the type's name.
func (e ErrorType) Error() string { return string(e) }

// The types of the failures that Flow itself reports.
const (
	ErrCancelled  ErrorType = "cancelled"  // the call was cancelled
	ErrTimeLimit  ErrorType = "timeout"    // an attempt or a wait for an event took too long
	ErrExpired    ErrorType = "expired"    // the call did not start in time
	ErrDeadline   ErrorType = "deadline"   // the call started, but did not complete before its [Deadline]
	ErrPanic      ErrorType = "panic"      // the function panicked
	ErrBadValue   ErrorType = "bad_value"  // a value does not decode into its declared type
	ErrBadResult  ErrorType = "bad_result" // a value cannot be encoded, or exceeds a limit
	ErrNotUnique  ErrorType = "not_unique" // a method took another actor's value of a [Unique] field
	ErrRefused    ErrorType = "refused"    // an event was refused instead of answered
	ErrUnanswered ErrorType = "unanswered" // the call ended without replying to an ask
)

const (
	errUntyped     ErrorType = "Error"
	errReadOnly    ErrorType = "read_only"
	errMismatch    ErrorType = "mismatch"
	errForbidden   ErrorType = "forbidden_io"
	errMissingCode ErrorType = "missing_code"
)

// The errors of a [Client]'s requests wrap these. A failure of the call itself is a [*RemoteError].
var (
	ErrInvalid     = api.ErrInvalid     // the request has a wrong argument or option
	ErrNotFound    = api.ErrNotFound    // the socket or call does not exist
	ErrConflict    = api.ErrConflict    // for example, a key was used with another input
	ErrDenied      = api.ErrDenied      // the user lacks a permission
	ErrFull        = api.ErrFull        // a limit was reached, and the request had no effect
	ErrGone        = api.ErrGone        // the call or item is no longer stored
	ErrUnreachable = api.ErrUnreachable // no node responded; the request may have taken effect
)

// A RemoteError is the failure of a call or a step. A function can also return one, to give its
// own failure attributes or a cause.
type RemoteError struct {
	Type       ErrorType
	Bases      []ErrorType // the other types that it matches, nearest first
	Message    string
	Traceback  string         // in Go, it has a stack only after a panic
	CallID     CallID         // the call that failed, if it is known
	Attributes map[string]any // such as the public attributes of an exception, up to 4 KiB of JSON
	Cause      *RemoteError   // may be nil; errors.Is ignores it

	request int // the number of the durable function's request that failed
}

// Error returns the failure's type and message.
func (e *RemoteError) Error() string {
	if e.Type == errUntyped || e.Message == "" || e.Message == string(e.Type) {
		return cmp.Or(e.Message, string(e.Type))
	}
	return string(e.Type) + ": " + e.Message
}

// Unwrap returns the failure's type and bases.
func (e *RemoteError) Unwrap() []error {
	types := []error{e.Type}
	for _, base := range e.Bases {
		types = append(types, base)
	}
	return types
}

// Is reports whether target is an [ErrorType] that names the type or a base without its module.
func (e *RemoteError) Is(target error) bool {
	name, ok := target.(ErrorType)
	return ok && slices.ContainsFunc(e.Unwrap(), func(t error) bool { return strings.HasSuffix(t.Error(), "."+string(name)) })
}

// RetryAfter wraps err so that the next retry, if the call has one left, waits for delay instead of
// the usual backoff. It returns nil if err is nil.
func RetryAfter(err error, delay time.Duration) error {
	if err == nil {
		return nil
	}
	return &delayedError{err, delay}
}

type delayedError struct {
	error
	delay time.Duration
}

func (e *delayedError) Unwrap() error { return e.error }

// A runnerError is a failure that this package has detected in the running attempt.
type runnerError struct {
	outcome        wire.Outcome
	errorType      ErrorType
	message, stack string
}

func (e *runnerError) Error() string { return string(e.errorType) + ": " + e.message }
func (e *runnerError) Unwrap() error { return e.errorType }

// rejectf returns an error that a retry would only repeat.
func rejectf(t ErrorType, format string, args ...any) error {
	return &runnerError{outcome: wire.Rejected, errorType: t, message: fmt.Sprintf(format, args...)}
}

// stallf returns an error that suspends a durable call until a user repairs it.
func stallf(t ErrorType, format string, args ...any) error {
	return &runnerError{outcome: wire.Stalled, errorType: t, message: fmt.Sprintf(format, args...)}
}

// The values of flow.v1.Failure.misfit.
const misfitState, misfitArguments = "state", "arguments"

// A misfitError tells the node what the code could not read, so that the call can wait for other code.
type misfitError struct {
	error
	what string
}

func (e misfitError) Unwrap() error { return e.error }

// asMisfit marks an error of this package. It returns any other unchanged, such as that of a download.
func asMisfit(what string, err error) error {
	if err == nil || !errors.As(err, new(*runnerError)) {
		return err
	}
	return misfitError{err, what}
}

// panicError converts the value of recover in a function that has not returned.
func panicError(recovered any) error {
	if recovered == nil {
		recovered = "the function called runtime.Goexit"
	}
	stack := string(debug.Stack())
	if _, below, ok := strings.Cut(stack, "\npanic("); ok {
		stack = strings.SplitN(below, "\n", 3)[2]
	}
	return &runnerError{wire.Failed, ErrPanic, fmt.Sprint(recovered), fmt.Sprintf("panic: %v\n\n%s", recovered, stack)}
}

// failure is the JSON form of flow.v1.Failure.
type failure struct {
	Type       ErrorType   `json:"type"`
	Bases      []ErrorType `json:"bases,omitempty"`
	Message    string      `json:"message"`
	Traceback  string      `json:"traceback,omitempty"`
	Call       CallID      `json:"call,omitempty"`
	Attributes string      `json:"attributes,omitempty"`
	Cause      *failure    `json:"cause,omitempty"`
}

const maxBases, maxCauses, maxMessage = 16, 3, 4096

// remote returns the error of a call that has ended in a state. f may be nil.
func (f *failure) remote(state string) *RemoteError {
	f, ended := cmp.Or(f, &failure{}), ErrorType(strings.ToLower(state))
	e := &RemoteError{Type: cmp.Or(f.Type, ended), Bases: f.Bases, Message: f.Message, Traceback: f.Traceback, CallID: f.Call}
	if ended == ErrCancelled {
		e.Type = ended
	}
	_ = unmarshal([]byte(f.Attributes), &e.Attributes) // most failures have none
	if f.Cause != nil {
		e.Cause = f.Cause.remote("")
	}
	return e
}

// failureOf describes an error like an exception. Python and Node.js pass on a failure's type and cause
// only if it has a base and a traceback.
func failureOf(err error) *failure {
	types := appendTypes(nil, err)
	types = append(types[:min(len(types), maxBases)], errUntyped)
	f := &failure{Type: types[0], Bases: types[1:], Message: truncate(strings.TrimPrefix(err.Error(), string(types[0])+": "), maxMessage)}
	f.Traceback = (&RemoteError{Type: f.Type, Message: f.Message}).Error()
	if own := new(runnerError); errors.As(err, &own) {
		f.Traceback = own.stack
	} else if remote := new(RemoteError); errors.As(err, &remote) && remote.Type == f.Type {
		f.addDetails(remote, maxCauses)
	}
	return f
}

func (f *failure) addDetails(e *RemoteError, causes int) {
	if text, err := json.Marshal(e.Attributes); err == nil && len(e.Attributes) > 0 && len(text) <= maxMessage {
		f.Attributes = string(text)
	}
	if e.Cause != nil && causes > 0 {
		f.Cause = failureOf(&RemoteError{Type: e.Cause.Type, Bases: e.Cause.Bases, Message: e.Cause.Message})
		f.Cause.Traceback = ""
		f.Cause.addDetails(e.Cause, causes-1)
	}
}

// appendTypes appends the distinct types in an error's tree, in the order of errors.Is.
func appendTypes(types []ErrorType, err error) []ErrorType {
	switch e := any(err).(type) {
	case ErrorType:
		if e != "" && e != errUntyped && !slices.Contains(types, e) {
			return append(types, e)
		}
	case interface{ Unwrap() error }:
		return appendTypes(types, e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, member := range e.Unwrap() {
			types = appendTypes(types, member)
		}
	}
	return types
}

// responseOf returns the response for a function's result or error.
func responseOf(result []byte, err error) wire.Response {
	if err == nil {
		return wire.Response{Outcome: wire.OK, Result: result}
	}
	if errors.As(err, new(timeLimitError)) { // the node reports the same failure if it is first
		return wire.Response{Outcome: wire.Failed, Types: string(ErrTimeLimit), Message: err.Error()}
	}
	f := failureOf(err)
	r := wire.Response{Outcome: wire.Failed, Types: string(f.Type), Message: f.Message, Traceback: f.Traceback}
	for _, base := range f.Bases {
		r.Types += "\n" + string(base)
	}
	if own := new(runnerError); errors.As(err, &own) {
		r.Outcome = own.outcome
	}
	r.Result = delayOf(err, r.Outcome)
	if misfit := new(misfitError); errors.As(err, misfit) {
		r.Result = fmt.Appendf(r.Result, "\n\n%s", mustMarshal(object{"misfit": misfit.what}))
	} else if f.Attributes != "" || f.Cause != nil {
		r.Result = fmt.Appendf(r.Result, "\n\n%s", mustMarshal(object{"attributes": f.Attributes, "cause": f.Cause}))
	}
	return r
}

func truncate(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:max(limit-len("…"), 0)], "") + "…"
}
