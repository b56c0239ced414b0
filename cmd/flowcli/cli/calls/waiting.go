package calls

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const (
	// PollTimeout bounds one look at a call that somebody waits for.
	PollTimeout = time.Second
	// lastLook bounds the look after a wait was given up.
	lastLook = 500 * time.Millisecond
)

// Waiter tells people on stderr what the call that they wait for waits for
// itself, and how to go on when they wait no longer.
type Waiter struct {
	CLI     *cli.CLI
	Client  *client.Client
	request *messages.RunRequest // nil: the id is known
	ID      string               // "": not known yet
	seen    *messages.CallInfo   // the latest look; nil: it is not known to be accepted
	told    string
	stuck   bool      // it was told that its run lacks a slot
	items   uint64    // the number of items that were printed
	tree    *liveTree // of a workflow, where it can be drawn

	newKey atomic.Pointer[string] // set if the client has replaced the request's key
}

// key returns the idempotency key under which the request was last sent.
func (w *Waiter) key() string { return *cmp.Or(w.newKey.Load(), &w.request.Id) }

// WaitFor does what waits for a call's end, and says meanwhile what goes on.
// A limit above 0 is exact: when the network has not answered then, the state
// that was seen last is the answer.
func WaitFor(ctx context.Context, c *cli.CLI, w *Waiter, limit time.Duration, wait func(context.Context) (*messages.CallInfo, error)) (*messages.CallInfo, error) {
	began := time.Now()
	bounded, cancel := context.WithCancel(ctx)
	if limit > 0 {
		bounded, cancel = context.WithTimeout(ctx, limit+flagvalue.ResponseGrace)
	}
	defer cancel()
	looking, stop := context.WithCancel(bounded)
	var looks sync.WaitGroup
	looks.Go(func() { w.watch(looking) })
	call, err := wait(bounded)
	// A node hears of the deadline, and may say that it has passed just before it has.
	over := limit > 0 && time.Since(began) >= limit && ctx.Err() == nil
	stop()
	looks.Wait()
	if err == nil && view.HasEnded(call) {
		return call, w.printItems(ctx, call)
	}
	if err == nil {
		return call, nil
	}
	return w.gaveUp(ctx, err, over)
}

// watch looks at the call from time to time.
func (w *Waiter) watch(ctx context.Context) {
	if w.tree != nil && w.tree.watch(ctx, func(call *messages.CallInfo) { w.seen = call }) {
		return
	}
	for pause := w.CLI.PollInterval; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		w.look(ctx, PollTimeout)
		w.tell(ctx)
		if w.seen.GetAttempts() > 0 {
			_ = w.printItems(ctx, w.seen) // WaitFor prints the rest, and reports an error
		}
		began := time.Now()
		w.tellLacksSlot(ctx)
		pause = max(w.CLI.PollInterval, pollBackoff*time.Since(began)) // that listing is slow in a partition with a large backlog
	}
}

// look asks how the call is. What cannot be learnt now is left as it was.
func (w *Waiter) look(ctx context.Context, patience time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if w.ID == "" {
		socket, err := w.Client.Get(ctx, messages.Kind_KIND_SOCKET, w.request.Socket)
		if err != nil {
			return
		}
		if id, call := ByKey(ctx, w.Client, socket.Object, w.key()); call != nil {
			w.ID, w.seen = id, call
		}
		return
	}
	if call, err := w.Client.GetCall(ctx, w.ID, false); err == nil {
		w.seen = call
	}
}

// tell says what the call waits for, once for each change.
func (w *Waiter) tell(ctx context.Context) {
	if w.seen == nil || w.seen.Waiting == "" || view.HasEnded(w.seen) {
		return
	}
	now, what := view.OneLine(w.seen.WaitReason()), "waiting: "
	if view.CallState(w.seen) == "running" {
		what = ""
	}
	if its := w.ofItsWorkflow(ctx); its != "" {
		now, what = its, ""
	}
	told := now
	if w.seen.GetCause() == "retry" {
		told = fmt.Sprintf("retry %d", w.seen.Attempts) // the time that is left changes with each look
	}
	if told != w.told {
		w.told = told
		w.CLI.Notef("%s%s", what, now)
		if w.seen.GetCause() == view.NoCPU {
			w.tellLack(ctx)
		}
	}
}

// ofItsWorkflow says how the workflow stands that the call waits for: a saved one, or its function's answer. "": there is none.
func (w *Waiter) ofItsWorkflow(ctx context.Context) string {
	if w.seen.Workflow == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, PollTimeout)
	defer cancel()
	its, err := w.Client.GetCall(ctx, w.seen.Workflow, false)
	if err != nil || its.Waiting == "" {
		return ""
	}
	return "workflow " + its.Id + ": " + view.OneLine(its.WaitReason())
}

func (w *Waiter) tellLacksSlot(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, PollTimeout)
	defer cancel()
	if w.stuck || w.seen == nil {
		return
	}
	if why := LacksSlot(ctx, w.Client, w.seen); why != nil {
		w.stuck = true
		w.CLI.Notef("%s", LacksSlotText(view.PlainWording, why))
	}
}

// tellLack says who has the CPUs that the call's processor waits for, as far as that
// can be learnt now.
func (w *Waiter) tellLack(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, PollTimeout)
	defer cancel()
	socket, err := w.Client.Get(ctx, messages.Kind_KIND_SOCKET, w.seen.Socket)
	if err != nil {
		return
	}
	if processor, err := w.Client.Get(ctx, messages.Kind_KIND_PROCESSOR, socket.Object.GetSocket().GetProcessor()); err == nil {
		objects.NoteCPUShortage(ctx, w.CLI, processor.Object)
	}
}

// gaveUp explains a wait that ended before the call did. One that was accepted
// goes on, and can be asked for; over says that the limit has passed.
func (w *Waiter) gaveUp(ctx context.Context, err error, over bool) (*messages.CallInfo, error) {
	unknown := over || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) ||
		errors.Is(err, messages.Unavailable) || errors.Is(err, messages.Deadline)
	if !unknown {
		return nil, err
	}
	w.look(context.WithoutCancel(ctx), lastLook)
	switch {
	case w.seen != nil && over:
		return w.seen, nil
	case w.seen != nil:
		return nil, command.WithHint(err, fmt.Sprintf("call %s continues; to get its result, run: flowcli call result %[1]s; to cancel it, run: flowcli call cancel %[1]s", w.ID))
	case w.request == nil:
		return nil, command.WithHint(err, "to try again, run: flowcli call result "+w.ID)
	}
	return nil, WithRetryHint(err, "--key", w.key())
}

// printItems prints the items that have not been printed yet. For a generator, it continues until the
// call completes. Other calls may wait for the user, who must be told so. It does nothing for structured output.
func (w *Waiter) printItems(ctx context.Context, call *messages.CallInfo) error {
	hasMore := func() bool {
		return call.GetKind() == messages.FunctionKind_FUNCTION_GENERATOR || w.items < call.GetItems()
	}
	if !hasMore() || w.CLI.Structured() {
		return nil
	}
	for item, err := range w.Client.Items(ctx, call.Id, w.items) {
		if err == nil {
			err = PrintResult(w.CLI, string(item))
		}
		if err != nil {
			return err
		}
		if w.items++; !hasMore() {
			break
		}
	}
	return nil
}
