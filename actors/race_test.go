//go:build race

package actors

import (
	"os"
	"runtime"
	"testing"
)

// TestMain keeps the race detector from crashing, as it does now and then when timers of a synctest bubble fire
// on two threads (golang/go issue 78156). It finds races on one thread too: it goes by order, not by overlap.
func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1)
	os.Exit(m.Run())
}
