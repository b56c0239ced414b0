// Package python embeds the modules of the Python runner, so that flowcli can import an app as a
// worker does.
package python

import "embed"

// Modules contains the package flow_runner.
//
//go:embed flow_runner/*.py
var Modules embed.FS

// Parser is the script that lists the functions in a module's source code.
//
//go:embed flow_runner/parser.py
var Parser string
