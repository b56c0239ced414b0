package repotest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestLogReferenceListsEveryEvent compares the reference with the "event" attributes in the code.
func TestLogReferenceListsEveryEvent(t *testing.T) {
	const page = "docs/reference/log.md"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(text), "\n## Events\n")
	listed, logged := map[string]bool{}, map[string]bool{}
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\|").FindAllStringSubmatch(table, -1) {
		listed[row[1]] = true
	}
	attribute := regexp.MustCompile(`,\s+"event",\s+"(\w+)"`)
	for _, dir := range []string{"actors", "cluster", "cmd/node", "internal", "raftstore"} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := os.ReadFile(path)
			for _, match := range attribute.FindAllSubmatch(source, -1) {
				event := string(match[1])
				if logged[event] = true; !listed[event] {
					t.Errorf("%s logs the event %s; add a row for it to %s", path, event, page)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for event := range listed {
		if !logged[event] {
			t.Errorf("%s lists the event %s, but no code logs it", page, event)
		}
	}
}
