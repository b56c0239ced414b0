package main

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A job is one run of a stage's script.
type job struct {
	stage stage
	item  string
	alone bool // no other job may run beside it

	// Only CI sets the remaining fields.

	fingerprint string // a hash of the job's own files
	fixed       bool   // it belongs to the fixed part, or prepares it
	repeat      bool   // it has already failed once in this run
}

func (j job) String() string { return strings.TrimSpace(j.stage.name + " " + j.item) }

//go:embed real-time.txt
var realTimeFile string

// realTimeItems returns the items that run alone, because their tests need real time.
func realTimeItems(file string) []string {
	var items []string
	for line := range strings.Lines(file) {
		item, _, _ := strings.Cut(line, "#")
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, strings.TrimPrefix(item, "python/"))
		}
	}
	return items
}

// listJobs returns the jobs of the named stages and suites, in the order of the plan. The filter
// selects among the items of a stage that has several jobs.
func listJobs(ctx context.Context, plan []stage, names []string, filter *regexp.Regexp) ([]job, error) {
	realTime := realTimeItems(realTimeFile)
	var jobs []job
	for _, s := range plan {
		if !slices.ContainsFunc(names, s.selectedBy) {
			continue
		}
		items, err := itemsOf(ctx, s, filter)
		if err != nil {
			return nil, fmt.Errorf("stage %s: %w", s.name, err)
		}
		for _, item := range items {
			jobs = append(jobs, job{stage: s, item: item, alone: slices.Contains(realTime, item)})
		}
	}
	listsAll := filter.String() == "" && slices.Contains(names, string(test)) && slices.Contains(names, string(check))
	for _, item := range realTime {
		if listsAll && !slices.ContainsFunc(jobs, func(j job) bool { return j.item == item }) {
			return nil, fmt.Errorf("tools/stages/real-time.txt lists %s, which is not a test", item)
		}
	}
	return jobs, nil
}

func itemsOf(ctx context.Context, s stage, filter *regexp.Regexp) ([]string, error) {
	if s.each == "" {
		return []string{""}, nil
	}
	out, err := outputOf(ctx, s.each, "")
	if err != nil {
		return nil, err
	}
	var items []string
	for item := range strings.FieldsSeq(out) {
		if slices.Contains(items, item) {
			return nil, fmt.Errorf("%s is listed twice", item)
		}
		if filter.MatchString(item) {
			items = append(items, item)
		}
	}
	if len(items) == 0 {
		return nil, fmt.Errorf("found no tests that match %q", filter)
	}
	return items, nil
}

// aloneLast moves the jobs that run alone to the end, so that the others drain only once.
func aloneLast(jobs []job) []job {
	var shared, alone []job
	for _, j := range jobs {
		if j.alone {
			alone = append(alone, j)
		} else {
			shared = append(shared, j)
		}
	}
	return append(shared, alone...)
}

// addFingerprints sets the fingerprint of each job that has its own files.
func addFingerprints(ctx context.Context, jobs []job) error {
	for i, j := range jobs {
		if j.stage.files == "" {
			continue
		}
		blobs, err := outputOf(ctx, "git ls-files --stage --error-unmatch -- "+j.stage.files, j.item)
		if err != nil {
			return fmt.Errorf("list the files of %s: %w", j, err)
		}
		jobs[i].fingerprint = fmt.Sprintf("%.8x", sha256.Sum256([]byte(blobs)))
	}
	return nil
}

// cleanCommit returns the hash of the checkout's commit, or "" if it has uncommitted changes.
func cleanCommit(ctx context.Context) (string, error) {
	out, err := outputOf(ctx, `changes=$(git status --porcelain); [ "$changes" ] || git rev-parse HEAD`, "")
	return strings.TrimSpace(out), err
}
