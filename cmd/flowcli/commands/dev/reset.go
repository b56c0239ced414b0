package dev

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

// After --replace, a processor that spawn deployed looks like one that dev created. These keys of the
// private repository's git configuration record the difference.
const (
	spawnedPrefix = worktree.SpawnedPrefix
	tracksSpawned = "flow.tracked" // those keys are complete
)

// letterBatch is the limit of dead letters in one request.
const letterBatch = 256

// processors returns the processors that run the directory's working files or its commits.
func (d *development) processors(ctx context.Context) (found []*messages.Object, err error) {
	all, err := d.listProcessors(ctx)
	return slices.DeleteFunc(all, func(o *messages.Object) bool {
		return !d.runsSaves(o) && !worktree.HasSavesOf(worktree.FileURL(d.store), o.GetProcessor().GetGitrepo())
	}), err
}

func (d *development) runsSaves(o *messages.Object) bool {
	return o.GetProcessor().GetGitrepo() == worktree.FileURL(d.store)
}

// recordSpawned records the processors that spawn has deployed. That includes those of unknown origin,
// which exist if the private repository was deleted, or if an earlier release has run --replace.
func (d *development) recordSpawned(ctx context.Context) error {
	all, err := d.listProcessors(ctx)
	if err != nil {
		return err
	}
	_, noSaves := d.git(ctx, "rev-parse", "--verify", "HEAD")
	unknown := d.setting(ctx, tracksSpawned) == "" && (noSaves != nil || d.setting(ctx, hasReplaced) != "")
	for _, o := range all {
		// In a monorepo, --replace can also apply to a processor of a repository above the directory.
		// It can also apply to that of a moved directory, in which --replace has run.
		repository := o.GetProcessor().GetGitrepo()
		moved := !d.runsSaves(o) && worktree.IsGone(repository) && !worktree.IsAbandoned(ctx, o)
		if unknown && d.runsSaves(o) || !worktree.IsStore(repository) || moved {
			if _, err := d.git(ctx, "config", spawnedPrefix+o.Id, "true"); err != nil {
				return err
			}
		}
	}
	_, err = d.git(ctx, "config", tracksSpawned, "true")
	return err
}

// resettable returns the processors that a reset deletes. It returns an error if spawn has deployed one of them.
func (d *development) resettable(ctx context.Context) ([]*messages.Object, error) {
	all, err := d.processors(ctx)
	all = slices.DeleteFunc(all, func(o *messages.Object) bool {
		p := o.GetProcessor()
		prefix := p.AppPrefix
		if p.App == "" && strings.HasSuffix(o.Name, p.Module) {
			prefix = strings.TrimSuffix(o.Name, p.Module)
		}
		return strings.TrimSuffix(prefix, ".") != strings.TrimSuffix(d.prefix, ".") || d.module != "" && p.Module != d.module
	})
	for _, o := range all {
		if !d.runsSaves(o) || d.setting(ctx, spawnedPrefix+o.Id) != "" {
			reason := "flowcli spawn has deployed it"
			if d.runsSaves(o) {
				reason = "flowcli spawn may have deployed it"
			}
			return nil, messages.Errorf(messages.Conflict, "reset", "processor "+o.Name, "%s, so nothing was deleted", reason).WithHint("%s", d.besideOrDelete(o.Name))
		}
	}
	return all, err
}

// reset deletes processors with their calls and state.
func (d *development) reset(ctx context.Context, processors []*messages.Object) error {
	network, err := d.c.Connect()
	if err != nil {
		return err
	}
	if len(processors) == 0 {
		d.c.Notef("Nothing to reset: flowcli dev has no processor for this project")
	}
	d.stopListening()
	d.running, d.stored, d.served = "", "", false
	for _, o := range processors {
		contents, err := contentsOf(ctx, network, calls.ForDisplay(d.c, network), o)
		if err == nil {
			err = deleteProcessor(ctx, network, o)
		}
		if err != nil {
			return err
		}
		d.c.Notef("Deleted processor %s, with %s", o.Name, contents)
	}
	return d.awaitDeletions(ctx)
}

// deleteProcessor also drops the processor's dead letters, which would otherwise outlive it.
func deleteProcessor(ctx context.Context, network *client.Client, processor *messages.Object) error {
	var letters []string
	for o, err := range network.All(ctx, messages.Kind_KIND_SOCKET, "processor="+processor.Name) {
		if err != nil {
			return err
		}
		for request := (&messages.ListDeadRequest{Socket: o.Id, Rows: letterBatch}); ; {
			page, err := network.ListDead(ctx, request)
			if err != nil && !errors.Is(err, messages.NotFound) {
				return err
			}
			for _, letter := range page.GetLetters() {
				letters = append(letters, letter.GetCall().GetId())
			}
			if request.PageToken = page.GetNextPageToken(); request.PageToken == "" {
				break
			}
		}
	}
	if _, err := network.Delete(ctx, processor.Kind, processor.Id, true); err != nil {
		return err
	}
	for batch := range slices.Chunk(letters, letterBatch) {
		if _, err := network.DropDead(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// contentsOf describes what is deleted with a processor.
func contentsOf(ctx context.Context, network *client.Client, list calls.Lister, processor *messages.Object) (string, error) {
	var sockets, calls, actors int64
	counted := map[string]bool{}
	for o, err := range network.All(ctx, messages.Kind_KIND_SOCKET, "processor="+processor.Name) {
		if err != nil {
			return "", err
		}
		open, err := list(ctx, &messages.ListCallsRequest{Socket: o.Id, Unfinished: true, Rows: 1})
		sockets, calls = sockets+1, calls+open.GetTotal()
		if class, _ := messages.SplitMethod(o.GetSocket().Function); err == nil && o.GetSocket().Kind.Method() && !counted[class] {
			var page *messages.ListActorsResponse
			page, err = network.ListActors(ctx, &messages.ListActorsRequest{Class: strings.TrimSuffix(o.Name, o.GetSocket().Function) + class, Rows: 1})
			actors, counted[class] = actors+page.GetTotal(), true
		}
		if err != nil && !errors.Is(err, messages.NotFound) {
			return "", err
		}
	}
	return fmt.Sprintf("%s, %s and the state of %s", view.Counted(sockets, "socket"), view.Counted(calls, "unfinished call"), view.Counted(actors, "actor")), nil
}

// awaitDeletions waits until the names of deleted processors are free, or for at most slowStart.
func (d *development) awaitDeletions(ctx context.Context) error {
	for began := time.Now(); time.Since(began) < slowStart; time.Sleep(readyPoll) {
		all, err := d.listProcessors(ctx)
		if err != nil || !slices.ContainsFunc(all, func(o *messages.Object) bool { return o.Status == "deleting" }) {
			return err
		}
	}
	return nil
}

// allProcessors returns all processors of the network.
func allProcessors(ctx context.Context, c *cli.CLI) (all []*messages.Object, err error) {
	net, err := c.Connect()
	if err != nil {
		return nil, err
	}
	_, err = cli.ForEachObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_PROCESSOR}, cli.MaxListed, func(o *messages.Object) { all = append(all, o) })
	return all, err
}
