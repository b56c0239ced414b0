package main

import (
	"regexp"
	"strconv"
	"strings"
)

// A line is a position in the working tree.
type line struct {
	path   string
	number int
}

var (
	hunkHeader = regexp.MustCompile(`^@@ \S+ \+(\d+)`)
	// incidental matches text that often changes when code moves: comments, qualifiers and spaces.
	incidental = regexp.MustCompile(`(^|\s+)//.*|\w+\.|\s`)
)

// minFingerprint is the length at which equal code is unlikely to be a coincidence.
const minFingerprint = 30

// A passage is a sequence of normalized lines that were added or removed together.
type passage []string

// add appends a line and returns its fingerprint. A short line's fingerprint includes preceding lines.
func (p *passage) add(text string) string {
	*p = append(*p, strings.ToLower(incidental.ReplaceAllString(text, "")))
	fingerprint := ""
	for i := len(*p) - 1; i >= 0 && len(fingerprint) < minFingerprint; i-- {
		fingerprint = (*p)[i] + fingerprint
	}
	return fingerprint
}

// addedSince returns the lines of tracked Go files that are new since a commit. A line is not new if
// its file was only renamed, or if a line with the same fingerprint was removed anywhere.
func addedSince(commit string) (map[line]bool, error) {
	diff, err := output(".", "git", "diff", "--find-renames", "-l0", "--unified=0", "--no-color", "--no-ext-diff",
		"--no-prefix", "--relative", commit, "--", "*.go", ":!*_test.go", ":!*.pb.go")
	if err != nil {
		return nil, err
	}
	var at line
	var before, after passage
	inserted, removed := map[line]string{}, map[string]bool{}
	for text := range strings.SplitSeq(string(diff), "\n") {
		switch {
		case strings.HasPrefix(text, "+++ "):
			at.path = text[len("+++ "):]
		case strings.HasPrefix(text, "@@ "):
			at.number, _ = strconv.Atoi(hunkHeader.FindStringSubmatch(text)[1])
			before, after = nil, nil
		case strings.HasPrefix(text, "-"):
			removed[before.add(text[1:])] = true
		case strings.HasPrefix(text, "+"):
			inserted[at] = after.add(text[1:])
			at.number++
		}
	}
	added := map[line]bool{}
	for at, fingerprint := range inserted {
		added[at] = !removed[fingerprint]
	}
	return added, nil
}
