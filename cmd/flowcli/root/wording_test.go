package root

import (
	"strings"
	"testing"
)

func TestPlainWordingIsOnlyForTerminals(t *testing.T) {
	s := newShell(t, processorIn(1))
	s.fake.problem = "no quorum"
	for _, c := range []struct {
		screen  bool
		args    []string
		want    []string
		wantNot string
	}{
		{true, []string{"doctor"}, []string{"DETAILS", "FIX", "WARN", "FAIL", "CREATE A BACKUP"}, "TO DO"},
		{false, []string{"doctor"}, []string{"TO DO", "LOOK", "WRONG", "THERE IS NONE"}, "DETAILS"},
		{true, []string{"doctor", "-o", "json"}, []string{`"LOOK"`, "THERE IS NONE"}, "WARN"},
		{true, []string{"doctor", "-o", "csv"}, []string{"CHECK,STATUS,IS,TO DO"}, "WARN"},
	} {
		s.screen = c.screen
		out := strings.ToUpper(s.run(c.args...).out)
		for _, want := range c.want {
			if !strings.Contains(out, want) || strings.Contains(out, c.wantNot) {
				t.Errorf("%v (terminal: %v): want %q and not %q in:\n%s", c.args, c.screen, want, c.wantNot, out)
			}
		}
	}
}
