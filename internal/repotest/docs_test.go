package repotest

import (
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// documents returns the Markdown pages in the repository.
func documents(t *testing.T) []string {
	t.Helper()
	out, err := exec.Command("git", "ls-files", "*.md").Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(out))
}

var (
	link        = regexp.MustCompile(`\]\(([^)#\s]*)(?:#([^)\s]+))?[^)]*\)`)
	code        = regexp.MustCompile("(?ms)^ *```.*?^ *```$") // in code, Go's Get[int](ctx) is not a link
	heading     = regexp.MustCompile(`(?m)^#{1,6} +(.+?) *$`)
	linkTarget  = regexp.MustCompile(`\]\([^)]*\)`)
	punctuation = regexp.MustCompile(`[^\pL\pN _-]`)
)

// prose returns a page without its code blocks.
func prose(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	return code.ReplaceAllString(string(text), "")
}

// anchors returns the anchors that GitHub creates for the headings of a text.
func anchors(text string) (all []string) {
	seen := map[string]int{}
	for _, found := range heading.FindAllStringSubmatch(text, -1) {
		title := punctuation.ReplaceAllString(linkTarget.ReplaceAllString(found[1], ""), "")
		anchor := strings.ReplaceAll(strings.ToLower(title), " ", "-")
		if seen[anchor]++; seen[anchor] > 1 {
			anchor = fmt.Sprintf("%s-%d", anchor, seen[anchor]-1)
		}
		all = append(all, anchor)
	}
	return all
}

func TestAnchorsFollowHeadings(t *testing.T) {
	got := anchors("# Start, stop\n## `node_id` and [TLS](tls.md)\ntext # not one\n## Start, stop\n")
	if want := []string{"start-stop", "node_id-and-tls", "start-stop-1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestLinksResolve checks each link to a page, a section or a folder.
func TestLinksResolve(t *testing.T) {
	parsed := map[string][]string{}
	anchorsOf := func(page string) []string {
		if parsed[page] == nil {
			parsed[page] = anchors(prose(t, page))
		}
		return parsed[page]
	}
	for _, page := range documents(t) {
		for _, found := range link.FindAllStringSubmatch(prose(t, page), -1) {
			file, anchor := found[1], found[2]
			if strings.Contains(file, "://") {
				continue
			}
			target := page
			if file != "" {
				target = filepath.Join(filepath.Dir(page), file)
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which is not there", page, file)
			} else if anchor != "" && filepath.Ext(target) == ".md" && !slices.Contains(anchorsOf(target), anchor) {
				t.Errorf("%s links to %s#%s, but that page has no such heading", page, file, anchor)
			}
		}
	}
}

var word = regexp.MustCompile("(?m)^\\| [^|]+ \\| ([^|]+) \\| `[a-z]+\\.([A-Z]\\w+)` in `([^`]+)` \\| `([^`]+_test\\.go)` \\|$")

// TestCodeMapMatchesTheCode checks each concept's folder, main type and test in the code map.
func TestCodeMapMatchesTheCode(t *testing.T) {
	text, err := os.ReadFile("docs/internals/code-map.md")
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

var (
	codeSpan = regexp.MustCompile("`([^`]+)`")
	// pathLike matches a relative path, which may be a glob. A trailing Go symbol is not captured.
	pathLike = regexp.MustCompile(`^([\w*][\w*./-]*?)(?:\.[A-Z]\w*)*$`)
	// foreignPaths look like paths in this repository, but refer to something else.
	foreignPaths = []string{
		"internal/deps/acorn",   // a module inside Node.js
		"tools/KEY",             // in a node's data directory
		"tools/resize-image.py", // in a user's repository
	}
)

// pathIndex holds the paths that a page may mention.
type pathIndex struct {
	fromRoot map[string]bool // every file and folder
	anywhere map[string]bool // every file, with any number of leading folders omitted
}

func newPathIndex(files []string) pathIndex {
	index := pathIndex{map[string]bool{}, map[string]bool{}}
	for _, file := range files {
		parts := strings.Split(file, "/")
		for i := range parts {
			index.fromRoot[path.Join(parts[:i+1]...)] = true
			index.anywhere[path.Join(parts[i:]...)] = true
		}
	}
	return index
}

// missing returns the repository paths in the text's code spans that match no file or folder. A
// path that starts with a top-level folder is relative to the root. Any other path counts only if it
// names a Go or protobuf file.
func (index pathIndex) missing(text string) (missing []string) {
	for _, span := range codeSpan.FindAllStringSubmatch(text, -1) {
		found := pathLike.FindStringSubmatch(span[1])
		if found == nil || slices.Contains(foreignPaths, span[1]) {
			continue
		}
		name, known := found[1], index.anywhere
		if top, _, nested := strings.Cut(name, "/"); nested && index.fromRoot[top] {
			known = index.fromRoot
		} else if ext := path.Ext(name); ext != ".go" && ext != ".proto" {
			continue
		}
		if !matchesAny(path.Clean(name), known) {
			missing = append(missing, span[1])
		}
	}
	return missing
}

// matchesAny reports whether a glob matches one of the paths.
func matchesAny(glob string, paths map[string]bool) bool {
	if !strings.Contains(glob, "*") {
		return paths[glob]
	}
	for name := range paths {
		if ok, _ := path.Match(glob, name); ok {
			return true
		}
	}
	return false
}

func TestMissingPathsAreFound(t *testing.T) {
	index := newPathIndex([]string{"cmd/cli/main.go", "docs/start.md"})
	valid := "`cmd/cli/` `cmd/cli.Run` `cmd/*/main.go` `cli/main.go` `main.go` `Tasks/Run` `net/http` `.proto` "
	got := index.missing(valid + "`cmd/gone/` `cmd/gone.Run` `docs/*.txt` `old/main.go` `api.proto`")
	if want := []string{"cmd/gone/", "cmd/gone.Run", "docs/*.txt", "old/main.go", "api.proto"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPathsInPagesExist(t *testing.T) {
	out, err := exec.Command("git", "ls-files").Output()
	if err != nil {
		t.Fatal(err)
	}
	index := newPathIndex(strings.Fields(string(out)))
	for _, page := range documents(t) {
		for _, name := range index.missing(prose(t, page)) {
			t.Errorf("%s mentions %s, which is not in the repository", page, name)
		}
	}
}
