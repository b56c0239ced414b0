package apply

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// Command pairs a command type with its handler. A handler that rejects a command must not have
// written anything.
type Command struct {
	Type messages.CommandType
	Do   func(ctx *Context, command proto.Message) (*messages.Reply, *messages.Error)
}

// On returns the Command for a handler. The handler's parameter determines the command type.
func On[M proto.Message](do func(*Context, M) (*messages.Reply, *messages.Error)) Command {
	var none M
	kind, _ := messages.TypeOf(none)
	return Command{kind, func(ctx *Context, command proto.Message) (*messages.Reply, *messages.Error) {
		return do(ctx, command.(M))
	}}
}

// Always is like On for a command that is never rejected.
func Always[M proto.Message](do func(*Context, M) *messages.Reply) Command {
	return On(func(ctx *Context, command M) (*messages.Reply, *messages.Error) { return do(ctx, command), nil })
}
