package dev

import (
	"io"
	"strings"
	"testing"
)

func TestOnlyYesConfirms(t *testing.T) {
	for input, want := range map[string]bool{"y\n": true, " YES\r\n": true, "n\n": false, "\n": false, "": false} {
		if got := newTerminal(strings.NewReader(input), io.Discard).confirm(t.Context(), "Delete?"); got != want {
			t.Errorf("%q: got %t", input, got)
		}
	}
}
