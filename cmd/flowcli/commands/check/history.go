package check

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/recording"
	"github.com/elasticcode/flow/messages"
)

const (
	checkPageRows = 250
	readAhead     = 4 // recordings that are fetched while another one runs
)

// checkCalls checks a socket's waiting calls, and the recent calls of a function that may run.
func (k *checking) checkCalls(ctx context.Context, socket *messages.RecordedSocket) error {
	if k.isOverridden(socket) {
		k.report.skip("function", "with an override")
		k.patches.partial = k.patches.partial || socket.Kind.Durable()
		return nil
	}
	f, err := k.working.function(ctx, socket.Function)
	if err != nil {
		return err
	}
	waiting, replays, results := k.report.group(socket.Name, "waiting call"), k.report.group(socket.Name, "replay"), k.report.group(socket.Name, "result")
	open := &messages.ListCallsRequest{Socket: socket.Name, States: []string{"queued"}}
	if socket.Kind.Durable() {
		open = &messages.ListCallsRequest{Socket: socket.Name, Unfinished: true}
	}
	lists := []*messages.ListCallsRequest{open}
	switch {
	case socket.Kind.Durable():
		lists = append(lists, &messages.ListCallsRequest{Socket: socket.Name, States: []string{"finished", "failed", "cancelled"}})
	case f != nil && f.Pure:
		lists = append(lists, &messages.ListCallsRequest{Socket: socket.Name, States: []string{"finished", "failed"}})
	case f != nil:
		k.report.notRun(socket.Function)
	}
	for _, list := range lists {
		for r, err := range k.recordings(ctx, list) {
			if k.working.changes = nil; err == nil {
				err = k.checkCall(ctx, r, waiting, replays, results)
			}
			if err == nil && socket.Kind.Durable() {
				k.patches.add(r, k.working.changes, k.processor.Code.Commit)
			}
			if errors.Is(err, messages.Gone) || errors.Is(err, messages.NotFound) || errors.Is(err, messages.Conflict) {
				k.report.skip("call", "that changed or expired during the check")
			} else if err != nil {
				return err
			}
			k.patches.partial = k.patches.partial || err != nil && list.Unfinished
		}
		if list.PageToken != "" && list == open {
			k.report.cut("function", socket.Name, "waiting calls")
		} else if list.PageToken != "" {
			k.report.cut("function", socket.Name, "recent calls")
		}
	}
	if open.Unfinished && open.PageToken != "" {
		k.patches.partial = true
		k.c.Notef("warning: the oldest open calls of %s were not replayed, and may need a patch; raise --limit", socket.Name)
	}
	return nil
}

func (k *checking) isOverridden(socket *messages.RecordedSocket) bool {
	return slices.ContainsFunc(k.processor.Code.Overrides, func(o *messages.Override) bool { return o.Function == socket.Function })
}

func (k *checking) checkCall(ctx context.Context, r *messages.Recording, waiting, replays, results *sampleGroup) error {
	call, ended := r.Call, recording.HasEnded(r)
	s := sample{id: call.Id, old: messages.RepositoryCommit(r.Code.Commit) != messages.RepositoryCommit(k.processor.Code.Commit), timeout: sampleTimeout}
	if !ended && call.Kind.Durable() && len(r.Turns) > 0 {
		k.waitingDurable, s.moves = call.Id, messages.IsVersion(k.processor.Code.Commit)
	}
	if ended && call.Started > 0 && !call.Kind.Durable() {
		s.timeout += slowerHere * time.Duration(call.Finished-call.Started) * time.Microsecond
	}
	switch {
	case call.Kind.IsStep(): // its function is checked instead
	case !ended && len(r.Turns) == 0 && r.Pinned:
		k.report.skip("waiting call", "pinned to a commit")
	case !ended && len(r.Turns) == 0:
		s.old, s.examine = false, func(ctx context.Context, e *examiner) ([]problem, error) { return e.fit(ctx, r) }
		return k.examine(ctx, waiting, s)
	case call.Attempts == 0 || call.Kind.Durable() && len(r.Turns) == 0:
		k.report.skip("call", "that did not run")
	case r.LaterState && call.Kind.Durable():
		k.report.skip("completed durable method", "whose first state is gone")
	case r.LaterState:
		k.report.skip("completed method", "whose state is gone")
	case !call.Kind.Durable() && call.State == "failed" && call.Workflow == "" && call.Error.GetTraceback() == "":
		k.report.skip("call", "that failed without an exception")
	default:
		s.fatal, s.examine = levelChange, func(ctx context.Context, e *examiner) ([]problem, error) { return e.rerun(ctx, r) }
		if call.Kind.Durable() {
			return k.examine(ctx, replays, s)
		}
		if call.State == "finished" {
			s.fatal = levelError
		}
		return k.examine(ctx, results, s)
	}
	return nil
}

// recordings yields the recordings of the newest calls in a list, up to the limit.
func (k *checking) recordings(ctx context.Context, list *messages.ListCallsRequest) iter.Seq2[*messages.Recording, error] {
	type fetched struct {
		recording *messages.Recording
		err       error
	}
	return func(yield func(*messages.Recording, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		list.NoTotal = true
		for left := k.limit; left > 0; {
			list.Rows = int32(min(left, checkPageRows))
			page, err := k.net.ListLatestCalls(ctx, list)
			if err != nil {
				yield(nil, err)
				return
			}
			var ahead []chan fetched
			for next := 0; next < len(page.Calls) || len(ahead) > 0; ahead = ahead[1:] {
				for ; next < len(page.Calls) && len(ahead) < readAhead; next++ {
					result, id := make(chan fetched, 1), page.Calls[next].Id
					ahead = append(ahead, result)
					go func() {
						r, err := recording.Fetch(ctx, k.net, id)
						result <- fetched{r, err}
					}()
				}
				if got := <-ahead[0]; !yield(got.recording, got.err) {
					return
				}
			}
			if left, list.PageToken = left-len(page.Calls), page.NextPageToken; list.PageToken == "" {
				return
			}
		}
	}
}

// checkStates checks the stored states of a method's class.
func (k *checking) checkStates(ctx context.Context, socket *messages.RecordedSocket) error {
	class, method := messages.SplitMethod(socket.Function)
	var methods []string
	for _, other := range k.processor.Sockets {
		if owner, _ := messages.SplitMethod(other.Function); other.Kind.Method() && owner == class {
			methods = append(methods, other.Function)
		}
	}
	states := k.report.group(strings.TrimSuffix(socket.Name, "."+method), "state")
	maps := k.report.group(states.subject, "map")
	list := &messages.ListActorsRequest{Class: k.processor.Name + "." + class, State: true}
	for left := k.limit; left > 0 && !states.ended; {
		list.Rows = int32(min(left, checkPageRows))
		page, err := rpc.ListActors(ctx, k.net, list)
		if err != nil {
			return err
		}
		for _, actor := range page.Actors {
			s := sample{id: actor.ActorId, class: class, old: actor.Updated < k.processor.Since, timeout: sampleTimeout}
			s.examine = func(ctx context.Context, e *examiner) ([]problem, error) { return e.state(ctx, methods, actor) }
			if err := k.examine(ctx, states, s); err != nil {
				return err
			}
			if err := k.checkMaps(ctx, maps, list.Class, methods, actor, page.Total); err != nil {
				return err
			}
		}
		if left, list.PageToken = left-len(page.Actors), page.NextPageToken; list.PageToken == "" {
			return nil
		}
	}
	if !states.ended { // otherwise the report says that its code was stopped
		k.report.cut("class", states.subject, "actors")
	}
	k.reportUnread(class, states.subject)
	return nil
}

// examine checks a sample with the working files. It repeats a problem on the serving commit, so
// that only the effects of the user's changes can fail the check.
func (k *checking) examine(ctx context.Context, g *sampleGroup, s sample) error {
	if g.ended {
		k.report.skip(g.noun, "of "+g.subject+", after its code was stopped")
		return nil
	}
	problems, ended, err := k.working.run(ctx, s)
	var skip skipped
	if g.ended = ended; errors.As(err, &skip) {
		k.report.skip(g.noun, "of "+g.subject+": "+string(skip))
		return nil
	}
	if err != nil {
		return err
	}
	g.total++
	var before []problem
	repeated := len(problems) > 0 && (!s.old || s.class != "") && !s.isNew && !g.servingEnded && k.servingCode(ctx) != nil
	if repeated {
		if before, g.servingEnded, err = k.serving.run(ctx, s); ctx.Err() != nil { // another error only leaves the problems as they are
			return err
		}
	}
	for _, p := range problems {
		known := slices.ContainsFunc(before, func(other problem) bool { return other.key == p.key })
		if !repeated && s.class != "" && (s.old || p.level == levelChange && k.servingClasses[s.class] != nil) {
			known = !k.causes(s.class, p)
		}
		switch {
		case s.old && s.class != "" && !known:
			p.level = levelChange // earlier releases passed this, so only --strict fails
		case s.old:
			p = s.excuseOld(p)
		case known:
			p.level, p.excuse = levelNote, "also with the serving commit"
		}
		g.add(p, s.id)
	}
	return nil
}

// excuseOld turns a problem from before the serving commit into a note.
func (s sample) excuseOld(p problem) problem {
	if s.moves {
		p.key, p.text, p.withPatches = "open "+p.key, p.text+"; the call is open, and moves to this code once its version has no node", p.level
	}
	p.level, p.excuse = levelNote, "from before the serving commit"
	return p
}
