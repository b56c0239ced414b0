package main

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"
)

// A suite is the tests of one package.
type suite struct {
	folder  string
	imports map[string]bool // folders of the direct and indirect imports
	binary  string          // empty until it is compiled
	traced  bool
	tests   []*test

	// The go command names a test binary after the last element of its import path. Suites with
	// the same name are compiled in different batches.
	name  string
	batch int
}

// listSuites returns the suites in comma-separated folders.
func listSuites(folders string) ([]*suite, error) {
	listed, err := listPackages(folders, "-test")
	var suites []*suite
	seen := map[string]int{}
	for _, p := range listed {
		name := filepath.Base(p.ImportPath)
		if !strings.HasSuffix(name, ".test") {
			continue
		}
		s := &suite{folder: p.Dir, imports: map[string]bool{}, name: name, batch: seen[name]}
		seen[name]++
		for _, dep := range p.Deps {
			dep, _, _ = strings.Cut(dep, " ") // a recompiled package is listed as "PATH [TEST]"
			if folder, ok := strings.CutPrefix(dep, p.Module.Path+"/"); ok {
				s.imports[folder] = true
			}
		}
		suites = append(suites, s)
	}
	return suites, err
}

const rounds = 3

// round returns the round in which the suite tests the mutants of a folder, or -1 if it cannot reach them.
func (s *suite) round(folder string) int {
	switch {
	case s.folder == folder:
		return 0
	case !s.imports[folder]:
		return -1
	case tree(s.folder) == tree(folder):
		return 1
	}
	return 2
}

// tree returns the first element of a folder's path, not counting internal.
func tree(folder string) string {
	first, _, _ := strings.Cut(strings.TrimPrefix(folder, "internal/"), "/")
	return first
}

// compileSuites builds the test binaries below dir, in parallel.
func compileSuites(dir, overlay string, suites []*suite) error {
	batches := map[string][]string{}
	for _, s := range suites {
		target := filepath.Join(dir, strconv.Itoa(s.batch)) + "/"
		s.binary = target + s.name
		batches[target] = append(batches[target], "./"+s.folder)
	}
	for target, folders := range batches {
		args := []string{"test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", overlay, "-o", target}
		if _, err := output(".", "go", append(args, folders...)...); err != nil {
			return err
		}
	}
	return nil
}

// trace runs each test that matches -run without a mutant, unless the same binary was traced before.
func (s *suite) trace() error {
	binary, err := os.ReadFile(s.binary)
	if err != nil {
		return err
	}
	saved := fmt.Sprintf("%s.%.8x.json", s.binary, sha256.Sum256(append(binary, *run...)))
	if text, err := os.ReadFile(saved); err == nil {
		return json.Unmarshal(text, &s.tests)
	}
	names, err := output(s.folder, s.binary, "-test.list", *run)
	if err != nil {
		return err
	}
	var group errgroup.Group
	group.SetLimit(*parallel)
	for name := range strings.FieldsSeq(string(names)) {
		t := &test{Binary: s.binary, Folder: s.folder, Name: name}
		s.tests = append(s.tests, t)
		group.Go(t.trace)
	}
	if err := group.Wait(); err != nil {
		return err
	}
	text, err := json.Marshal(s.tests)
	if err != nil {
		return err
	}
	return os.WriteFile(saved, text, 0o600)
}

// reachingTests returns the tests of a round that reach a mutant, cheapest first.
func reachingTests(suites []*suite, round int, r *trial) ([]*test, error) {
	var tests []*test
	for _, s := range suites {
		if s.round(r.folder()) != round {
			continue
		}
		if !s.traced {
			if err := s.trace(); err != nil {
				return nil, err
			}
		}
		for _, t := range s.tests {
			if t.Failure != "" && !s.traced {
				fmt.Fprintf(os.Stderr, "%s fails without a mutant and is left out: %s\n", t, t.Failure)
			}
			if slices.Contains(t.Reached, r.id) {
				tests = append(tests, t)
			}
		}
		s.traced = true
	}
	slices.SortFunc(tests, func(a, b *test) int { return cmp.Compare(a.CPU, b.CPU) })
	return tests, nil
}
