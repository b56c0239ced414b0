package partition

import "testing"

// Clients encode strings in JSON in several ways.
func TestSearchMatchesJSONEscapes(t *testing.T) {
	for value, text := range map[string]string{`"caf\u00e9"`: "é", `"a \"b\""`: `a "B"`, `"\ud83d\ude00"`: "\U0001F600", `"a<b"`: "a<b"} {
		if s := (&search{texts: spellings(text)}); !s.in([]byte(value)) {
			t.Errorf("%s has no %s for it, but %q", value, text, s.texts)
		}
	}
}
