package spawn

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

// codeSettings holds the socket settings from a function's decorator, and the paths of their fields.
type codeSettings struct {
	socket *messages.Socket
	paths  []string
}

// settingsIn parses the settings in the decorators of a module's function.
func settingsIn(function, source string, reported ...*messages.Setting) (said codeSettings, err error) {
	f := &messages.Function{Name: function, Settings: objects.DeclaredSettings(reported, source)}
	if strings.Contains(function, ".") {
		f.Kind = messages.FunctionKind_FUNCTION_METHOD
	}
	if err := setting.CheckUnnamed(f); err != nil {
		return said, err
	}
	said.socket, said.paths, err = setting.Declared(f)
	return said, err
}

// settle returns the socket fields to update, which are those that still match the previous code. It
// also returns the manually set fields that differ from the new code.
func settle(o *messages.Object, before, now codeSettings) (paths, manual []string) {
	for _, path := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(before.paths, now.paths)))) {
		has, said, says := onlyField(o.GetSocket(), path), onlyField(before.socket, path), onlyField(now.socket, path)
		switch {
		case proto.Equal(has, says):
		case proto.Equal(has, said):
			paths = append(paths, path)
		default:
			manual = append(manual, path)
		}
	}
	return paths, manual
}

// onlyField returns a socket that has only the given field of s.
func onlyField(s *messages.Socket, path string) *messages.Socket {
	one := &messages.Socket{}
	copyField(one, s, path)
	return one
}

func copyField(to, from *messages.Socket, path string) {
	f := to.ProtoReflect().Descriptor().Fields().ByName(protoreflect.Name(strings.TrimPrefix(path, "socket.")))
	if to.ProtoReflect().Clear(f); from.ProtoReflect().Has(f) {
		to.ProtoReflect().Set(f, from.ProtoReflect().Get(f))
	}
}

// readSettings reads the decorator settings of the new code and of the running code.
func (s *spawning) readSettings(ctx context.Context, found *messages.InspectResponse) (err error) {
	s.before, s.now = map[string]codeSettings{}, map[string]codeSettings{}
	for _, f := range found.Functions {
		if found.NeedsImport && setting.IsComputed(f) { // a worker reports its settings
			continue
		}
		if s.now[f.Name], err = settingsIn(f.Name, f.Source, f.Settings...); err != nil {
			return err
		}
		if err := checkKeySettings(f, s.now[f.Name].socket); err != nil {
			return err
		}
		if err := s.checkSettings(ctx, f.Name, s.now[f.Name].socket); err != nil {
			return err
		}
	}
	if _, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name); errors.Is(err, messages.NotFound) {
		return nil
	}
	_, err = cli.ForEachObject(ctx, s.net, &messages.ListRequest{Kind: messages.Kind_KIND_TASK, Filter: "processor=" + s.processor.Name}, cli.MaxListed, func(o *messages.Object) {
		s.before[o.GetTask().GetFunction()], _ = settingsIn(o.GetTask().GetFunction(), o.GetTask().GetSource(), o.GetTask().GetSettings()...)
	})
	return err
}

// changesSettings reports whether the new code changes the settings of an existing function.
func (s *spawning) changesSettings() bool {
	for function, now := range s.now {
		if before, exists := s.before[function]; exists && !proto.Equal(before.socket, now.socket) {
			return !s.processor.GetProcessor().HasManifest()
		}
	}
	return false
}

// checkSettings validates a schedule early.
func (s *spawning) checkSettings(ctx context.Context, function string, said *messages.Socket) error {
	const op = "read settings of"
	if said.Cron != "" && said.Interval > 0 {
		return messages.Errorf(messages.Invalid, op, function, "cron and interval cannot be used together").WithHint("remove one of them")
	}
	if said.Cron == "" && said.Timezone == "" {
		return nil
	}
	_, err := rpc.PreviewSchedule(ctx, s.net,
		&messages.PreviewScheduleRequest{Cron: cmp.Or(said.Cron, "@daily"), Timezone: said.Timezone})
	var refused *messages.Error
	if errors.As(err, &refused) && errors.Is(err, messages.Invalid) {
		return messages.Errorf(messages.Invalid, op, function, "%s", refused.Reason).WithHint("%s", refused.Hint)
	}
	return nil
}

// checkKeySettings is like checkSettings for the settings per key.
func checkKeySettings(f *messages.Function, declared *messages.Socket) error {
	const op = "read settings of"
	socket := proto.CloneOf(declared)
	socket.Kind, socket.Batch = f.Kind, messages.BatchSize(f.Settings)
	if refusal := socket.CheckKeySettings(op, f.Name); refusal != nil {
		return refusal
	}
	argument, _, _ := strings.Cut(socket.Per, ".")
	if argument == "" || socket.Batch > 0 || slices.ContainsFunc(f.Parameters, func(p *messages.Parameter) bool {
		return p.Name == argument || p.Kind == messages.ArgumentKind_VAR_KEYWORD
	}) {
		return nil
	}
	return messages.Errorf(messages.Invalid, op, f.Name, "the setting per=%s must refer to an argument, but the function has no argument %q", socket.Per, argument)
}

// applySettings updates an existing socket with the settings in the code.
func (s *spawning) applySettings(ctx context.Context, o *messages.Object) error {
	now, exists := s.now[o.GetSocket().GetFunction()]
	if !exists || s.canary { // it remains for pinned calls, or the network applies them at the promotion
		return nil
	}
	paths, manual := settle(o, s.before[o.GetSocket().GetFunction()], now)
	for _, path := range manual {
		s.c.Notef("socket %s: kept the manually set %s, which differs from the code", o.Name, strings.TrimPrefix(path, "socket."))
	}
	if len(paths) == 0 {
		return nil
	}
	_, err := s.net.Update(ctx, &messages.UpdateRequest{Kind: messages.Kind_KIND_SOCKET, Name: o.Name, Fields: paths,
		Object: &messages.Object{Spec: &messages.Object_Socket{Socket: now.socket}}})
	if err == nil {
		s.c.Notef("socket %s: updated with the settings in the code", o.Name)
	}
	return err
}
