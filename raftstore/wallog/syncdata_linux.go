package wallog

import (
	"errors"
	"os"
	"syscall"

	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"
)

// syncData stores what it takes to read the file again, its size included, and not
// when it was changed (fdatasync(2)).
func syncData(f types.WritableFile) error {
	file, ok := f.(*fs.File)
	if !ok {
		return f.Sync()
	}
	for {
		err := syscall.Fdatasync(int(file.Fd()))
		if err == nil {
			return nil
		}
		if !errors.Is(err, syscall.EINTR) {
			return &os.PathError{Op: "sync", Path: file.Name(), Err: err}
		}
	}
}
