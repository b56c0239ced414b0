package flow

import (
	"context"
	"iter"

	"github.com/elasticcode/flow/sdk/go/internal/api"
)

const liveMethod = "Actors/Live"

// Live yields the results of a [ReadOnly] method, which runs again whenever the actor changes. The first
// result includes every earlier commit. Intermediate and equal ones are skipped.
//
// It yields the method's error as a [*RemoteError], and then continues with the next different outcome.
// Any other error, such as the end of ctx, is the last value.
func (m Method[In, Out]) Live(ctx context.Context, c *Client, actorID string, in In) iter.Seq2[Out, error] {
	return func(yield func(Out, error) bool) {
		var zero Out
		fields, err := liveFields(ctx, newTarget(string(m), &actorID, in))
		for err == nil {
			var response struct {
				Call   *callInfo
				Cursor string
			}
			resume := lendCPU(ctx)
			err = c.poll(ctx, liveMethod, fields, &response)
			if resume(); err != nil || response.Call == nil {
				continue
			}
			fields["cursor"] = response.Cursor
			var out Out
			if failure := c.await(ctx, *response.Call, &out); !yield(out, failure) {
				return
			}
		}
		yield(zero, err)
	}
}

// liveFields returns the fields of a LiveRequest.
func liveFields(ctx context.Context, t target) (object, error) {
	o, err := readClientOptions(ctx, t.socket, nil)
	if err != nil {
		return nil, err
	}
	arguments, err := t.arguments(inlineBlobs{})
	if err != nil {
		return nil, api.Errorf(ErrInvalid, "cannot send the input of a live read: %v", err)
	}
	fields, err := argumentFields(arguments)
	if err != nil {
		return nil, err
	}
	fields["socket"], fields["runTags"], fields["protectedTags"] = t.socket, o.RunTags, o.ProtectedTags
	return fields, nil
}

// A Visit lasts while one page subscribes to an actor with a token that has [Scope.Visit].
type Visit struct {
	ID      string `json:"id"` // its key in the presence that other pages receive
	Subject string `json:"subject"`
}

// Visits returns the actor's visits, oldest first.
func (tx *Tx) Visits() []Visit { return append([]Visit{}, tx.attempt.context.Visits...) }

// OnConnect lets Flow call a method when a subject's first [Visit] to an actor begins. The method's input
// is the subject, as a string. It applies to [HandleMethod] and [HandleDurableMethod].
func OnConnect() Option { return Option{"OnConnect", "on", "connect", onMethod | onDurableMethod} }

// OnDisconnect is like [OnConnect]. Flow calls the method once when the subject's last visit ends.
func OnDisconnect() Option {
	return Option{"OnDisconnect", "on", "disconnect", onMethod | onDurableMethod}
}

// Progress is like [Attempt.Progress]. The report is stored when the function next waits or returns.
func (d *Durable) Progress(done, total int64, message string) {
	d.enter()
	Attempt{running: d.live.Load()}.Progress(done, total, message)
}
