//go:build unix

package code

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/code/codetest"
)

// buildIn tells a process that is this test again where to build, and from which repository.
const buildIn = "FLOW_TEST_BUILD_IN"

// TestWhatADeadProcessWasBuildingStaysLocked: what it had started goes on writing there.
func TestWhatADeadProcessWasBuildingStaysLocked(t *testing.T) {
	t.Parallel()
	needPip(t)
	if dir, from, again := strings.Cut(os.Getenv(buildIn), "\n"); again {
		s, err := New(Config{Dir: dir, PipOnly: true})
		if err == nil {
			_, err = s.Prepare(context.Background(), (&codetest.Repository{Dir: from}).Processor("m"), nil)
		}
		t.Fatalf("the build ended: %v", err)
	}
	s, mark := newSource(t), filepath.Join(t.TempDir(), "mark")
	r := codetest.NewRepository(t, map[string]string{"m.py": "", "setup.py": "import os, time\n" +
		"with open(os.environ['MARK'] + '.new', 'w') as f: f.write(str(os.getpid()))\n" +
		"os.rename(os.environ['MARK'] + '.new', os.environ['MARK'])\ntime.sleep(1000)\n"})
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), buildIn+"="+s.host.Dir+"\n"+r.Dir, "MARK="+mark)
	var said bytes.Buffer
	cmd.Stdout = &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	setup := 0
	for began := time.Now(); setup == 0 && time.Since(began) < 4*time.Minute; time.Sleep(5 * time.Millisecond) {
		if b, err := os.ReadFile(mark); err == nil {
			setup, _ = strconv.Atoi(string(b))
		}
	}
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	if setup == 0 {
		t.Fatalf("setup.py does not run: %s", said.String())
	}
	end := sync.OnceFunc(func() { _ = syscall.Kill(setup, syscall.SIGKILL) })
	defer end()

	paths, err := filepath.Glob(filepath.Join(s.host.Dir, "locks", "environment-*"))
	if err != nil || len(paths) != 1 {
		t.Fatalf("locks: %v, %v", paths, err)
	}
	lock := func(within time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), within)
		defer cancel()
		got, err := s.host.Lock(ctx, filepath.Base(paths[0]))
		if err == nil {
			got.Unlock()
		}
		return err
	}
	if err := lock(50 * time.Millisecond); err == nil || !strings.Contains(err.Error(), "run `fuser "+paths[0]+"`") {
		t.Errorf("while setup.py runs: %v", err)
	}
	end()
	if err := lock(20 * time.Second); err != nil {
		t.Errorf("nobody builds any more: %v", err)
	}
}
