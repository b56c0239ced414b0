//go:build !linux

package wallog

import "github.com/hashicorp/raft-wal/types"

func syncData(f types.WritableFile) error { return f.Sync() }
