package diskwatch

import (
	"crypto/rand"
	"io"
	"os"
)

// fill allocates a file by writing it. The bytes are random, because a file system may compress them.
func fill(f *os.File, size int64) error {
	_, err := io.CopyN(f, rand.Reader, size)
	return err
}
