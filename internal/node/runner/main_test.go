package runner

import (
	"os"
	"testing"

	"github.com/elasticcode/flow/internal/worker"
)

// This program is the watchdog of the workers that its tests start.
func TestMain(m *testing.M) {
	worker.Dispatch(nil)
	os.Exit(m.Run())
}
