package code

import (
	"errors"
	"strings"
	"testing"
)

// The cause must come last, although pip wraps it in its own messages.
func TestBuildErrorEndsWithItsCause(t *testing.T) {
	said := `  error: subprocess-exited-with-error
  × Getting requirements to build wheel did not run successfully.
  │ exit code: 1
  ╰─> [9 lines of output]
      Traceback (most recent call last):
      ModuleNotFoundError: No module named 'numpy'
      [end of output]
  note: This error originates from a subprocess, and is likely not a problem with pip.
error: subprocess-exited-with-error
× Getting requirements to build wheel did not run successfully.
│ exit code: 1
╰─> See above for output.
note: This error originates from a subprocess, and is likely not a problem with pip.`
	e := &commandError{argv: []string{"python3"}, err: errors.New("exit status 1"), said: strings.Split(said, "\n")}
	want := `python3: exit status 1:
  ╰─> [9 lines of output]
      Traceback (most recent call last):
      ModuleNotFoundError: No module named 'numpy'`
	if got := e.Error(); got != want {
		t.Errorf("got\n%s", got)
	}
	if !e.says("exit code: 1") {
		t.Error("what is left out cannot be looked for")
	}
}
