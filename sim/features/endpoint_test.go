//go:build e2e

package features

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// The endpoint needs no further command, and uses its owner's socket once one exists.
func TestAProcessorWithAPathIsServed(t *testing.T) {
	l := newLab(t, 1)
	l.AddProcessor("p", "-a", "true", "-e", "/orders")
	goesThrough := func(socket string) {
		response, err := http.PostForm("http://"+l.Network.Nodes[0].Address()+"/orders/type_of", url.Values{"value": {"1"}})
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if text, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s", response.Status, text)
		}
		if shown := l.CLI("ls", "call", response.Header.Get("Flow-Call")); !strings.Contains(shown, socket) {
			t.Errorf("it did not go through %s: %s", socket, shown)
		}
	}
	goesThrough("p.http.type_of")
	goesThrough(l.AddSocket("p", "type_of"))
}
