// Package setting has the table of the settings of sockets and processors, and parses the settings
// that code declares. The table is generated from messages/model.proto.
package setting

import "github.com/elasticcode/flow/messages"

// Setting describes how users write one field of a socket or a processor.
type Setting struct {
	Name    string   // in snake case
	Aliases []string // other spellings, in snake case
	Field   string   // the path within an Object, such as socket.ratelimit
	Form    messages.SettingOptions_Form
	Choices []string
	Default string // the value if the setting is omitted
	None    string // a value that is the same as omitting the setting
	Topic   string
	Help    string
	Short   string // the short flag, without its dash

	Wide        bool // the field is a 64-bit integer
	InCode      bool // decorators and tags can set it
	Required    bool // `flowcli add` needs the flag
	Fixed       bool // it cannot be changed after the object is created
	UpdateOnly  bool // `flowcli add` does not have the flag
	NoFlag      bool
	NoKey       bool // compose files cannot set it
	NoEffect    bool // it is accepted only for compatibility
	Kept        bool // a compose file that omits it keeps the current value
	SelectsCode bool // a change requires reading the repository
}

// Spellings returns the setting's name, followed by its aliases.
func (s Setting) Spellings() []string { return append([]string{s.Name}, s.Aliases...) }
