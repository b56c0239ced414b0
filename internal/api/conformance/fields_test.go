package conformance

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// methodGroups names the methods that take the same message, but pass it on with different code.
var methodGroups = strings.NewReplacer(
	"CALL {", "Tasks/Run|Tasks/Submit|Tasks/Send:items.run|Tasks/Stream:run {",
	"BATCH {", "Tasks/SubmitBatch|Tasks/Send:items.batch {",
)

var alternatives = regexp.MustCompile(`\w+/[\w:.]+(\|\w+/[\w:.]+)+`)

type fieldCase struct {
	name  string
	steps []step
}

func readCases(t *testing.T) (cases []fieldCase) {
	files, _ := filepath.Glob("testdata/*.txt")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var setup []step
		for paragraph := range strings.SplitSeq(methodGroups.Replace(string(text)), "\n\n") {
			title, script, _ := strings.Cut(paragraph, "\n")
			if !strings.HasPrefix(title, "# ") {
				t.Fatalf("%s: the case that starts with %q has no name", file, title)
			}
			group := alternatives.FindString(script)
			for method := range strings.SplitSeq(group, "|") {
				c := fieldCase{strings.TrimSpace(title[2:] + " " + strings.ReplaceAll(method, "/", ".")), slices.Clone(setup)}
				for line := range strings.Lines(strings.ReplaceAll(script, group, method)) {
					c.steps = append(c.steps, parseStep(t, strings.TrimSpace(line)))
				}
				if c.name == "Setup" {
					setup = c.steps
				} else {
					cases = append(cases, c)
				}
			}
		}
	}
	return cases
}

func TestEveryFieldActs(t *testing.T) {
	for _, c := range readCases(t) {
		onNetwork(t, c.name, func(n *network) {
			for i, s := range c.steps {
				for _, path := range marked(s.request, "") {
					restore := n.Remember()
					if n.passesWithout(path, c.steps[i:]) {
						n.T.Errorf("%s\nthe case also passes without %s", s.line, path)
					}
					restore()
					n.refusesInvalid(s, path)
				}
				// The complete request is last, which shows that restoring the state fails no case.
				if _, err := n.run(s, ""); err != nil {
					n.T.Error(err)
				}
			}
		})
	}
}

// passesWithout reports whether steps meet their expectations if the first one lacks a field.
func (n *network) passesWithout(path string, steps []step) bool {
	responses, commit, functions := maps.Clone(n.responses), n.Commit, n.Functions
	defer func() { n.responses, n.Commit, n.Functions = responses, commit, functions }()
	for _, s := range steps {
		if _, err := n.run(s, path); err != nil {
			return false
		}
		path = ""
	}
	return true
}

// This test only reads the scripts, so its result does not depend on which other tests run.
func TestEveryFieldHasACaseOrAReason(t *testing.T) {
	covered, excused := map[string]bool{}, map[string]bool{}
	for _, c := range readCases(t) {
		for _, s := range c.steps {
			for _, field := range marked(s.request, s.method+" ") {
				covered[field] = true
			}
		}
	}
	for _, e := range fieldsWithoutCases {
		for path := range strings.FieldsSeq(e.paths) {
			excused[e.method+" "+path] = e.reason != ""
		}
	}
	t.Logf("%d fields have a case, and %d have a reason", len(covered), len(excused))
	for _, name := range slices.Sorted(maps.Keys(methods())) {
		for _, field := range requestFields(methods()[name].Input(), name+" ") {
			if covered[field] && excused[field] {
				t.Errorf("%s has a case, so remove it from fieldsWithoutCases", field)
			} else if !covered[field] && !excused[field] {
				t.Errorf("%s needs a case in testdata, or a reason in fieldsWithoutCases", field)
			}
			delete(covered, field)
			delete(excused, field)
		}
	}
	maps.Copy(covered, excused)
	for _, field := range slices.Sorted(maps.Keys(covered)) {
		t.Errorf("%s has a case or a reason, but is not one of the request's fields", field)
	}
}

// requestFields returns the paths of a message's fields, including nested ones.
func requestFields(m protoreflect.MessageDescriptor, prefix string) (paths []string) {
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		if inner := f.Message(); inner == nil || f.IsMap() || cmp.Or(wholeValues[inner.FullName()], wholeValues[f.FullName()]) != "" {
			paths = append(paths, prefix+f.TextName())
		} else {
			paths = append(paths, requestFields(inner, prefix+f.TextName()+".")...)
		}
	}
	return paths
}
