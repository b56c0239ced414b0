package compose

import (
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

func TestExportOfSomeNamesHasNoOthers(t *testing.T) {
	m := newMemory(t)
	m.compose(&messages.ComposeRequest{Text: diamond})
	response, err := New(m).Export(t.Context(), connect.NewRequest(&messages.ExportRequest{Json: true, Names: []string{"mix.nightly", "nobody"}}))
	if err != nil {
		t.Fatal(err)
	}
	text, seen := response.Msg.Text, response.Msg.Seen
	if len(seen) != 1 || seen[0].Name != "mix.nightly" || !strings.Contains(text, "Europe/Berlin") || strings.Contains(text, "gitrepo") {
		t.Errorf("it gives %s, with the marks %v", text, seen)
	}
}
