//go:build e2e

package chaos

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// Submit sends a call, and returns its ID.
func (l *Lab) Submit(socket, data string) string {
	l.T.Helper()
	m := &messages.RunRequest{Socket: socket}
	if data != "" {
		m.Data = &data
	}
	call, err := l.Client.Submit(l.T.Context(), m)
	if err != nil {
		l.T.Fatalf("submit to %s: %v", socket, err)
	}
	return call.GetId()
}

// SubmitMany sends n calls with one idempotency key, as a batch if n is greater than 1.
func SubmitMany(ctx context.Context, c *client.Client, socket, key string, n int) ([]messages.CallID, error) {
	if n > 1 {
		data := make([]string, n)
		for i := range data {
			data[i] = strconv.Itoa(i)
		}
		b, err := c.SubmitBatch(ctx, &messages.SubmitBatchRequest{Socket: socket, Data: data, Id: key})
		if err != nil {
			return nil, err
		}
		first, err := messages.ParseCallID(b.GetFirst())
		ids := make([]messages.CallID, n)
		for i := range ids {
			ids[i] = first.At(i)
		}
		return ids, err
	}
	data := "1"
	call, err := c.Submit(ctx, &messages.RunRequest{Socket: socket, Data: &data, Id: key})
	if err != nil {
		return nil, err
	}
	id, err := messages.ParseCallID(call.GetId())
	return []messages.CallID{id}, err
}

// Call returns a call's record.
func (l *Lab) Call(id string) *messages.CallInfo {
	l.T.Helper()
	call, err := l.Client.GetCall(l.T.Context(), id, false)
	if err != nil {
		l.T.Fatalf("get call %s: %v", id, err)
	}
	return call
}

// History returns the events of a call that have one of the names, oldest first.
func History(call *messages.CallInfo, names ...string) []*messages.Event {
	return slices.DeleteFunc(slices.Clone(call.GetEvents()), func(e *messages.Event) bool { return !slices.Contains(names, e.GetName()) })
}

// AwaitEvent waits until a call's history has an event with one of the names, and returns the first.
// Unlike a state, an event cannot pass between two polls.
func (l *Lab) AwaitEvent(id string, names ...string) *messages.Event {
	l.T.Helper()
	var found []*messages.Event
	l.Until(fmt.Sprintf("one of the events %v of call %s", names, id), Soon, func() bool {
		found = History(l.Call(id), names...)
		return len(found) > 0
	})
	return found[0]
}

// Ended waits until a call completes, and checks its state.
func (l *Lab) Ended(id, state string) *messages.CallInfo {
	l.T.Helper()
	call, err := l.Client.Result(l.T.Context(), id, Soon)
	if err != nil || call.GetState() != state {
		l.T.Fatalf("call %s is %s (%v, waits for %q), want %s; %v", id, call.GetState(), call.GetError(), call.GetWaiting(), state, err)
	}
	return l.Call(id)
}

// Run sends a call, waits until it completes, and checks its state.
func (l *Lab) Run(socket, data, state string) *messages.CallInfo {
	l.T.Helper()
	return l.Ended(l.Submit(socket, data), state)
}

// WantResult runs a call, and checks its result.
func (l *Lab) WantResult(socket, data, want string) {
	l.T.Helper()
	if call := l.Run(socket, data, "finished"); call.GetResult() != want {
		l.T.Errorf("%s gives %s, want %s", socket, call.GetResult(), want)
	}
}

// WantCalls checks how many calls a socket has.
func (l *Lab) WantCalls(socket string, want int) {
	l.T.Helper()
	page, err := l.Client.ListCalls(l.T.Context(), &messages.ListCallsRequest{Socket: socket})
	if err != nil || len(page.Calls) != want {
		l.T.Errorf("%s has %d calls, want %d: %v", socket, len(page.GetCalls()), want, err)
	}
}

// LoadRate returns the Rate of a test's Ledger. Without a limit, its callers use all spare CPU time.
func LoadRate() int { return Sized(50, 0) }
