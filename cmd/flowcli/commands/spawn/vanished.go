package spawn

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// settleVanished looks, before anything is changed, for sockets of the
// processor whose function the new code lacks: the update would be refused
// because of them. It refuses with the commands that delete them. With --prune,
// the update deletes them.
func (s *spawning) settleVanished(ctx context.Context, found *messages.InspectResponse) error {
	there, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name)
	if errors.Is(err, messages.NotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if p := there.Object.GetProcessor(); p.RolledBack && p.ResolvedCommit == found.Commit && !s.prune {
		return nil // the network keeps what the rollback has retired
	}
	mine, err := s.socketsThere(ctx)
	if err != nil {
		return err
	}
	vanished := slices.DeleteFunc(slices.Clone(mine), func(o *messages.Object) bool {
		return slices.ContainsFunc(found.Functions, func(f *messages.Function) bool { return f.Name == o.GetSocket().GetFunction() })
	})
	if len(vanished) == 0 {
		return nil
	}
	if s.prune {
		info, err := s.net.Network(ctx)
		if err != nil {
			return err
		}
		if info.FeatureLevel >= messages.Level080 { // otherwise the sockets must be deleted first
			s.pruning = vanished
			return nil
		}
	}
	pinned, err := s.hasPinnedCalls(ctx, mine)
	if err != nil {
		return err
	}
	if pinned {
		return s.keepFor(ctx, "durable calls", vanished, found)
	}
	needed, vanished, err := s.splitByWorkflows(ctx, vanished)
	if err != nil {
		return err
	}
	if err := s.removeVanished(ctx, vanished, found); err != nil {
		return err
	}
	return s.keepFor(ctx, "workflows", needed, found)
}

// deletionTimeout limits the wait for a pruned socket to disappear. It stays while it has calls.
const deletionTimeout = 10 * time.Second

// reportPruned reports what an update has done with the sockets of removed functions.
func (s *spawning) reportPruned(ctx context.Context) error {
	until := time.Now().Add(deletionTimeout)
	for _, o := range s.pruning {
		there, err := s.net.Get(ctx, o.Kind, o.Id)
		for err == nil && there.Object.GetSocket().GetDeleting() && time.Now().Before(until) {
			time.Sleep(deletionTimeout / 200)
			there, err = s.net.Get(ctx, o.Kind, o.Id)
		}
		switch {
		case errors.Is(err, messages.NotFound) || there.GetObject().GetSocket().GetDeleting():
			s.notePruned(o)
		case err != nil:
			return err
		case s.canary || s.noWait:
			s.c.Notef("socket %s: kept until the new code serves", o.Name)
		default:
			s.noteKept(o, "durable calls or workflows")
		}
	}
	return nil
}

func (s *spawning) notePruned(socket *messages.Object) {
	s.c.Notef("socket %s: deleted because its function is no longer in the module", socket.Name)
}

// splitByWorkflows separates the sockets that open workflows have steps of from the others.
func (s *spawning) splitByWorkflows(ctx context.Context, sockets []*messages.Object) (needed, others []*messages.Object, err error) {
	for _, o := range sockets {
		got, err := rpc.GetObject(ctx, s.net, &messages.GetRequest{Kind: o.Kind, Name: o.Name, Pins: true})
		switch {
		case err != nil:
			return nil, nil, err
		case got.Pinned:
			needed = append(needed, o)
		default:
			others = append(others, o)
		}
	}
	return needed, others, nil
}

// removeVanished deletes sockets that nothing needs, or returns an error without --prune.
func (s *spawning) removeVanished(ctx context.Context, vanished []*messages.Object, found *messages.InspectResponse) error {
	if len(vanished) == 0 {
		return nil
	}
	if s.prune {
		err := s.checkRemovedClasses(ctx, vanished, found)
		if err == nil {
			err = s.pruned(ctx, vanished)
		}
		return s.withPrunedTotals(ctx, err, vanished, found)
	}
	var names, commands []string
	for _, o := range vanished {
		names = append(names, o.Name)
		commands = append(commands, "flowcli delete socket "+o.Name)
	}
	prunes := "to delete the sockets, spawn with --prune or run: "
	if s.WorkingFiles {
		prunes = "to delete the sockets, run this and then save again: "
	}
	return messages.Errorf(messages.Conflict, "spawn", "processor "+s.processor.Name, "cannot update to commit %s: it removes functions that are still deployed as sockets: %s",
		view.ShortHash(found.Commit), strings.Join(names, ", ")).
		WithHint("nothing was changed; %s%s", prunes, strings.Join(commands, "; "))
}

// withPrunedTotals adds to a refusal, which is about one socket or class, what --force would destroy in
// all vanished sockets.
func (s *spawning) withPrunedTotals(ctx context.Context, refusal error, vanished []*messages.Object, found *messages.InspectResponse) error {
	if s.force || !errors.Is(refusal, messages.Conflict) || len(vanished) == 1 && !vanished[0].GetSocket().GetKind().Method() {
		return refusal
	}
	var unfinished, actors int64
	counted := map[string]bool{}
	for _, o := range vanished {
		open, err := calls.ForDisplay(s.c, s.net)(ctx, &messages.ListCallsRequest{Socket: o.Id, Unfinished: true, Rows: 1})
		if err != nil && !errors.Is(err, messages.NotFound) { // an empty socket may already be deleted
			return refusal
		}
		unfinished += open.GetTotal()
		if class := removedClass(o, found); class != "" && !counted[class] {
			page, err := s.net.ListActors(ctx, &messages.ListActorsRequest{Class: s.processor.Name + "." + class, Rows: 1})
			if err != nil && !errors.Is(err, messages.NotFound) {
				return refusal
			}
			actors, counted[class] = actors+page.GetTotal(), true
		}
	}
	_, hint := cli.SplitError(refusal)
	return command.WithHint(refusal, fmt.Sprintf("%s. For all removed functions, --force would destroy %s, %s, and any plugs and named schedules",
		hint, view.Counted(unfinished, "unfinished call"), view.Counted(actors, "actor")))
}

// removedClass returns the class of a socket's method if new code lacks that class, and otherwise "".
func removedClass(socket *messages.Object, found *messages.InspectResponse) string {
	class, _ := messages.SplitMethod(socket.GetSocket().GetFunction())
	if !socket.GetSocket().GetKind().Method() || slices.ContainsFunc(found.Functions, func(f *messages.Function) bool { return strings.HasPrefix(f.Name, class+".") }) {
		return ""
	}
	return class
}

// hasPinnedCalls reports whether one of the sockets has an open durable call, which may still call
// functions of the code that it started on.
func (s *spawning) hasPinnedCalls(ctx context.Context, sockets []*messages.Object) (bool, error) {
	for _, o := range sockets {
		if !o.GetSocket().GetKind().Durable() {
			continue
		}
		open, err := s.net.ListLatestCalls(ctx, &messages.ListCallsRequest{Socket: o.Id, Unfinished: true, Ascend: true, Rows: messages.MaxPageRows, NoTotal: true})
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(open.Calls, func(call *messages.CallInfo) bool { return call.Attempts > 0 }) {
			return true, nil
		}
	}
	return false, nil
}

// keepFor keeps the sockets of removed functions. With --prune, it deletes those that an earlier
// spawn kept, if the network reports that nothing needs them.
func (s *spawning) keepFor(ctx context.Context, users string, vanished []*messages.Object, found *messages.InspectResponse) error {
	for _, o := range vanished {
		task, err := s.net.Get(ctx, messages.Kind_KIND_TASK, o.GetSocket().GetTask())
		if err != nil {
			return err
		}
		if s.prune && task.Object.GetTask().GetRetired() {
			if err := s.checkRemovedClasses(ctx, []*messages.Object{o}, found); err != nil {
				return err
			}
			if err := s.pruned(ctx, []*messages.Object{o}); err == nil {
				continue
			} else if !errors.Is(err, messages.Conflict) {
				return err
			}
		}
		s.noteKept(o, users)
	}
	return nil
}

// noteKept reports a socket whose function was removed. Pinned calls can still use a task, but not a method.
func (s *spawning) noteKept(socket *messages.Object, users string) {
	if socket.GetSocket().GetKind().Method() {
		s.c.Notef("warning: the method %s was removed, and actors run only the current code; unfinished %s fail if they call it, "+
			"so deploy it again if they need it, or delete its socket later with spawn --prune", socket.Name, users)
		return
	}
	s.c.Notef("socket %s: its function was removed, but the socket is kept for unfinished %s; delete it later with spawn --prune", socket.Name, users)
}

// notePending warns if the socket of a removed function has reminders or stalled calls, and reports whether
// it has warned.
func (s *spawning) notePending(ctx context.Context, socket *messages.Object) bool {
	method := socket.GetSocket().GetKind().Method()
	pending, err := calls.ForDisplay(s.c, s.net)(ctx, &messages.ListCallsRequest{Socket: socket.Name, Unfinished: method, Stalled: !method, Rows: 1})
	if err != nil || len(pending.Calls) == 0 {
		return false
	}
	what := "stalled calls"
	if method {
		what = "reminders or pending calls"
	}
	s.c.Notef("warning: socket %s is kept, because it has %s (%d), which the new code cannot run; deploy its function again, "+
		"or cancel them with: flowcli delete socket %[1]s --force", socket.Name, what, max(pending.Total, 1))
	return true
}

// checkRemovedClasses returns an error if new code lacks a class whose actors have state. The network
// checks this too, but only after the class's sockets have been deleted.
func (s *spawning) checkRemovedClasses(ctx context.Context, vanished []*messages.Object, found *messages.InspectResponse) error {
	for _, o := range vanished {
		class := removedClass(o, found)
		if s.force || class == "" {
			continue
		}
		actors, err := s.net.ListActors(ctx, &messages.ListActorsRequest{Class: s.processor.Name + "." + class, Rows: 1})
		if err != nil {
			return err
		}
		if actors.Total > 0 {
			return messages.Errorf(messages.Conflict, "spawn", "processor "+s.processor.Name, "removing class %s would delete the state of %s", class, view.Counted(actors.Total, "actor")).
				WithHint("nothing was changed; add --force to delete the state. If you renamed the class, keep its state with @actor(name=%q)", class)
		}
	}
	return nil
}

// pruned deletes sockets; one that holds calls, or that plugs lead to, is
// refused without --force.
func (s *spawning) pruned(ctx context.Context, sockets []*messages.Object) error {
	for _, o := range sockets {
		if _, err := s.net.Delete(ctx, messages.Kind_KIND_SOCKET, o.Name, s.force); err != nil {
			return err
		}
		s.notePruned(o)
	}
	return nil
}

// socketsThere are the processor's sockets.
func (s *spawning) socketsThere(ctx context.Context) (there []*messages.Object, err error) {
	_, err = cli.ForEachObject(ctx, s.net, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET, Filter: "processor=" + s.processor.Name}, cli.MaxListed,
		func(o *messages.Object) { there = append(there, o) })
	return there, err
}
