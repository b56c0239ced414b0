package flownode

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"regexp"
	"sync"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// Nodes report the release of Flow, which only flow-node gets from the linker.
func init() { messages.Version = messages.Built(wire.Release) }

// buildIDWindow is the part of an executable in which Go's own tools expect its build ID.
const buildIDWindow = 32 << 10

// buildID matches an ID that the go command has generated. Its last part is a hash of the executable.
var buildID = regexp.MustCompile(`(?:[\w-]{20}/){3}[\w-]{20}`)

// programHash identifies the running program.
var programHash = sync.OnceValues(func() ([]byte, error) {
	file, err := os.Open("/proc/self/exe") // the file at its path may have been replaced
	if err != nil {
		var path string
		if path, err = os.Executable(); err == nil {
			file, err = os.Open(path)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the program's executable to find its version: %w", err)
	}
	defer file.Close()
	return hashExecutable(file)
})

// hashExecutable hashes an executable's build ID, or its content if it has none.
func hashExecutable(r io.Reader) ([]byte, error) {
	start, err := io.ReadAll(io.LimitReader(r, buildIDWindow))
	sum := sha256.New()
	if id := buildID.Find(start); id != nil {
		sum.Write(id)
	} else if err == nil {
		sum.Write(start)
		_, err = io.Copy(sum, r)
	}
	return sum.Sum(nil), err
}
