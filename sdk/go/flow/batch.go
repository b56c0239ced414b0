package flow

import (
	"bytes"
	"context"
	"errors"
	"reflect"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// batchMarker is the object of named arguments that follows the values of a batch.
const batchMarker = `{"@batch":true}`

// A Result is the outcome of one member of a batch. If Err is not nil, that member's attempt fails.
type Result[T any] struct {
	Value T
	Err   error
}

// HandleBatch returns the handler of a task that receives the inputs of up to size calls, oldest first. A
// batch starts when it is full, or after [MaxWait]. With [Per], its inputs have the same value in that field.
//
// f returns one [Result] for each input. If Out is [None], it can return nil instead. If it returns an
// error, the attempt of every member fails, and they are retried in smaller batches.
//
// It takes the options of [HandleTask], except for [Debounce], [Busy] and [Cache].
func HandleBatch[In, Out any](s Socket[In, Out], size int, f func(context.Context, []In) ([]Result[Out], error), options ...Option) Handler {
	h := newFunction[In, Out](string(s), kindTask, onTask, options)
	h.options = append(h.options, Option{"HandleBatch", "batch", size, onTask})
	h.run = func(a, _, in any) (any, error) {
		var inputs []In
		for _, each := range in.([]any) {
			inputs = append(inputs, *each.(*In))
		}
		results, err := callWrapped(a.(*attempt), f, inputs)
		if results == nil && reflect.TypeFor[Out]() == reflect.TypeFor[None]() {
			results = make([]Result[Out], len(inputs))
		}
		untyped := make([]Result[any], len(results))
		for i := range results {
			untyped[i] = Result[any]{&results[i].Value, results[i].Err}
		}
		return untyped, err
	}
	return h
}

// runBatch runs a batch, or one call that a node has sent alone. It returns the result of the attempt.
func (f *function) runBatch(a *attempt) ([]byte, error) {
	arguments := a.call.Arguments
	if string(arguments[len(arguments)-1]) != batchMarker {
		results, err := f.runMembers(a, [][][]byte{arguments})
		if err != nil {
			return nil, err
		}
		return a.result(results[0].Value, results[0].Err)
	}
	members := make([][][]byte, len(arguments)-1)
	for i := range members {
		members[i] = [][]byte{arguments[i], []byte("{}")}
	}
	results, err := f.runMembers(a, members)
	if err != nil {
		return nil, err
	}
	entries := make([][]byte, len(results))
	for i, r := range results {
		entries[i] = memberEntry(a.result(r.Value, r.Err))
	}
	all := append(append([]byte("["), bytes.Join(entries, []byte(","))...), ']')
	if limit := a.runner.hello.MaxResult; len(all) > limit {
		return nil, rejectf(ErrBadResult, "the results of the batch are too large: %d bytes of JSON (limit %d)", len(all), limit)
	}
	return all, nil
}

// runMembers returns a result for each argument list. The function does not receive those that do not fit.
func (f *function) runMembers(a *attempt, members [][][]byte) ([]Result[any], error) {
	results := make([]Result[any], len(members))
	var inputs []any
	var positions []int
	for i, arguments := range members {
		in, err := f.input(a, arguments)
		if results[i].Err = err; err == nil {
			inputs, positions = append(inputs, in), append(positions, i)
		}
	}
	if len(inputs) == 0 {
		return results, nil
	}
	out, err := f.run(a, nil, inputs)
	if err != nil {
		return nil, err
	}
	returned := out.([]Result[any])
	if len(returned) != len(inputs) {
		return nil, rejectf(ErrBadResult, "the function must return one result for each of its %d inputs, but returned %d", len(inputs), len(returned))
	}
	for i, r := range returned {
		results[positions[i]] = r
	}
	return results, nil
}

// memberEntry returns the JSON of one member's outcome. A failure has the form of flow.v1.MemberOutcome.
func memberEntry(result []byte, err error) []byte {
	if err == nil {
		return append(append([]byte("["), result...), ']')
	}
	described := struct {
		*failure
		Misfit     string `json:"misfit,omitempty"`
		RetryAfter int64  `json:"retryAfter,omitempty"`
	}{failure: failureOf(err)}
	entry := object{"outcome": "EXCEPTION", "failure": &described}
	if own := new(runnerError); errors.As(err, &own) && own.outcome != wire.Failed {
		entry["outcome"] = "BAD_RESULT"
	}
	if misfit := new(misfitError); errors.As(err, misfit) {
		described.Misfit = misfit.what
	}
	if snooze := (snoozeError{}); errors.As(err, &snooze) {
		entry["snooze"] = object{"after": milliseconds(snooze.delay), "pause": snooze.pause}
	} else if delayed := new(delayedError); errors.As(err, &delayed) {
		described.RetryAfter = max(milliseconds(delayed.delay), 1)
	}
	return mustMarshal(entry)
}
