//go:build !unix

package builtin

import (
	"fmt"
	"os"
)

// Main is the main function of a preview. Workers run only on Unix.
func Main([]string) int {
	if err := servePreview(os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}
