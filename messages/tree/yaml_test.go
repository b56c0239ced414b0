package tree

import (
	"testing"

	archived "gopkg.in/yaml.v3"
)

func TestJSONAcceptsNodesOfTheArchivedLibrary(t *testing.T) {
	var document archived.Node
	if err := archived.Unmarshal([]byte(`{a: [3.10, "1", true]}`), &document); err != nil {
		t.Fatal(err)
	}
	if text, err := JSON(document.Content[0]); err != nil || string(text) != `{"a":[3.10,"1",true]}` {
		t.Errorf("got %s, %v", text, err)
	}
}
