package config

import "github.com/elasticcode/flow/messages"

// Installation is the app that is installed beside an external node.
type Installation struct {
	Environment messages.Environment
	Arguments   []string // of a Go program
	MaxCalls    int64    // replaces the processor's setting, unless it is 0
}
