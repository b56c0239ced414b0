// Package python embeds the source reader for Python modules.
package python

import _ "embed" // for Parser

// Parser is the script that lists the functions in a module's source code.
//
//go:embed flow_runner/parser.py
var Parser string
