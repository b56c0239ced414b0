package messages

import (
	"fmt"

	"google.golang.org/protobuf/proto"
)

// CommandType is the number of a command in the log. Each command declares its number and
// properties in the (flow.command) option in commands.proto, from which `make generate` writes
// commands_registry.go.
type CommandType uint16

// description holds the properties from a command's option.
type description struct {
	make       func() proto.Message
	group      CommandGroup
	brings     bool
	bringsIf   func(proto.Message) bool // selects the commands that add data; nil means all
	repeatable bool
}

func (t CommandType) description() (d description) {
	if int(t) < len(commands) {
		d = commands[t]
	}
	return d
}

// Group returns the kind of group whose log holds the command.
func (t CommandType) Group() CommandGroup { return t.description().group }

// Repeatable reports whether a command is safe to log twice.
func (t CommandType) Repeatable() bool { return t.description().repeatable }

// Command is an encoded command in the log.
type Command struct {
	Type CommandType
	Body []byte // protobuf
}

// NewCommand encodes a message as a command.
func NewCommand(m proto.Message) (Command, error) {
	t, ok := TypeOf(m)
	if !ok {
		return Command{}, fmt.Errorf("internal error: cannot encode command: %T is not a command", m)
	}
	body, err := Encode(m)
	if err != nil {
		return Command{}, fmt.Errorf("cannot encode command %T: %w", m, err)
	}
	return Command{t, body}, nil
}

// Decode returns the command's message. An unknown type is an error that must stop the replica,
// which would otherwise diverge.
func (c Command) Decode() (proto.Message, error) { return c.DecodeAfter(nil) }

// DecodeAfter is like Decode, but shares strings that are equal in the previous message, as they
// usually are.
func (c Command) DecodeAfter(before proto.Message) (proto.Message, error) {
	if m, ok := decodeOften(c, before); ok {
		return m, nil
	}
	described := c.Type.description()
	if described.make == nil {
		return nil, fmt.Errorf("cannot decode Raft log entry: type %d is unknown to this version; this node may need an upgrade", c.Type)
	}
	m := described.make()
	if err := proto.Unmarshal(c.Body, m); err != nil {
		return nil, fmt.Errorf("corrupt data: cannot decode Raft log entry of type %d: %w", c.Type, err)
	}
	return m, nil
}

// BringsData reports whether a command adds client data and can be rejected on a full disk. All
// other commands must pass, or space could never be freed.
func (c Command) BringsData() bool {
	d := c.Type.description()
	if !d.brings || d.bringsIf == nil {
		return d.brings
	}
	m, ok := decodeFrom(newReader(c.Body, true), c.Type, nil) // does not copy
	if !ok {
		var err error
		if m, err = c.Decode(); err != nil {
			return false
		}
	}
	return d.bringsIf(m)
}
