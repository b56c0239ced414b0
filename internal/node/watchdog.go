package node

import (
	"os"

	"github.com/elasticcode/flow/internal/worker"
)

// Watchdog is the main function of a worker's watchdog: this executable with
// the argument "watchdog" before args. It gives the exit code.
func Watchdog(args []string) int { return worker.Watchdog(args) }

// EnterApart is the main function of a program that is kept apart from the node: this executable with
// the argument "apart" before args.
func EnterApart(args []string) int { return worker.EnterApart(args) }

// running is a path to the program that runs, also when its file was moved or replaced
// since: Linux has one for each process, and for a child until it is another program (proc(5)).
func running() (string, error) {
	const self = "/proc/self/exe"
	if _, err := os.Readlink(self); err == nil {
		return self, nil
	}
	return os.Executable()
}
