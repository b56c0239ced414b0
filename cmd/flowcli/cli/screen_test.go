package cli

import (
	"bytes"
	"testing"
)

func TestScreenEscapesControlCharacters(t *testing.T) {
	const hostile = "\x1b]0;title\a\x1b[31mX\u009b2J\u202ey\r\x7f"
	for text, want := range map[string]string{
		hostile:             "^[]0;title^G^[[31mX<U+009B>2J<U+202E>y\n^?",
		"a\r\nb\tö 👩‍👩‍👧\n": "a\nb\tö 👩‍👩‍👧\n",
		"\x9b31m":           "\uFFFD31m",
	} {
		var out bytes.Buffer
		s := NewScreen(&out)
		for i := range len(text) { // in chunks that split at any position
			_, _ = s.Write([]byte{text[i]})
		}
		whole := NewScreen(&out)
		_, _ = whole.Write([]byte(want))
		if got := out.String(); got != want+want {
			t.Errorf("%q is shown as %q, want %q twice", text, got, want)
		}
	}
}
