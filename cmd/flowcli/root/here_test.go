package root

import (
	"testing"

	"github.com/elasticcode/flow/internal/discovery"
)

// TestOneNetworkOfThisMachineIsAsked: what one does not answer must not go to another.
func TestOneNetworkOfThisMachineIsAsked(t *testing.T) {
	s, other := newShell(t, processorIn(1)), newShell(t, processorIn(1))
	s.env = nil
	s.live = []discovery.Entry{{API: "127.0.0.1:1"}, {Network: "a", API: s.address}, {Network: "b", API: other.address}}
	r := s.run("ls", "processors")
	if want := "this machine has nodes of several networks; using the network at " + s.address + "; to use another, pass --api " + other.address + "\n"; r.code != 0 || r.err != want {
		t.Errorf("exit %d, %q, want %q", r.code, r.err, want)
	}
	s.live[1].API = "127.0.0.1:2" // it is gone
	complains(t, s.run("ls", "processors"), 5, "127.0.0.1:2")
	if len(other.fake.asked) > 0 {
		t.Errorf("the other network was asked for %v", other.fake.asked)
	}
	s.live = s.live[:1]
	complains(t, s.run("ls", "processors"), 5, "127.0.0.1:1: no node responded")
}
