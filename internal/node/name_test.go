package node

import (
	"os"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/messages"
)

// TestNodesOfOneHostGetNamesOfTheirOwn: nobody chose any, and each has a data directory of
// its own.
func TestNodesOfOneHostGetNamesOfTheirOwn(t *testing.T) {
	w := newWorld(t, 3, func(c *config.Config) { c.Name = "" })
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	want := []string{host, host + "-2", host + "-3"}
	w.until("all three to be in the model", func() bool {
		known, err := w.client.List(t.Context(), &messages.ListRequest{Kind: messages.Kind_KIND_NODE})
		var names []string
		for _, o := range known.GetObjects() {
			names = append(names, o.Name)
		}
		slices.Sort(names)
		return err == nil && slices.Equal(names, want)
	})
	w.until("each to know its name, and to keep it", func() bool {
		var names []string
		for _, n := range w.nodes {
			if n.self.Name() == n.place.Directory.Identity().Name {
				names = append(names, n.self.Name())
			}
		}
		slices.Sort(names)
		return slices.Equal(names, want)
	})
}
