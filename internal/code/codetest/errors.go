package codetest

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// WantError checks that an error is of a kind and holds texts.
func WantError(t testing.TB, err error, kind messages.KindError, texts ...string) {
	t.Helper()
	if err == nil {
		t.Errorf("no error, want one with %q", texts)
		return
	}
	if got := messages.InfoOf(err).GetKind(); messages.KindError(got) != kind {
		t.Errorf("%q is of kind %s, want %s", err, got, messages.ErrorKind(kind))
	}
	for _, text := range texts {
		if !strings.Contains(err.Error(), text) {
			t.Errorf("%q does not say %q", err, text)
		}
	}
}
