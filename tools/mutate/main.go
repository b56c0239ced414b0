// Command mutate measures how many small bugs a package's tests find.
//
//	cd tools && go run ./mutate -pkg internal/api/guard -tests internal/api/guard,internal/api
//
// It draws a seeded sample of mutants: a condition that is always true or always false, a
// comparison that is off by one, or a deleted statement. All of them are compiled into one test
// binary, and an environment variable activates one at a time. The source files are not changed.
// Each mutant runs against the short tests that reach it, fastest first. A failure counts only
// if it repeats and the test passes without the mutant, so load and flaky tests do not raise the score.
//
// A mutant can send requests to the wrong address, so the tests run in a network namespace that
// has only loopback. This needs the programs unshare and ip.
package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

var (
	root     = flag.String("root", "..", "root of the checkout")
	pkg      = flag.String("pkg", "", "folder of the package to mutate, relative to the root")
	files    = flag.String("files", "", "regular expression for the names of the files to mutate (default: all)")
	packages = flag.String("tests", "", "comma-separated folders of the packages whose tests run (default: -pkg)")
	run      = flag.String("run", "^Test", "regular expression for the tests that run")
	sample   = flag.Int("n", 40, "number of mutants")
	seed     = flag.Uint64("seed", 1, "seed of the sample")
	budget   = flag.Duration("budget", 15*time.Second, "time after which no further test starts for a mutant")
	parallel = flag.Int("parallel", 3, "number of test processes that run at a time")
	verbose  = flag.Bool("v", false, "also list the killed mutants, each with the test that killed it")
)

func main() {
	flag.Parse()
	if *pkg == "" || *parallel < 1 {
		flag.Usage()
		os.Exit(2)
	}
	if *packages == "" {
		*packages = *pkg
	}
	if err := measure(); err != nil {
		fmt.Fprintln(os.Stderr, "mutate:", err)
		os.Exit(1)
	}
}

func measure() error {
	names, err := regexp.Compile(*files)
	if err != nil {
		return err
	}
	if *root, err = filepath.Abs(*root); err != nil {
		return err
	}
	source, err := parsePackage(filepath.Join(*root, *pkg), names)
	if err != nil {
		return err
	}
	chosen := rand.New(rand.NewPCG(*seed, 0)).Perm(len(source.mutants))
	chosen = chosen[:min(*sample, len(chosen))]
	slices.Sort(chosen)

	dir, err := os.MkdirTemp("", "mutate")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	overlay, err := source.writeOverlay(dir, chosen)
	if err != nil {
		return err
	}
	tests, err := compileTests(dir, overlay, strings.Split(*packages, ","))
	if err != nil {
		return err
	}
	reaching, err := testsByMutant(dir, tests)
	if err != nil {
		return err
	}

	var mu sync.Mutex
	counts := map[outcome]int{}
	var group errgroup.Group
	group.SetLimit(*parallel)
	for _, id := range chosen {
		group.Go(func() error {
			result, details := verdict(id, reaching[id])
			mu.Lock()
			defer mu.Unlock()
			counts[result]++
			if result != failed || *verbose {
				fmt.Printf("%s: %s\n", source.mutants[id], details)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	fmt.Printf("%s: %d of %d mutants killed, %d timed out (seed %d, drawn from %d)\n",
		*pkg, counts[failed], len(chosen), counts[timedOut], *seed, len(source.mutants))
	return nil
}
