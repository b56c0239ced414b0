//go:build !plant

package pebblekv

import "github.com/cockroachdb/pebble/v2/vfs"

func disk() vfs.FS { return vfs.Default }
