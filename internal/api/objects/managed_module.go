package objects

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/code/pydef"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

// needsImport reports whether only a worker can complete the parser's list of a module's functions.
func needsImport(functions []*messages.Function) bool {
	return setting.UsesTopics(functions) || slices.ContainsFunc(functions, func(f *messages.Function) bool { return f.IsPlaceholder() || setting.IsComputed(f) })
}

// declaresClasses reports whether only a worker can describe a function's types, and warn of unsupported ones.
func declaresClasses(f *messages.Function) bool {
	parameters, result := pydef.Converted(f)
	return len(parameters) > 0 || result
}

func withoutPlaceholders(functions []*messages.Function) []*messages.Function {
	return slices.DeleteFunc(slices.Clone(functions), (*messages.Function).IsPlaceholder)
}

// declareSockets adds the parser's manifest to a command that turns manage_sockets on.
func (o *Service) declareSockets(ctx context.Context, command proto.Message) (err error) {
	switch m := command.(type) {
	case *messages.Create:
		// Code with topics must not run before a worker has reported them.
		if p := m.Object.GetProcessor(); p.GetManageSockets() && !setting.UsesTopics(m.Functions) {
			m.Sockets, err = moduleSockets(p.Module, m.Functions)
			// A worker adds these sockets, because the parser may not have seen their limits.
			m.Sockets = slices.DeleteFunc(m.Sockets, func(s *messages.AppSocket) bool { return s.Socket.GetSharedLimit() != "" })
		}
	case *messages.Update:
		if slices.Contains(m.Fields, apps.ManageSocketsField) {
			err = o.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error {
				m.Sockets = previousSockets(view, m.Name)
				return nil
			})
		}
	case *messages.ApplyChanges:
		for _, one := range m.Changes {
			if update := one.GetUpdate(); update != nil && err == nil {
				err = o.declareSockets(ctx, update)
			}
		}
	}
	return err
}

func moduleSockets(module string, functions []*messages.Function) ([]*messages.AppSocket, error) {
	sockets, err := setting.ModuleSockets(module, functions)
	for _, s := range sockets {
		if err := checkSchedule("read settings of", s.Name, &messages.Object{Spec: &messages.Object_Socket{Socket: s.Socket}}); err != nil {
			return nil, err
		}
	}
	return sockets, err
}

// previousSockets returns the sockets that the code of an existing processor declares.
func previousSockets(view kv.View, name string) (sockets []*messages.AppSocket) {
	processor, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, name)
	for _, o := range model.Tasks(view, processor.GetId()) {
		task := o.GetTask()
		declared, _ := setting.ModuleSockets(task.Module, []*messages.Function{{Name: task.Function, Kind: task.Kind, Settings: task.Settings}}) // invalid settings were never applied
		if !task.Retired {
			sockets = append(sockets, declared...)
		}
	}
	return sockets
}
