//go:build plant

package boltlog

import "github.com/elasticcode/flow/internal/fault/plant"

var noSync = plant.On(plant.AckBeforeFsync)
