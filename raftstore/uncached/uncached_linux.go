package uncached

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

func open(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_DIRECT, 0)
	if errors.Is(err, unix.EINVAL) {
		Evict(path)
		return os.Open(path)
	}
	return f, err
}

// Evict asks the system to drop a file from its cache. Pages that are dirty or mapped stay.
func Evict(path string) {
	if f, err := os.Open(path); err == nil {
		_ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) // only advice
		f.Close()
	}
}
