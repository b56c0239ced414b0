//go:build e2e

package features

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/connectors/sink/sinktest"
	"github.com/elasticcode/flow/sim/chaos"
)

// The tests have a module of their own, because the SDK's module has no dependencies.
func TestGoWithPostgreSQLAndProtobuf(t *testing.T) {
	server, missing := sinktest.Postgres(t)
	if server == nil {
		sinktest.Skipped(t, missing)
	}
	dsn := fmt.Sprintf("host=127.0.0.1 port=%d user=flow dbname=postgres password='%s'", server.Port, strings.ReplaceAll(sinktest.Password, "'", `\'`))
	tests := exec.CommandContext(t.Context(), "go", "test", "-C", "testdata/go_libraries", "-count=1", "-vet=off", "-v")
	tests.Env = append(os.Environ(), "FLOW_BIN="+chaos.Bin(t), "TEST_DSN="+dsn, "CGO_ENABLED=0")
	out, err := tests.CombinedOutput()
	t.Logf("%s", out)
	chaos.Succeeds(t, err)
	if strings.Contains(string(out), "WARN flow:") {
		t.Error("a value got a warning")
	}
}
