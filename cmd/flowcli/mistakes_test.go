package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestWrongArgumentsGetAHint(t *testing.T) {
	s := newShell(t, &fake{})
	for _, line := range []string{"can-i", "can-i a b c", "node drain", "node undrain a b", "workflow run a b", "workflow save a b", "workflow answer a b c d"} {
		complains(t, s.run(strings.Fields(line)...), 2, "argument", "Hint:")
	}
	complains(t, s.run("workflow", "run", "nightly"), 3, "flowcli run nightly")
}

func TestLinesEndInAnyWay(t *testing.T) {
	w := newWorld()
	w.in = strings.NewReader("a\rb\r\nc\n\rd")
	if got, err := newCLI(w).linesOf(t.Context(), "-"); got != `["a","b","c","d"]` {
		t.Errorf("%s, %v", got, err)
	}
}

func TestWhoamiTellsOfARefusedCertificate(t *testing.T) {
	unknown := httptest.NewUnstartedServer(http.NotFoundHandler())
	unknown.EnableHTTP2 = true
	unknown.StartTLS()
	defer unknown.Close()
	if r := newShell(t, &fake{}).run("--api", unknown.URL, "whoami"); r.code == 0 || r.out != "" || !strings.Contains(r.err, "certificate") {
		t.Errorf("%+v", r)
	}
}
