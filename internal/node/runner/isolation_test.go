package runner

import (
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/state/model"
)

// TestMissingIsolationIsLogged uses a helper program that always fails, as the real one does where
// the system allows no namespaces.
func TestMissingIsolationIsLogged(t *testing.T) {
	c, p := config.Config{Watchdog: []string{"false", "watchdog"}}, &host.Place{Path: t.TempDir()}
	var log strings.Builder
	logger := slog.New(slog.NewTextHandler(&log, nil))
	if got := isolatesWithoutRoot(c, p, logger); got != model.IsolationUnable || log.Len() > 0 {
		t.Errorf("open network: isolation %q, log %q", got, log.String())
	}
	if err := os.WriteFile(c.SecretPath(p.Path), []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := isolatesWithoutRoot(c, p, logger); got != model.IsolationUnable || !strings.Contains(log.String(), "level=WARN") || !strings.Contains(log.String(), "network secret") {
		t.Errorf("closed network: isolation %q, log %q", got, log.String())
	}
}
