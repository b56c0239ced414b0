package node

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/internal/conc/wake"
)

// The API caches permissions, sockets and endpoints until a change is announced.
func TestChangeIsAnnouncedBeforeItIsAcknowledged(t *testing.T) {
	n := readyWorld(t, 1).nodes[0]
	for i := range 200 {
		changed := n.model.Changed()
		createQueue(t, n, fmt.Sprint("q", i))
		if !wake.Closed(changed) {
			t.Fatalf("change %d was acknowledged first", i)
		}
	}
}
