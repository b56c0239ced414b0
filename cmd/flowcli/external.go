package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// This file has what spawn, rollback and explain do differently for external processors.

func errExternal(name string) error {
	return messages.Errorf(messages.Conflict, "spawn", "processor "+name, "the processor's external nodes bring its code").
		WithHint("deploy a new image instead; to change settings, or to move back with --external no -g URL, use flowcli update processor %s", name)
}

// spawnExternal handles --prefix and --prune, which need no code.
func (s *spawning) spawnExternal(cmd *cobra.Command) error {
	given := cmd.Flags().Changed
	if !s.prune && !given("prefix") || len(s.paths) > 0 || slices.ContainsFunc([]string{"app", "django", "celery", "queue", "queues", "env-file"}, given) {
		return errExternal(s.processor.Name)
	}
	if given("prefix") {
		if err := s.setExternalPrefix(cmd.Context()); err != nil {
			return err
		}
	}
	if s.prune {
		return s.pruneExternal(cmd.Context())
	}
	return s.print()
}

// setExternalPrefix sets the prefix of a processor that has no code yet.
func (s *spawning) setExternalPrefix(ctx context.Context) error {
	o, p := s.processor, s.processor.GetProcessor()
	if p.AppPrefix != s.prefix {
		p.AppPrefix = s.prefix
		if _, err := s.net.Update(ctx, &messages.UpdateRequest{Kind: o.Kind, Name: o.Name, Object: o, Fields: []string{"processor.app_prefix"}}); err != nil {
			return err
		}
	}
	s.c.notef("processor %s: the socket prefix is %q", o.Name, s.prefix)
	return nil
}

// pruneExternal deletes the sockets of the functions that the current version lacks.
func (s *spawning) pruneExternal(ctx context.Context) error {
	retired, err := s.retiredFunctions(ctx)
	if err != nil {
		return err
	}
	sockets, err := s.socketsThere(ctx)
	for _, o := range sockets {
		if !retired[o.GetSocket().GetFunction()] {
			s.sockets = append(s.sockets, o.Name)
		} else if _, refused := s.net.Delete(ctx, o.Kind, o.Name, s.force); refused != nil {
			err = errors.Join(err, refused)
		} else {
			s.c.notef("socket %s: deleted", o.Name)
		}
	}
	if err != nil {
		return err
	}
	slices.Sort(s.sockets)
	return s.print()
}

// noteVersionRollback reports a rollback. It does not wait, because only the user can start the nodes.
func (c *cli) noteVersionRollback(ctx context.Context, net *client.Client, changed *messages.ObjectResponse) error {
	now, err := net.Get(ctx, changed.Object.Kind, changed.Object.Id)
	if err != nil {
		return err
	}
	for _, v := range now.Versions[:min(len(now.Versions), 1)] {
		if v.State == messages.VersionCurrent {
			c.notef("processor %s: rolled back; version %s is current", now.Object.Name, v.Version)
		} else {
			c.notef("processor %s: rolling back to version %s; %s", now.Object.Name, v.Version, v.Reason)
		}
	}
	c.notef("also roll back the image on your platform")
	return c.changed(changed)
}

// versionLines describes the versions that have nodes or calls, and the newest, current and previous ones.
func (s *diagnosis) versionLines() (lines [][2]string) {
	p := s.processor.GetProcessor()
	for i, v := range s.versions {
		if len(v.Nodes) == 0 && v.Pinned == 0 && (!p.External || i > 0 && v.State != messages.VersionCurrent && v.Version != p.PreviousCommit) {
			continue
		}
		text := short(v.Version) + ": " + v.State + ", no nodes"
		if len(v.Nodes) > 0 {
			text = fmt.Sprintf("%s: %s, %s (%s)", v.Version, v.State, display.Counted(int64(len(v.Nodes)), "node"), display.List(v.Nodes))
		}
		if v.Pinned > 0 {
			text += fmt.Sprintf(", %s, %d stalled", display.Counted(v.Pinned, "pinned call"), v.Stalled)
		}
		if v.Reason != "" {
			text += "; " + v.Reason
		}
		if lines = append(lines, [2]string{"version", text}); v.Warning != "" {
			lines = append(lines, [2]string{"warning", v.Warning})
		}
		if v.Stalled > 0 && len(v.Nodes) == 0 && v.State != messages.VersionCurrent && messages.IsVersion(v.Version) {
			lines = append(lines, [2]string{s.say("fix", "do"), "start that image with: flow-node worker --pinned-only"})
		}
	}
	return lines
}

// versionMembers is versionLines for structured output, with all versions.
func (s *diagnosis) versionMembers() document.Object {
	var all []document.Object
	for _, v := range s.versions {
		all = append(all, document.Object{{Name: "version", Value: v.Version}, {Name: "state", Value: v.State}, {Name: "reason", Value: orNull(v.Reason)},
			{Name: "nodes", Value: append([]string{}, v.Nodes...)}, {Name: "ready", Value: int64(v.Ready)}, {Name: "pinned", Value: v.Pinned},
			{Name: "stalled", Value: v.Stalled}, {Name: "warning", Value: orNull(v.Warning)}})
	}
	if all == nil {
		return nil
	}
	return document.Object{{Name: "versions", Value: all}}
}
