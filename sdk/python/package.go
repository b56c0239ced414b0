// Package python embeds the Python package elasticcode, which the node provides to its workers.
package python

import "embed"

// Package contains the package's source files.
//
//go:embed elasticcode/*.py elasticcode/*/*.py
var Package embed.FS
