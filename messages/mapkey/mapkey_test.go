package mapkey

import (
	"bytes"
	"strings"
	"testing"
)

func TestKeysSortAndDecode(t *testing.T) {
	var previous []byte
	for _, key := range []string{"-9223372036854775808", "-1", "0", "9", "10", "9223372036854775807", `""`, `"\u0000"`, `"1"`, `"a"`, `"a\u0000"`, `"ab"`, `"Ａ"`, `"😀"`,
		"[]", "[-1]", "[1]", "[1,2]", `[1,"a"]`, "[2]", `["a"]`, `["a",1]`, `["a\u0000"]`} {
		encoded, _, ok := Encode(key)
		if !ok || Decode(encoded) != key || bytes.Compare(previous, encoded) >= 0 {
			t.Errorf("%s is encoded as %x (%t), after %x", key, encoded, ok, previous)
		}
		previous = encoded
	}
}

func TestInvalidKeysAreRejected(t *testing.T) {
	longest := strings.Repeat("x", MaxSize)
	if _, size, ok := Encode(`"` + longest + `"`); !ok || size != MaxSize {
		t.Errorf("the longest key has the size %d (%t)", size, ok)
	}
	for _, key := range []string{"", "null", "true", "1.5", "1e3", "9223372036854775808", "{}", "[[1]]", "[null]", "[1", "a", "\"\xff\"",
		`"x` + longest + `"`, `[1,"` + longest + `"]`, "[" + strings.Repeat("1,", MaxElements) + "1]"} {
		if _, _, ok := Encode(key); ok {
			t.Errorf("%.40q was accepted", key)
		}
	}
}
