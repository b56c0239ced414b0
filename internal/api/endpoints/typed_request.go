package endpoints

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// TypedRequest returns the request that calls a socket, which needs no endpoint. It returns an error of
// the kind Invalid if an argument does not have its declared type.
func (s *Service) TypedRequest(ctx context.Context, socket string, arguments *messages.Arguments) (*messages.RunRequest, error) {
	f := function{socket: socket}
	if err := s.reads.View(ctx, func(view kv.View, _ uint64) error {
		if o, ok := model.Get(view, messages.Kind_KIND_SOCKET, socket); ok {
			if task, ok := model.TaskOf(view, o); ok {
				f.parameters = slices.DeleteFunc(slices.Clone(model.TaskArguments(view, task.Id)), model.GivenByWorker)
			}
		}
		return nil
	}); err != nil {
		return nil, err
	}
	if wrong := f.check(arguments); wrong != nil {
		return nil, messages.Errorf(messages.Invalid, "call", "socket "+socket, "%v", wrong)
	}
	return f.runRequest(arguments), nil
}
