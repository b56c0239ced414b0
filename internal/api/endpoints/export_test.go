package endpoints

import (
	"testing"
	"time"
)

// SetToolWait changes how long tools wait, until the test ends.
func SetToolWait(t *testing.T, wait time.Duration) {
	before := toolWait
	toolWait = wait
	t.Cleanup(func() { toolWait = before })
}
