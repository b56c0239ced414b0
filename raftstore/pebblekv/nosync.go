//go:build plant

package pebblekv

import (
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/elasticcode/flow/internal/fault/plant"
)

func disk() vfs.FS {
	if plant.On(plant.AckBeforeFsync) {
		return unsynced{vfs.Default}
	}
	return vfs.Default
}
