// Command stages runs the project's tests. The Makefile calls it in the root of the checkout:
//
//	stages test            # a suite: test, check, test-root or long
//	stages unit e2e        # some stages
//	stages list
//
// table.go lists the stages, and setup.go what they need. All stages run even if one fails.
package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

var (
	short = flag.Bool("short", false, "skip large sizes, extra seeds and long drills")
	only  = flag.String("only", "", "regular expression for the jobs to run, in stages that have several")
	// Some jobs wait for timeouts, so there are more slots than CPUs.
	slots = flag.Int("jobs", runtime.GOMAXPROCS(0)+2, "number of jobs that run concurrently")
)

func main() {
	if os.Args[0] == reaperName {
		os.Exit(reap(os.Args[1:]))
	}
	flag.Parse()
	if err := run(flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(1)
	}
}

func run(names []string) error {
	if len(names) == 0 || names[0] == "list" {
		for _, s := range stages {
			fmt.Printf("  %-17s %-10s %s\n", s.name, s.suite, s.about)
		}
		return nil
	}
	plan, err := planOf(slices.Concat(setup, stages), names)
	if err != nil {
		return err
	}
	filter, err := regexp.Compile(*only)
	if err != nil {
		return err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return err
	}
	cache = filepath.Join(cache, "flow-tests")
	if err := errors.Join(setVariables(cache), checkPrograms(plan)); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	sh := shell{bin: "bin", cache: cache, timeout: 2 * time.Hour}
	if *short {
		sh.timeout = 45 * time.Minute
	}
	began := time.Now()
	results := (&scheduler{executor: sh, slots: max(*slots, 1), filter: filter, out: os.Stdout}).run(ctx, plan)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	wall, base := time.Since(began), filepath.Join(sh.bin, "logs", names[0])
	text := details(results, omitted(stages, plan, names), wall)
	if os.Getenv("CI") != "" { // its files are deleted after the run
		fmt.Printf("%s", text)
	}
	saved := errors.Join(os.WriteFile(base+".tsv", timesOf(results), 0o644), os.WriteFile(base+".txt", text, 0o644))
	return errors.Join(report(os.Stdout, results, base+".txt", wall), saved)
}

// setVariables sets the environment variables that all scripts share.
func setVariables(cache string) error {
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	path := os.Getenv("PATH")
	// A version manager's shim takes longer to start than Python itself, and the tests start thousands.
	if python, _ := exec.LookPath("python3"); strings.Contains(python, "/shims/") {
		interpreter, err := exec.Command(python, "-c", "import sys; print(sys.executable)").Output()
		if err != nil {
			return fmt.Errorf("run %s: %w", python, err)
		}
		path = filepath.Dir(string(interpreter)) + ":" + path
	}
	shortFlag := ""
	if *short {
		shortFlag = "-test.short"
	}
	return errors.Join(os.Setenv("ROOT", root), os.Setenv("PATH", path), os.Setenv("SHORT", shortFlag),
		// Cached findings have absolute paths, so only clones at the same path can share them.
		os.Setenv("LINT_CACHE", filepath.Join(cache, fmt.Sprintf("lint-%.6x", sha256.Sum256([]byte(root))))),
		// Extra certificates double the time that Node.js takes to start. Only the stage npm needs them.
		os.Setenv("NPM_CERTIFICATES", os.Getenv("NODE_EXTRA_CA_CERTS")), os.Unsetenv("NODE_EXTRA_CA_CERTS"),
		os.Unsetenv("PYTHONDONTWRITEBYTECODE"), os.Unsetenv("MAKEFLAGS"), os.Unsetenv("MAKELEVEL"))
}
