package flow

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path"
	"reflect"
	"strings"
	"unicode"

	"github.com/elasticcode/flow/sdk/go/internal/api"
)

const maxStepName = 256 // bytes

// Step runs f like a task, at least once, and records its result, so that a replay does not run it
// again. f may do any I/O, but must not use d. The options are [Retries], [RetryDelay], [NoRetry],
// [AfterRetries], [TimeLimit], [Deadline], [SharedLimit], [NoSharedLimit], [Cost], [RunTag] and
// [NoRunTag]. A step that is incomplete when the durable function returns is cancelled.
//
// A step is identified by its name and its input, so pass what varies as the input instead of capturing
// it. Changes that f makes to captured variables are lost in a replay.
//
// The input and the result pass through JSON, so capture a database or a client instead. An error
// arrives as a [*RemoteError], which matches only an [ErrorType], and not a value such as [io.EOF].
func Step[In, Out any](d *Durable, name string, f func(context.Context, In) (Out, error), in In, options ...Option) Future[Out] {
	var text raw
	step := d.add(func(blobs blobStore) (r *request, err error) {
		r = &request{Kind: "step", Target: name}
		if name == "" || len(name) > maxStepName || strings.ContainsFunc(name, unicode.IsControl) {
			return nil, rejectf(ErrBadResult, "a step's name must be printable, and have 1 to %d bytes", maxStepName)
		}
		if r.callOptions, err = readOptions(onStep, options); err != nil {
			return nil, rejectf(ErrBadResult, "step %s: %v", name, err)
		}
		if err := checkExported("the result of step "+name, reflect.TypeFor[Out]()); err != nil {
			return nil, err
		}
		text, err = encodeFor(sameProgram, blobs, "the input of step "+name, &in, maxValue)
		r.input = text
		return r, err
	})
	if step.err == nil {
		d.openSteps++
		step.step = func(a *attempt) ([]byte, error) {
			var in In
			if err := decode(a, "the input", text, &in); err != nil {
				return nil, err
			}
			out, err := callWrapped(a, f, in)
			if err != nil {
				return nil, err
			}
			return encodeFor(sameProgram, a, "the result", &out, a.runner.hello.MaxResult)
		}
	}
	return Future[Out]{step}
}

func (d *Durable) add(build func(blobStore) (*request, error)) *future {
	line := d.enter()
	r, err := build(d.blobs())
	if err == nil {
		err = r.setRunTags(&d.tags.sent, nil)
	}
	if err != nil {
		return d.reject(err)
	}
	return d.record(r, line)
}

// reject returns a future that has failed. If nothing reads its error, the call fails with it.
func (d *Durable) reject(err error) *future {
	f := &future{parent: d, done: true, at: d.after(0), err: err}
	d.failed = append(d.failed, f)
	return f
}

// record gives a request its identity, and queues it for the end of the turn.
func (d *Durable) record(r *request, line string) *future {
	r.Line, r.Digest = line, r.digest()
	r.Ordinal = d.ordinals[r.Digest]
	d.ordinals[r.Digest]++
	f := &future{parent: d, line: line, request: r}
	d.unsent = append(d.unsent, f)
	return f
}

// digest must never change, because stored journals contain its results.
func (r *request) digest() string {
	text := append(append(append(make([]byte, 0, 128), r.Kind...), '\n'), r.Target...)
	if r.of != nil {
		text = fmt.Appendf(text, "%s\n%d", r.of.Digest, r.of.Ordinal)
	}
	if r.Kind == "publish" {
		text = append(append(text, '\n'), r.RoutingKey...)
	}
	if r.Event != "" {
		text = fmt.Appendf(text, "\n[%s,\"\",null,[]", mustMarshal(r.Event))
		if r.Match != "" {
			text = append(append(text, ','), mustMarshal(r.Match)...)
		}
		text = append(text, ']')
	}
	if r.Args != nil {
		text = append(text, "\n["...)
		for _, argument := range r.Args {
			text = append(append(text, canonical(argument)...), ',')
		}
		text[len(text)-1] = ']'
	} else if r.input != nil {
		text = append(append(text, '\n'), canonical(r.input)...)
	}
	sum := sha256.Sum256(text)
	return string(hex.AppendEncode(make([]byte, 0, 32), sum[:16]))
}

// canonical sorts the members of objects, and removes the call from the URL of each stored blob.
func canonical(text raw) raw {
	if !bytes.Contains(text, []byte(`":`)) {
		return text
	}
	text, _ = rewriteHandles(text, func(h *handle) error {
		if storedURL.MatchString(h.URL) {
			h.URL = api.BlobPath + path.Base(h.URL)
		}
		return nil
	})
	var v any
	if unmarshal(text, &v) != nil { // it is nested too deeply
		return text
	}
	return mustMarshal(v)
}

// label names a request in the message of a stall.
func (r *request) label() string {
	switch {
	case r.Kind == "answer_match":
		return "an answer for the event " + r.Event
	case r.Event != "":
		return "an " + r.Kind + " for the event " + r.Event
	case r.Kind == "step":
		return "the step " + r.Target
	case r.Kind == "publish":
		return "a message to the topic " + r.Target
	case r.Kind == "cancel":
		return "a cancellation"
	}
	return cmp.Or(r.Target, "a "+r.Kind)
}
