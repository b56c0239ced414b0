package root

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// saysNothingIsDone matches the messages for input that has no effect.
var saysNothingIsDone = regexp.MustCompile(`nothing to do|has no effect|(is|are) ignored|confirmation is required|missing subcommand`)

var rowOfPyfi = regexp.MustCompile("(?m)^\\| `([^`]+)` \\| (yes|no) \\|")

// TestPyfiCompatibility runs every pyfi command and option. Those that docs/reference/pyfi.md lists
// as having no effect must say so, and all others must succeed without that warning.
func TestPyfiCompatibility(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "reference", "pyfi.md"))
	if err != nil {
		t.Fatal(err)
	}
	list, err := os.ReadFile(filepath.Join("testdata", "pyfi.txt"))
	if err != nil {
		t.Fatal(err)
	}
	effect := map[string]string{}
	for _, row := range rowOfPyfi.FindAllStringSubmatch(string(page), -1) {
		effect[row[1]] = row[2]
	}
	for line := range strings.Lines(string(list)) {
		name, typed, ok := strings.Cut(strings.TrimSpace(line), " | ")
		if !ok {
			continue // a comment
		}
		said := cmp.Or(effect[name], "yes")
		delete(effect, name)
		for _, form := range formsOf(name) {
			words := strings.Replace(typed, "{}", form, 1)
			t.Run(words, func(t *testing.T) {
				t.Parallel()
				r := typePyfi(t, words)
				if none := saysNothingIsDone.MatchString(r.err); none != (said == "no") || said == "yes" && r.code != 0 {
					t.Errorf("its effect is said to be %q, and it ends with %d: %s%s", said, r.code, r.out, r.err)
				}
			})
		}
	}
	for name := range effect {
		t.Errorf("pyfi has no %s", name)
	}
}

// formsOf returns the short and long forms of an option. A command has a single, empty form.
func formsOf(name string) []string {
	at := strings.Index(name, " -")
	if at < 0 {
		return []string{""}
	}
	return strings.Split(name[at+1:], ", ")
}

// typePyfi runs a command line against a network that has the objects it refers to.
func typePyfi(t *testing.T, line string) ran {
	f := socketIn()
	f.calls = append(f.calls, fakeCall(doThis, 1))
	f.compose, f.pages, f.mayDoAll = &fakeCompose{plan: somePlan}, true, true
	f.notices = []*messages.Notice{{Channel: "task", State: "received"}}
	f.add(&messages.Object{Name: "ann", Kind: messages.Kind_KIND_USER, Spec: &messages.Object_User{User: &messages.User{}}})
	f.add(&messages.Object{Name: "author", Kind: messages.Kind_KIND_ROLE, Spec: &messages.Object_Role{Role: &messages.Role{}}})
	s := newShell(t, f)
	s.env["XDG_CONFIG_HOME"] = t.TempDir()
	if line == "logout" {
		s.pipe("12345\n", "login", "-u", "ann")
	}
	processor, _ := f.find(messages.Kind_KIND_PROCESSOR, "proc1")
	words := strings.Fields(strings.NewReplacer("ADDRESS", s.address, "REPO", repo, "CALL", f.calls[0].Id, "SOCKET", doThis, "PROCESSOR", processor.Id).Replace(line))
	return s.pipe("12345\n", words...)
}
