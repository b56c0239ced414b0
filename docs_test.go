package flow_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// documents are the pages that are kept in the repository.
func documents(t *testing.T) []string {
	t.Helper()
	out, err := exec.Command("git", "ls-files", "*.md").Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(out))
}

var (
	link = regexp.MustCompile(`\]\(([^)#\s]+)[^)]*\)`)
	code = regexp.MustCompile("(?ms)^```.*?^```$") // where Go's Get[int](ctx) is no link
)

// TestLinksLeadSomewhere: each link from page to page, or to a folder.
func TestLinksLeadSomewhere(t *testing.T) {
	for _, page := range documents(t) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range link.FindAllStringSubmatch(code.ReplaceAllString(string(text), ""), -1) {
			if strings.Contains(found[1], "://") {
				continue
			}
			if _, err := os.Stat(filepath.Join(filepath.Dir(page), found[1])); err != nil {
				t.Errorf("%s links to %s, which is not there", page, found[1])
			}
		}
	}
}

var word = regexp.MustCompile("(?m)^\\| [^|]+ \\| [^|]+ \\| ([^|]+) \\| `[a-z]+\\.([A-Z]\\w+)` in `([^`]+)` \\| `([^`]+_test\\.go)` \\|$")

// TestConceptsAreWhereThePageSays: the folder of each word, its main type in its file, and its test.
func TestConceptsAreWhereThePageSays(t *testing.T) {
	text, err := os.ReadFile("docs/concepts.md")
	if err != nil {
		t.Fatal(err)
	}
	found := word.FindAllStringSubmatch(string(text), -1)
	if len(found) < 20 {
		t.Fatalf("%d words were found", len(found))
	}
	for _, w := range found {
		for folder := range strings.SplitSeq(w[1], ", ") {
			if _, err := os.Stat(strings.Trim(folder, "`")); err != nil {
				t.Errorf("folder %s is not there", folder)
			}
		}
		if _, err := os.Stat(w[4]); err != nil {
			t.Errorf("test %s is not there", w[4])
		}
		if !declared(w[3], w[2]) {
			t.Errorf("%s does not declare %s", w[3], w[2])
		}
	}
}

// declared says whether a file of Go or protobuf declares a type or constant.
func declared(file, name string) bool {
	text, err := os.ReadFile(file)
	return err == nil && regexp.MustCompile(`(?m)^((type|const|message) |\t)`+name+`\b`).Match(text)
}
