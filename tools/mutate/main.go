// Command mutate measures how many small bugs the tests of some packages find.
//
//	cd tools && go run ./mutate -pkg internal/api/guard -tests internal/api/guard,internal/api
//	cd tools && go run ./mutate -pkg internal/state/...,actors/... -since HEAD~100 -keep /tmp/mutants
//
// It draws a seeded sample of mutants: a condition that is always true or always false, a
// comparison that is off by one, or a deleted statement. All of them are compiled in together, and
// the environment variable MUTANT activates one by its ID. The source files are not changed.
//
// Each mutant runs against the short tests that reach it, cheapest first, in three rounds: the tests
// of its own package, those of its tree, such as internal/api, and the rest. A package's tests are
// compiled only if they import a mutant that is still alive. A failure counts only if it repeats and
// the test passes without the mutant, so load and flaky tests do not raise the score.
//
// With -keep, you can build other programs with the mutants, to try a survivor in an end-to-end test:
//
//	go build -overlay /tmp/mutants/overlay.json -o /tmp/mutants/bin/ ./cmd/node ./cmd/flowcli
//	MUTANT=ID NEW_BIN=/tmp/mutants/bin go test -tags e2e -run NAME ./sim/features
//
// A mutant can send requests to the wrong address, so the tests run in a network namespace that
// has only loopback. This needs the programs unshare and ip. Isolate end-to-end tests in the same way.
package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

var (
	root     = flag.String("root", "..", "root of the checkout")
	pkg      = flag.String("pkg", "", "comma-separated folders to mutate, relative to the root; FOLDER/... includes subfolders")
	files    = flag.String("files", "", "regular expression for the names of the files to mutate (default: all)")
	since    = flag.String("since", "", "mutate only lines that were added, and not just moved, since this commit")
	packages = flag.String("tests", "", "comma-separated folders of the packages whose tests run (default: -pkg)")
	run      = flag.String("run", "^Test", "regular expression for the tests that run")
	sample   = flag.Int("n", 40, "number of mutants")
	seed     = flag.Uint64("seed", 1, "seed of the sample")
	only     = flag.String("only", "", "comma-separated IDs of the sample's mutants to test (default: all)")
	list     = flag.Bool("list", false, "print the sample without testing it")
	keep     = flag.String("keep", "", "folder in which to keep overlay.json, the test binaries and their traces for another run")
	budget   = flag.Duration("budget", 15*time.Second, "CPU time after which no further test starts for a mutant in a round")
	parallel = flag.Int("parallel", 3, "number of mutants, and of tests without a mutant, that run at a time")
	verbose  = flag.Bool("v", false, "also list the killed mutants, and the survivors of each round")
)

func main() {
	flag.Parse()
	if *pkg == "" || *parallel < 1 || *sample < 1 {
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

// candidates returns the source with the mutants that the flags allow.
func candidates() (*source, error) {
	names, err := regexp.Compile(*files)
	if err != nil {
		return nil, err
	}
	listed, err := listPackages(*pkg)
	if err != nil {
		return nil, err
	}
	code, err := parseSource(listed, names)
	if err != nil || *since == "" {
		return code, err
	}
	added, err := addedSince(*since)
	code.mutants = slices.DeleteFunc(code.mutants, func(m mutant) bool { return !added[line{m.start.Filename, m.start.Line}] })
	return code, err
}

func measure() error {
	code, err := candidates()
	if err != nil {
		return err
	}
	chosen := rand.New(rand.NewPCG(*seed, 0)).Perm(len(code.mutants))
	chosen = chosen[:min(*sample, len(chosen))]
	slices.Sort(chosen)
	var trials []*trial
	for _, id := range chosen {
		if *only == "" || slices.Contains(strings.Split(*only, ","), strconv.Itoa(id)) {
			trials = append(trials, &trial{mutant: code.mutants[id], id: id})
		}
	}

	dir := *keep
	if dir == "" {
		if dir, err = os.MkdirTemp("", "mutate"); err != nil {
			return err
		}
		defer os.RemoveAll(dir)
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	overlay, err := code.writeOverlay(dir, chosen)
	if err != nil {
		return err
	}
	if *list {
		for _, r := range trials {
			fmt.Println(r.id, r.mutant)
		}
		return nil
	}
	suites, err := listSuites(*packages)
	if err != nil {
		return err
	}
	for round := range rounds {
		if err := runRound(round, dir, overlay, suites, trials); err != nil {
			return err
		}
	}
	counts := map[outcome]int{}
	for _, r := range trials {
		counts[r.result]++
	}
	fmt.Printf("%s: %d of %d mutants killed, %d timed out (seed %d, drawn from %d)\n",
		*pkg, counts[failed], len(trials), counts[timedOut], *seed, len(code.mutants))
	return nil
}

// runRound runs each mutant that is still alive against its tests of one round, and prints the results.
func runRound(round int, dir, overlay string, suites []*suite, trials []*trial) error {
	alive := slices.DeleteFunc(slices.Clone(trials), func(r *trial) bool { return r.result != passed })
	var needed []*suite
	for _, s := range suites {
		if s.binary == "" && slices.ContainsFunc(alive, func(r *trial) bool { return s.round(r.folder()) == round }) {
			needed = append(needed, s)
		}
	}
	fmt.Fprintf(os.Stderr, "round %d: %d mutants, %d more test packages\n", round+1, len(alive), len(needed))
	if err := compileSuites(dir, overlay, needed); err != nil {
		return err
	}
	var group errgroup.Group
	group.SetLimit(*parallel)
	for _, r := range alive {
		tests, err := reachingTests(suites, round, r)
		if err != nil {
			_ = group.Wait() // trials return no errors
			return err
		}
		group.Go(func() error {
			r.run(tests)
			if r.result == passed && round < rounds-1 {
				if *verbose {
					fmt.Fprintf(os.Stderr, "so far: %d %s: %s\n", r.id, r.mutant, r.verdict())
				}
			} else if r.result != failed || *verbose {
				fmt.Printf("%d %s: %s\n", r.id, r.mutant, r.verdict())
			}
			return nil
		})
	}
	return group.Wait()
}
