package model_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// decision is what docs/porting-from-pyfi.md says about one column.
type decision struct {
	column string // Class.column of the reference
	field  string // Message.field, unless it was dropped
}

// row matches a list of columns, the field unless they were dropped, and a reason, which is required.
var row = regexp.MustCompile("^\\| `(\\w+\\.\\w+(?:`, `[\\w.]+)*)` \\| (?:`(\\w+\\.[\\w*]+)` \\| )?[^|]+ \\|$")

func decisions(t *testing.T) (found []decision) {
	t.Helper()
	text, err := os.ReadFile("../../../docs/porting-from-pyfi.md")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if m := row.FindStringSubmatch(strings.TrimSuffix(line, "\n")); m != nil {
			var class string
			for column := range strings.SplitSeq(m[1], "`, `") {
				if before, after, ok := strings.Cut(column, "."); ok {
					class, column = before, after
				}
				field := strings.Replace(m[2], "*", strings.TrimSuffix(column, "_id"), 1)
				found = append(found, decision{class + "." + column, field})
			}
		} else if strings.HasPrefix(line, "| `") && strings.Contains(line, "Model.") {
			t.Errorf("invalid row: %s", line)
		}
	}
	return found
}

// TestEveryColumnOfTheReferenceIsDecided compares docs/porting-from-pyfi.md with the list
// of the reference's classes and columns. A column that the page omits must follow its general rule.
func TestEveryColumnOfTheReferenceIsDecided(t *testing.T) {
	text, err := os.ReadFile("testdata/reference.txt")
	if err != nil {
		t.Fatal(err)
	}
	reference := strings.Fields(string(text))
	var decided []string
	for _, d := range decisions(t) {
		if slices.Contains(decided, d.column) {
			t.Errorf("%s is decided twice", d.column)
		}
		if !slices.Contains(reference, d.column) {
			t.Errorf("%s is not in the reference", d.column)
		}
		decided = append(decided, d.column)
	}
	for _, column := range reference {
		class, field, _ := strings.Cut(column, ".")
		message := strings.NewReplacer("BaseModel", "Object", "Model", "").Replace(class)
		if !slices.Contains(decided, column) && !exists(message, strings.TrimSuffix(field, "_id")) {
			t.Errorf("%s is not decided", column)
		}
	}
}

// TestWhatIsKeptExists looks for each kept or renamed column in the messages.
func TestWhatIsKeptExists(t *testing.T) {
	for _, d := range decisions(t) {
		if message, field, kept := strings.Cut(d.field, "."); kept && !exists(message, field) {
			t.Errorf("%s became %s, which the messages do not have", d.column, d.field)
		}
	}
}

func exists(message, field string) bool {
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName("flow.v1." + message))
	if err != nil {
		return false
	}
	descriptor, ok := found.(protoreflect.MessageDescriptor)
	return ok && descriptor.Fields().ByName(protoreflect.Name(field)) != nil
}
