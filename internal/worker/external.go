package worker

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/internal/code/gosdk"
	"github.com/elasticcode/flow/messages"
)

// External configures the launcher of an external node. Its workers start in the app's directory, with
// the node's variables.
type External struct {
	Arguments []string // of a Go program
	// Printer returns the function that receives a worker's output, in whole lines.
	Printer func(messages.Environment) func(lines string)
}

// CheckSDK checks the release in the first frame of a Go program that the node has not built. It
// returns the rest of the frame, which is the manifest.
func CheckSDK(frame string) (manifest string, err error) {
	release, _, _ := strings.Cut(frame, "{")
	if release != gosdk.Release {
		return "", fmt.Errorf("the program was built with the Go SDK of release %.40s, but this node has release %s; run `flowcli sdk go` with release %[2]s, and build the program again",
			cmp.Or(release, "0.3.0 or earlier"), gosdk.Release)
	}
	return frame[len(release):], nil
}
