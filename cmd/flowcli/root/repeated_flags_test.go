package root

import (
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestRepeatedListFlagKeepsEveryValue(t *testing.T) {
	for flags, want := range map[string][]string{
		"--secret A --secret B":           {"A", "B"},
		"--secrets A,B --secrets DSN=C":   {"A", "B", "DSN=C"},
		"--secret A --secret B,A":         {"A", "B"},
		"--secret A --secret= --secret B": {"B"},
	} {
		s := newShell(t, &fake{})
		if r := s.run(append([]string{"add", "processor", "-n", "p", "-g", repo, "-m", "my.module"}, strings.Fields(flags)...)...); r.code != 0 {
			t.Fatalf("%s: %+v", flags, r)
		}
		if got := last[*messages.CreateRequest](t, s.fake).Object.GetProcessor().Secrets; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", flags, got, want)
		}
	}
}
