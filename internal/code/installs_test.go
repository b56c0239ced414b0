package code

import (
	"context"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/codetest"
)

// The maximum number of installs is running, and one more reports that it is waiting.
func TestQuickBuildsDoNotWaitForInstalls(t *testing.T) {
	t.Parallel()
	s := newSource(t)
	for range build.MaxInstalls {
		s.host.Installs <- struct{}{}
	}
	slow := codetest.NewRepository(t, map[string]string{"m.py": "", "requirements.txt": "a-package-that-is-not-there\n"})
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	waits, ended := make(chan struct{}), make(chan error, 1)
	go func() {
		_, err := s.Prepare(ctx, slow.Processor("m"), func(line string) {
			if strings.HasPrefix(line, "waiting") {
				close(waits)
			}
		})
		ended <- err
	}()
	select {
	case <-waits:
	case err := <-ended:
		t.Fatalf("it did not wait: %v", err)
	}
	quick := codetest.NewRepository(t, map[string]string{"m.py": "def f(): return 'quick'\n"})
	e, err := s.Prepare(context.Background(), quick.Processor("m"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := evaluate(t, e, "m.f()"); got != "quick" {
		t.Errorf("got %s", got)
	}
	cancel()
	if err := <-ended; err == nil {
		t.Error("who waited has an environment")
	}
}
