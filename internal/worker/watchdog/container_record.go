package watchdog

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"

	"github.com/elasticcode/flow/internal/worker/container"
)

// RecordSuffix turns the path of a worker's directory into that of its Record.
const RecordSuffix = ".container"

// The files of a Record.
const (
	specFile = "container.json"
	pidFile  = "pid"           // exists once the container has connected
	oomFile  = "out-of-memory" // exists if the system killed a process at the memory limit
)

// A Record is the directory in which a node describes a worker's container. It is next to the worker's
// directory, so functions cannot change it, and it can outlast the worker's secret files.
type Record string

// RecordOf returns the record for a worker's directory. It exists only if the worker has a container.
func RecordOf(dir string) Record { return Record(dir + RecordSuffix) }

// Contained describes how to start and remove a worker's container.
type Contained struct {
	Engine, Name string
	Run          []string // the command that starts it

	// ImageUser is set if it runs as the image's USER. That user gets the worker's directory, and can read Inputs.
	ImageUser bool
	Inputs    string
}

func (r Record) file(name string) string { return filepath.Join(string(r), name) }

func (r Record) has(name string) bool {
	_, err := os.Stat(r.file(name))
	return err == nil
}

// Exists reports whether the container may still exist.
func (r Record) Exists() bool { return r.has(".") }

// Write creates the record.
func (r Record) Write(c Contained) error {
	text, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return errors.Join(os.Mkdir(string(r), 0o700), os.WriteFile(r.file(specFile), text, 0o600))
}

// Read returns what Write has stored.
func (r Record) Read() (c Contained, err error) {
	text, err := os.ReadFile(r.file(specFile))
	if err != nil {
		return c, err
	}
	return c, json.Unmarshal(text, &c)
}

// Init returns the host's ID of the container's init process, or 0.
func (r Record) Init() int {
	text, _ := os.ReadFile(r.file(pidFile)) // it is missing until the container has connected
	pid, _ := strconv.Atoi(string(text))
	return pid
}

// OutOfMemory reports whether the container has exceeded its memory limit.
func (r Record) OutOfMemory() bool { return r.has(oomFile) }

// Remove removes the container, and then the record.
func (r Record) Remove(ctx context.Context) error {
	if c, err := r.Read(); err == nil { // a power cut can leave the record incomplete
		if err := container.Remove(ctx, c.Engine, c.Name); err != nil {
			return err
		}
	}
	return os.RemoveAll(string(r))
}

// removeOwnContainer removes the container of the worker in the current directory, if it has one. The node
// tries again while the record has its description.
func removeOwnContainer() {
	dir, err := os.Getwd()
	if err != nil {
		return
	}
	r := RecordOf(dir)
	c, err := r.Read()
	if err != nil || container.Remove(context.Background(), c.Engine, c.Name) != nil {
		return
	}
	if r.has(pidFile) { // otherwise the engine may still be creating the container
		_ = os.Remove(r.file(specFile)) // a second removal does no harm
	}
}
