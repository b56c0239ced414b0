package twin

import (
	"fmt"
	"os"
	"strings"
)

// Fail reports an error to the host, and ends the guest.
func Fail(err error) {
	fmt.Fprintln(os.Stderr, err)
	Note("failed " + strings.ReplaceAll(err.Error(), "\n", "; "))
	os.Exit(1)
}
