package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/callinfo"
	"github.com/elasticcode/flow/messages"
)

const (
	// lookTime bounds one look at a call that somebody waits for.
	lookTime = time.Second
	// lastLook bounds the look after a wait was given up.
	lastLook = 500 * time.Millisecond
)

// answerTime is how long a command waits beyond its timeout for the response. Tests can raise it.
var answerTime = 100 * time.Millisecond

// waiting tells people on stderr what the call that they wait for waits for
// itself, and how to go on when they wait no longer.
type waiting struct {
	c       *cli
	net     *client.Client
	request *messages.RunRequest // nil: the id is known
	id      string               // "": not known yet
	seen    *messages.CallInfo   // the latest look; nil: it is not known to be accepted
	told    string
	stuck   bool      // it was told that its run lacks a slot
	items   uint64    // the number of items that were printed
	tree    *liveTree // of a workflow, where it can be drawn
}

// waitFor does what waits for a call's end, and says meanwhile what goes on.
// A limit above 0 is exact: when the network has not answered then, the state
// that was seen last is the answer.
func (c *cli) waitFor(ctx context.Context, w *waiting, limit time.Duration, wait func(context.Context) (*messages.CallInfo, error)) (*messages.CallInfo, error) {
	began := time.Now()
	bounded, cancel := context.WithCancel(ctx)
	if limit > 0 {
		bounded, cancel = context.WithTimeout(ctx, limit+answerTime)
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
	if err == nil && hasEnded(call) {
		return call, w.printItems(ctx, call)
	}
	if err == nil {
		return call, nil
	}
	return w.gaveUp(ctx, err, over)
}

// watch looks at the call from time to time.
func (w *waiting) watch(ctx context.Context) {
	if w.tree != nil && w.tree.watch(ctx, func(call *messages.CallInfo) { w.seen = call }) {
		return
	}
	for pause := w.c.told; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		w.look(ctx, lookTime)
		w.tell(ctx)
		if w.seen.GetAttempts() > 0 {
			_ = w.printItems(ctx, w.seen) // waitFor prints the rest, and reports an error
		}
		began := time.Now()
		w.tellLacksSlot(ctx)
		pause = max(w.c.told, pollBackoff*time.Since(began)) // that listing is slow in a partition with a large backlog
	}
}

// look asks how the call is. What cannot be learnt now is left as it was.
func (w *waiting) look(ctx context.Context, patience time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if w.id == "" {
		socket, err := w.net.Get(ctx, messages.Kind_KIND_SOCKET, w.request.Socket)
		if err != nil {
			return
		}
		if id, call := callinfo.ByKey(ctx, w.net, socket.Object, w.request.Id); call != nil {
			w.id, w.seen = id, call
		}
		return
	}
	if call, err := w.net.GetCall(ctx, w.id, false); err == nil {
		w.seen = call
	}
}

// tell says what the call waits for, once for each change.
func (w *waiting) tell(ctx context.Context) {
	if w.seen == nil || w.seen.Waiting == "" || hasEnded(w.seen) {
		return
	}
	now, what := briefly(w.seen.Waiting), "waiting: "
	if stateOf(w.seen) == "running" {
		what = ""
	}
	if its := w.ofItsWorkflow(ctx); its != "" {
		now, what = its, ""
	}
	told := now
	if callinfo.Cause(w.seen) == "retry" {
		told = fmt.Sprintf("retry %d", w.seen.Attempts) // the time that is left changes with each look
	}
	if told != w.told {
		w.told = told
		w.c.notef("%s%s", what, now)
		if callinfo.Cause(w.seen) == "no_cpu" {
			w.tellLack(ctx)
		}
	}
}

// ofItsWorkflow says how the workflow stands that the call waits for: a saved one, or its function's answer. "": there is none.
func (w *waiting) ofItsWorkflow(ctx context.Context) string {
	if w.seen.Workflow == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	its, err := w.net.GetCall(ctx, w.seen.Workflow, false)
	if err != nil || its.Waiting == "" {
		return ""
	}
	return "workflow " + its.Id + ": " + briefly(its.Waiting)
}

func (w *waiting) tellLacksSlot(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	if w.stuck || w.seen == nil {
		return
	}
	if why := lacksSlot(ctx, w.net, w.seen); why != nil {
		w.stuck = true
		w.c.notef("%s", lacksSlotText(plainWording, why))
	}
}

// tellLack says who has the CPUs that the call's processor waits for, as far as that
// can be learnt now.
func (w *waiting) tellLack(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	socket, err := w.net.Get(ctx, messages.Kind_KIND_SOCKET, w.seen.Socket)
	if err != nil {
		return
	}
	if processor, err := w.net.Get(ctx, messages.Kind_KIND_PROCESSOR, socket.Object.GetSocket().GetProcessor()); err == nil {
		w.c.tellLack(ctx, processor.Object)
	}
}

// gaveUp explains a wait that ended before the call did. One that was accepted
// goes on, and can be asked for; over says that the limit has passed.
func (w *waiting) gaveUp(ctx context.Context, err error, over bool) (*messages.CallInfo, error) {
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
		return nil, hinted{err, fmt.Sprintf("call %s continues; to get its result, run: flowcli task result %[1]s; to cancel it, run: flowcli task cancel %[1]s", w.id)}
	case w.request == nil:
		return nil, hinted{err, "to try again, run: flowcli task result " + w.id}
	}
	return nil, resumable(err, w.request.Id)
}

// briefly is a text of several lines in one: the first, and the last, where
// what went wrong stands.
func briefly(text string) string {
	first, rest, _ := strings.Cut(strings.TrimSpace(text), "\n")
	if last := rest[strings.LastIndex(rest, "\n")+1:]; last != "" {
		return strings.TrimSuffix(first, ":") + ": " + last
	}
	return first
}
