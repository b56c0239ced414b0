package repotest

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const (
	addressList  = "tools/site/addresses.txt" // each address with its subject
	redirectList = "tools/site/redirects.txt" // each old address with its new one
)

// readAddresses returns the words that follow each address in a list.
func readAddresses(t *testing.T, list string) map[string]string {
	t.Helper()
	text, err := os.ReadFile(list)
	if err != nil {
		t.Fatal(err)
	}
	subjects := map[string]string{}
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 0 && !strings.HasPrefix(line, "#") {
			subjects[words[0]] = strings.Join(words[1:], " ")
		}
	}
	return subjects
}

// textAt returns the page at an address, or the section with its subsections.
func textAt(files fs.FS, address string) (string, error) {
	page, anchor, _ := strings.Cut(address, "#")
	content, err := fs.ReadFile(files, page)
	text := string(content)
	if err != nil || anchor == "" {
		return text, err
	}
	// Comments in code blocks look like headings. Blanking the blocks keeps all offsets valid.
	outline := code.ReplaceAllStringFunc(text, func(block string) string { return strings.Repeat(" ", len(block)) })
	i := slices.Index(anchors(outline), anchor)
	if i < 0 {
		return "", fmt.Errorf("%s has no heading for #%s", page, anchor)
	}
	headings := heading.FindAllStringIndex(outline, -1)
	level := func(at []int) int { return strings.Index(text[at[0]:], " ") }
	for _, next := range headings[i+1:] {
		if level(next) <= level(headings[i]) {
			return text[headings[i][0]:next[0]], nil
		}
	}
	return text[headings[i][0]:], nil
}

// leadsTo returns an error unless the text at an address, or at the place that it moved to,
// contains the subject.
func leadsTo(files fs.FS, redirects map[string]string, address, subject string) error {
	address = cmp.Or(redirects[address], address)
	text, err := textAt(files, address)
	if err == nil && (subject == "" || !strings.Contains(strings.Join(strings.Fields(text), " "), subject)) {
		return fmt.Errorf("%s does not mention %q", address, subject)
	}
	return err
}

func TestAddressesAreFollowedToTheirSubject(t *testing.T) {
	redirects := map[string]string{"docs/old.md": "docs/new.md#disks"}
	files := fstest.MapFS{
		"docs/new.md": {Data: []byte("# New\n## Disks\n```\n# comment\n```\n### Full\nfree\nspace\n## Clocks\nNTP\n")},
	}
	for _, c := range []struct {
		address, subject string
		want             bool
	}{
		{"docs/new.md", "NTP", true},
		{"docs/new.md#clocks", "NTP", true},
		{"docs/old.md", "free space", true},
		{"docs/old.md", "NTP", false},
		{"docs/new.md#disks", "NTP", false},
		{"docs/new.md#comment", "comment", false},
		{"docs/new.md", "", false},
		{"docs/gone.md", "NTP", false},
	} {
		if err := leadsTo(files, redirects, c.address, c.subject); (err == nil) != c.want {
			t.Errorf("%s, %q: got %v, want success to be %t", c.address, c.subject, err, c.want)
		}
	}
}

func TestPublishedAddressesLeadToTheirSubject(t *testing.T) {
	redirects := readAddresses(t, redirectList)
	for address, subject := range readAddresses(t, addressList) {
		if err := leadsTo(os.DirFS("."), redirects, address, subject); err != nil {
			t.Errorf("a release links to %s, but %v; see %s", address, err, addressList)
		}
	}
}

func TestRedirectsLeadFromAMissingAddressToAnExistingOne(t *testing.T) {
	for old, current := range readAddresses(t, redirectList) {
		if _, err := textAt(os.DirFS("."), old); err == nil {
			t.Errorf("%s exists, but %s sends its readers away", old, redirectList)
		}
		if _, err := textAt(os.DirFS("."), current); err != nil {
			t.Errorf("%s has a broken address: %v", redirectList, err)
		}
	}
}

// TestShippedAddressesAreListed searches the files that users receive, and the strings of the programs.
func TestShippedAddressesAreListed(t *testing.T) {
	const address = `docs/[\w/.-]+\.md(#[\w-]+)?`
	listed := readAddresses(t, addressList)
	for pattern, files := range map[string][]string{
		address:                    {"deploy", "sdk", "ui/src", "messages/*.proto", "cmd/flowcli/commands/scaffold/templates"},
		`^[^/]*"[^"]*\K` + address: {"cmd/*.go", "internal/*.go", "client/*.go"},
	} {
		arguments := slices.Concat([]string{"grep", "-IoP", pattern, "--"}, files, []string{":!*_test.go", ":!*/tests/*"})
		out, err := exec.Command("git", arguments...).Output()
		if err != nil {
			t.Fatalf("git %q: %v", arguments, err)
		}
		for found := range strings.FieldsSeq(string(out)) {
			if file, shipped, _ := strings.Cut(found, ":"); listed[shipped] == "" {
				t.Errorf("%s links to %s; add that address to %s", file, shipped, addressList)
			}
		}
	}
}
