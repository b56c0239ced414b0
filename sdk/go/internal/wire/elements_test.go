package wire

import (
	"strings"
	"testing"
)

func TestElementsSkipsEscapesAtEveryPosition(t *testing.T) {
	for length := range 40 {
		for _, end := range []string{``, `\"`, `\\`, `\\\"`, `\\\\`, `\",[\"{`, `\n,`} {
			text := `"` + strings.Repeat("x", length) + end + `"`
			if got := Elements([]byte("[" + text + ",[" + text + "]," + text + "]")); len(got) != 3 || string(got[0]) != text || string(got[2]) != text {
				t.Errorf("%s: got %q", text, got)
			}
		}
	}
}
