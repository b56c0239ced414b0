package build

import (
	"os"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/code/diskcache"
)

// Interpreter is a Python or a Node.js on this machine.
type Interpreter struct {
	Path     string `json:"path"` // absolute
	Version  string `json:"version"`
	Platform string `json:"platform"`
	Major    int    `json:"major"`
	Minor    int    `json:"minor"`
}

// interpreters remembers what each program that was asked for turned out to be.
type interpreters struct {
	mu    sync.Mutex
	known map[string]known
}

// known is an interpreter, and the file that it was: an upgrade of the system
// puts another one there, or lets its name lead to another.
type known struct {
	Interpreter
	file os.FileInfo
}

// maxInterpreters is the most that are remembered; past it, all are asked anew.
const maxInterpreters = 100

func newInterpreters() *interpreters { return &interpreters{known: map[string]known{}} }

// InterpreterAt gives the interpreter at a path, which is asked when it is not known, or was replaced.
func (h *Host) InterpreterAt(path string, ask func() (Interpreter, error)) (Interpreter, error) {
	i := h.interpreters
	i.mu.Lock()
	defer i.mu.Unlock()
	file, err := os.Stat(path)
	if err != nil {
		return Interpreter{}, err
	}
	if k, ok := i.known[path]; ok && os.SameFile(k.file, file) && k.file.ModTime().Equal(file.ModTime()) && k.file.Size() == file.Size() {
		return k.Interpreter, nil
	}
	found, err := ask()
	if err != nil {
		return Interpreter{}, err
	}
	if len(i.known) >= maxInterpreters {
		clear(i.known)
	}
	i.known[path] = known{found, file}
	return found, nil
}

// ScriptTimeout is how long one of our own scripts may take: they read, and wait for nothing.
const ScriptTimeout = time.Minute

// Parse returns what an interpreter's parser writes for a text. It starts the parser once for each text.
func (h *Host) Parse(by Interpreter, text []byte, arguments []string, run func() ([]byte, error)) ([]byte, error) {
	return h.Parsed.Get(diskcache.Key(by, arguments, text), func() ([]byte, int, error) {
		out, err := run()
		return out, len(out), err
	})
}
