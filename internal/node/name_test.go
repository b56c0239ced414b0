package node

import (
	"os"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/node/membership"
	"github.com/elasticcode/flow/internal/node/repair"
	"github.com/elasticcode/flow/messages"
)

// TestNodesOfOneHostGetNamesOfTheirOwn: nobody chose any, and each has a data directory of
// its own.
func TestNodesOfOneHostGetNamesOfTheirOwn(t *testing.T) {
	t.Run("a successor keeps its name", func(t *testing.T) {
		n, _ := unopenedServer(t, "")
		n.boundary = host.ForWorker(n.place)
		wantMatch(t, "with --name, the server accepts any name", describe(n).AnyName, "false")
		n.config.Name = ""
		for plan, anyName := range map[*repair.Plan]bool{nil: true, {}: true, {Old: "predecessor"}: false} {
			if n.plan = plan; describe(n).AnyName != anyName {
				t.Errorf("with the plan %+v, the server accepts any name: %t", plan, !anyName)
			}
		}
	})
	t.Run("only a node without --data and --join seeks the others", func(t *testing.T) {
		t.Setenv("XDG_DATA_HOME", t.TempDir())
		runtime := t.TempDir()
		var places []*host.Place
		for range 2 {
			p, err := host.OpenPlace(t.Context(), config.Config{Access: "open", Runtime: runtime, Bind: "127.0.0.1", Advertise: "127.0.0.1", Port: freePorts(t)})
			if err != nil {
				t.Fatal(err)
			}
			defer p.Close()
			places = append(places, p)
		}
		for i, c := range []config.Config{{}, {Data: "given"}, {Join: []string{places[0].Seat.Entry().Gossip}}} {
			members := &membership.View{Config: c, Place: places[0]}
			members.Addresses.Store(new([]string))
			if seeds := members.Seeds(); slices.Contains(seeds, places[1].Seat.Entry().Gossip) != (i == 0) {
				t.Errorf("with --data %q and --join %v, the seeds are %v", c.Data, c.Join, seeds)
			}
		}
	})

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
