// Package container writes the command lines of container engines, and reads their errors. Builds and
// workers share it. It uses only flags that Docker 20.10 and podman 4.3 both have.
package container

import (
	"encoding/csv"
	"slices"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// ImageUser is the value of messages.Container.User that selects the image's own USER.
const ImageUser = ""

// The labels of every container.
const (
	nodeLabel      = "flow.node"
	processorLabel = "flow.processor"
)

// Spec describes one container. Paths are mounted at their locations on the host.
type Spec struct {
	messages.Container

	Name      string // unique among all nodes that use the engine
	Node      string // the node's name
	Processor string // the processor's ID; empty while a new processor's code is parsed

	Program string // replaces the image's entry point
	Dir     string // the working directory

	Writable, ReadOnly []string

	// Variables has NAME=VALUE, or only NAME for a value from the environment of the engine's command.
	Variables []string
	// VariablesFromStdin makes the engine's command read more lines of NAME=VALUE from its standard input.
	VariablesFromStdin bool

	SharedMemory int64 // the size of /dev/shm in bytes; 0 selects the engine's default
	Offline      bool  // the container has no network, instead of the host's
}

// Command returns the command that runs the program with some arguments, and then removes the container.
func (s Spec) Command(arguments ...string) []string {
	network := "host"
	if s.Offline {
		network = "none"
	}
	argv := []string{s.Engine, "run", "--rm", "--name", s.Name, "--label", nodeLabel + "=" + s.Node, "--label", processorLabel + "=" + s.Processor,
		"--network", network, "--security-opt", "label=disable", "--log-driver", "none", "--workdir", s.Dir, "--entrypoint", s.Program}
	if s.User != ImageUser {
		argv = append(argv, "--user", s.User)
	}
	if s.Apart { // an image may contain setuid programs
		argv = append(argv, "--cap-drop", "ALL", "--security-opt", "no-new-privileges")
	}
	if s.Memory > 0 { // the second limit includes the first, so equal values allow no swap
		limit := strconv.FormatInt(s.Memory, 10)
		argv = append(argv, "--memory", limit, "--memory-swap", limit)
	}
	if s.Processes > 0 {
		argv = append(argv, "--pids-limit", strconv.Itoa(s.Processes))
	}
	if s.SharedMemory > 0 {
		argv = append(argv, "--shm-size", strconv.FormatInt(s.SharedMemory, 10))
	}
	for id := range strings.FieldsFuncSeq(s.GPUs, func(r rune) bool { return r == ',' }) {
		argv = append(argv, "--device", "nvidia.com/gpu="+id)
	}
	if s.VariablesFromStdin {
		argv = append(argv, "--env-file", "/dev/stdin")
	}
	for _, v := range s.Variables {
		argv = append(argv, "--env", v)
	}
	for i, path := range slices.Concat(s.Writable, s.ReadOnly) {
		argv = append(argv, "--mount", bind(path, i >= len(s.Writable)))
	}
	return slices.Concat(argv, []string{s.Image}, arguments)
}

// bind formats a mount as a line of CSV (docs.docker.com/reference/cli/docker/container/run, --mount).
func bind(path string, readOnly bool) string {
	fields := []string{"type=bind", "source=" + path, "target=" + path}
	if readOnly {
		fields = append(fields, "readonly")
	}
	var line strings.Builder
	w := csv.NewWriter(&line)
	_ = w.Write(fields) // writing to memory cannot fail
	w.Flush()
	return strings.TrimSuffix(line.String(), "\n")
}
