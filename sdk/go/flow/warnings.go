package flow

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
)

// A reader says which code decodes a value.
type reader int

const (
	anyLanguage reader = iota // it may declare another type
	sameProgram
	sameActor  // a change to such a value is a lost write
	nextMethod // of the actor, which cannot run without its state
)

// checkValue refuses a value that JSON would change. What a type's own JSON methods write for another
// program is their author's choice, and gets only a warning.
func checkValue(blobs blobStore, by reader, what string, v any, text raw) error {
	found, _ := schema.Losses(v, text)
	return reportFindings(blobs, by, what, v, text, found)
}

func reportFindings(blobs blobStore, by reader, what string, v any, text raw, found []schema.Finding) error {
	var unreadable error
	if by != anyLanguage && slices.ContainsFunc(found, func(f schema.Finding) bool { return f.Kind == schema.Unreadable }) {
		unreadable = tryDecoding(reflect.TypeOf(v).Elem(), text)
	}
	for _, f := range found {
		switch {
		case f.Kind == schema.OpaqueMessage:
			return rejectf(ErrBadResult, "cannot encode %s: %s", what, f.Text)
		case f.Kind == schema.Unreadable && unreadable != nil && by == nextMethod:
			return rejectf(ErrBadResult, "%s could not be loaded again (%v): %s", what, unreadable, f.Text)
		case f.Kind == schema.Changed, f.Kind == schema.Rewritten && by != anyLanguage, f.Kind == schema.Nanoseconds && by == anyLanguage:
			if err := reportLoss(blobs, what, f.Text); err != nil {
				return err
			}
		case f.Kind == schema.Rewritten, f.Kind == schema.Unreadable && unreadable != nil:
			blobs.warn(what, f.Text)
		}
	}
	return nil
}

// reportLoss refuses a value that would be lost or misread. A commit from before feature level 16 only warns.
func reportLoss(blobs blobStore, what, problem string) error {
	if blobs.isStrict() {
		return rejectf(ErrBadResult, "in %s, %s", what, problem)
	}
	blobs.warn(what, problem)
	return nil
}

func (a *attempt) isStrict() bool { return a != nil && a.runner.hello.Strict }

func (b noBlobs) isStrict() bool { return b.strict || b.running.isStrict() }

func (b *clientBlobs) isStrict() bool {
	a := attemptOf(b.ctx)
	return a == nil || a.isStrict()
}

func tryDecoding(t reflect.Type, text raw) (err error) {
	defer func() {
		if recovered := recover(); recovered != nil {
			err = panicError(recovered)
		}
	}()
	return unmarshal(text, reflect.New(t).Interface())
}

// A warningSet has the problems that were reported. They name only types, so their number is limited.
type warningSet struct{ reported sync.Map }

func (s *warningSet) isNew(problem string) bool {
	_, known := s.reported.LoadOrStore(problem, true)
	return !known
}

// warn writes to the call's log, once for each worker. a is nil during a replay.
func (a *attempt) warn(what, problem string) {
	if a == nil || !a.runner.client.warnings.isNew(problem) {
		return
	}
	message := "flow: in " + what + ", " + problem
	a.logWarning(message)
	if a.runner.onStall != nil { // flowtest does not show the logs of calls
		slog.Warn(message)
	}
}

func (a *attempt) logWarning(message string) {
	a.show(nil, logHandler{}.format(slog.NewRecord(time.Now(), slog.LevelWarn, message, 0), a.runner.hello.LogMarks))
}

func (b noBlobs) warn(what, problem string) { b.running.warn(what, problem) }

func (b *clientBlobs) warn(what, problem string) {
	if a := attemptOf(b.ctx); a != nil {
		a.warn(what, problem)
	} else if b.warnings.isNew(problem) {
		slog.WarnContext(b.ctx, "flow: in "+what+", "+problem)
	}
}

// checkDurations refuses the inputs and results that other languages would write or read in another unit.
func (a app) checkDurations() error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(a)) {
		check := func(what string, t reflect.Type) {
			for _, f := range schema.DeclaredLosses(t) {
				if f.Kind == schema.Nanoseconds {
					errs = append(errs, fmt.Errorf("%s: in %s, %s", name, what, f.Text))
				}
			}
		}
		check("the input", a[name].in)
		check("the result", a[name].out)
	}
	return errors.Join(errs...)
}

// warnings returns what a deployment prints about the types of the functions. Each problem is named once.
func (a app) warnings() (all []string) {
	var set warningSet
	for _, name := range slices.Sorted(maps.Keys(a)) {
		add := func(what string, t reflect.Type, kinds ...schema.LossKind) {
			for _, f := range schema.DeclaredLosses(t) {
				if slices.Contains(kinds, f.Kind) && set.isNew(f.Text) {
					all = append(all, name+": in "+what+", "+f.Text)
				}
			}
		}
		f := a[name]
		add("the input", f.in, schema.OpaqueMessage, schema.Nanoseconds, schema.Unsupported, schema.Unreadable)
		add("the result", f.out, schema.OpaqueMessage, schema.Nanoseconds, schema.Unsupported)
		if f.state != nil {
			add("the actor's state", f.state, schema.Unsupported, schema.Unreadable)
		}
	}
	return all
}
