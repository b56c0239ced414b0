// Package sink exports completed calls to external systems, or to a socket.
//
// Each partition leader runs a Carrier with one stream per sink. A stream reads the next calls of
// the sink's sockets, writes them, and records its position in the partition's log. Calls written
// but not yet recorded are written again, so every kind of sink identifies a call by its ID.
package sink

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/conc/timeout"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// Target is an open connection to a sink. One goroutine uses it.
type Target interface {
	// Write returns once the calls are stored durably. Each socket's calls are in completion order,
	// and some may have been stored before. If Write stores only the first calls, it returns a
	// *Refusal or a *PartialWrite. After any other error, no call counts as stored.
	Write(ctx context.Context, calls []*messages.Call) error
	Close() error
}

// Refusal is the error for a call that the sink will never accept. Earlier calls were written, and
// later ones were not.
type Refusal struct {
	Call int // index of the rejected call
	Err  error
}

func (r *Refusal) Error() string { return r.Err.Error() }
func (r *Refusal) Unwrap() error { return r.Err }

// PartialWrite is the error of a write that stored its first calls. The others are retried.
type PartialWrite struct {
	Stored int // the number of calls before the first that failed
	Err    error
}

func (p *PartialWrite) Error() string { return p.Err.Error() }
func (p *PartialWrite) Unwrap() error { return p.Err }

// errTimeUsed is the reason for a PartialWrite that stopped only because its deadline was near. The
// sink has not failed.
var errTimeUsed = errors.New("the export timed out partway; the remaining calls will be exported later")

// writeOneLimit is the timeout for one call in writeEach.
const writeOneLimit = 20 * time.Second

// writeEach implements Target.Write for a sink that takes one call at a time. write reports whether
// its error is permanent for that call.
func writeEach(ctx context.Context, calls []*messages.Call, write func(context.Context, *messages.Call) (permanent bool, err error)) error {
	deadline, limited := ctx.Deadline()
	for i, c := range calls {
		if i > 0 && limited && time.Until(deadline) < writeOneLimit {
			return &PartialWrite{i, errTimeUsed}
		}
		one, cancel := timeout.After(ctx, writeOneLimit)
		permanent, err := write(one, c)
		err = timeout.Explain(one, err)
		cancel()
		switch {
		case err != nil && permanent:
			return &Refusal{i, err}
		case err != nil:
			return &PartialWrite{i, err}
		}
	}
	return nil
}

// opener connects to a kind of sink. The secret is nil if the sink has none.
type opener func(ctx context.Context, a sinkurl.Address, secret *string) (Target, error)

// Passwords returns the value of a named secret.
type Passwords func(name string) (string, error)

// Open connects to a sink.
func Open(ctx context.Context, s *messages.Sink, passwords Passwords) (Target, error) {
	a, err := sinkurl.ParseStored(s.GetTo())
	if err != nil {
		return nil, err
	}
	open, ok := openers[a.Kind]
	if !ok {
		return nil, fmt.Errorf("this node does not support sinks of type %s", a.Kind)
	}
	var password string
	var secret *string
	if s.Secret != "" {
		if password, err = passwords(s.Secret); err != nil {
			return nil, err
		}
		secret = &password
	}
	t, err := open(ctx, a, secret)
	if err != nil {
		return nil, redact(err, password)
	}
	return &redactingTarget{t, password}, nil
}

// redactingTarget removes the password from errors, which every user who sees the sink can read.
type redactingTarget struct {
	Target
	password string
}

func (t *redactingTarget) Write(ctx context.Context, calls []*messages.Call) error {
	return redact(t.Target.Write(ctx, calls), t.password)
}

// redact masks secrets in an error's text. The result still reports how many calls were stored.
func redact(err error, secrets ...string) error {
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return &Refusal{refusal.Call, redact(refusal.Err, secrets...)}
	}
	if partial, ok := errors.AsType[*PartialWrite](err); ok {
		return &PartialWrite{partial.Stored, redact(partial.Err, secrets...)}
	}
	for _, secret := range secrets {
		if err != nil && !errors.Is(err, errTimeUsed) && secret != "" && strings.Contains(err.Error(), secret) {
			err = errors.New(strings.ReplaceAll(err.Error(), secret, "***"))
		}
	}
	return err
}
