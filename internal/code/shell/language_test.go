package shell

import (
	"strings"
	"testing"
)

func TestCarriageReturnsInAScript(t *testing.T) {
	for text, want := range map[string]string{
		"f() {\n  echo a\r\n}\n":                       "line 2 ends with CRLF",
		"f() { :; }\n\r\ng() { :; }\n":                 "line 2 ends with CRLF",
		"f() {\n  echo \"a\"\r\n}\n":                   "line 2 ends with CRLF",
		"f() {\n  cat <<EOF\na\nEOF\r\n}\n":            "line 4 ends with CRLF",
		"# a comment\r\nf() { echo 'a\r\nb'; }\n":      "",
		"f() {\n  cat <<EOF\nHTTP/1.1\r\n\r\nEOF\n}\n": "",
	} {
		_, err := shellFunctions([]byte(text), "f.sh")
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
