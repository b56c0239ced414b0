package apply

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// Command is a type of command with the function that carries it out. That must not
// have written anything when it refuses.
type Command struct {
	Type messages.CommandType
	Do   func(ctx *Context, command proto.Message) (*messages.Reply, *messages.Error)
}

// On says which function carries out a command: the one that takes it.
func On[M proto.Message](do func(*Context, M) (*messages.Reply, *messages.Error)) Command {
	var none M
	kind, _ := messages.TypeOf(none)
	return Command{kind, func(ctx *Context, command proto.Message) (*messages.Reply, *messages.Error) {
		return do(ctx, command.(M))
	}}
}

// Always is On for a command that is never refused.
func Always[M proto.Message](do func(*Context, M) *messages.Reply) Command {
	return On(func(ctx *Context, command M) (*messages.Reply, *messages.Error) { return do(ctx, command), nil })
}
