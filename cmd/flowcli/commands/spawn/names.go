package spawn

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// withModuleHint adds the module name to an error that was caused by passing a file path.
func withModuleHint(err error, typed string) error {
	file := path.Clean(typed)
	if slices.ContainsFunc(messages.Languages, func(l messages.Language) bool { return slices.Contains(l.Endings, path.Ext(file)) }) {
		file = strings.TrimSuffix(file, path.Ext(file))
	}
	dotted := strings.ReplaceAll(file, "/", ".")
	if dotted == typed || slices.Contains(strings.Split(dotted, "."), "") || !errors.Is(err, messages.Invalid) && !errors.Is(err, messages.NotFound) {
		return err
	}
	return command.WithHint(err, "module names use dots and have no file extension: -m "+dotted)
}

// socketsFree returns an error if another processor has a socket with one of the names.
func (s *spawning) socketsFree(ctx context.Context, functions []string) error {
	wanted := map[string]bool{}
	for _, function := range functions {
		wanted[s.socketOf(function)] = true
	}
	var taken []*messages.Object
	_, err := cli.ForEachObject(ctx, s.net, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET}, cli.MaxListed, func(o *messages.Object) {
		if wanted[o.Name] {
			taken = append(taken, o)
		}
	})
	if err != nil || len(taken) == 0 {
		return err
	}
	there, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name)
	if err != nil && !errors.Is(err, messages.NotFound) {
		return err
	}
	called := cli.NewNameCache(s.net).Lookup(ctx)
	for _, o := range taken {
		if owner := o.GetSocket().GetProcessor(); owner != there.GetObject().GetId() && owner != s.processor.Name {
			name := called(messages.Kind_KIND_PROCESSOR, owner)
			return messages.Errorf(messages.Conflict, "spawn", "processor "+s.processor.Name, "the socket name %s is already used by processor %s", o.Name, name).
				WithHint("use --prefix NAME to get different socket names, or update the other processor: flowcli spawn -n %s …", name)
		}
	}
	return nil
}

// settlePrefix infers an existing processor's prefix from its sockets.
func (s *spawning) settlePrefix(ctx context.Context) error {
	if s.prefix != "" {
		return nil
	}
	if _, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name); errors.Is(err, messages.NotFound) {
		return nil
	}
	there, err := s.socketsThere(ctx)
	for _, o := range there {
		if prefix, ok := strings.CutSuffix(o.Name, "."+s.socketOf(o.GetSocket().GetFunction())); ok {
			s.prefix = prefix + "."
			break
		}
	}
	return err
}

func (s *spawning) socketOf(function string) string {
	if _, builtin := messages.BuiltinOf(s.processor.GetProcessor().GetGitrepo()); builtin { // many connections have the same module
		return s.processor.Name + "." + function
	}
	return s.prefix + s.processor.GetProcessor().GetModule() + "." + function
}

// publicFunctions returns the functions that get sockets, in source order.
func publicFunctions(found *messages.InspectResponse) []string {
	var list []string
	for _, f := range found.Functions {
		if !strings.HasPrefix(f.Name, "_") {
			list = append(list, f.Name)
		}
	}
	return list
}
