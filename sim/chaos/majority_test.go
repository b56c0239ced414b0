//go:build e2e

package chaos

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

// TestWithoutAMajorityTheNetworkSaysSo leaves one node of three: each verb must
// say, soon and with another exit code than 0, which nodes are missing.
func TestWithoutAMajorityTheNetworkSaysSo(t *testing.T) {
	Long(t)
	l := newLab(t, 3)
	l.processor("p")
	socket := l.socket("p", "do_this")
	l.gives(socket, `["x"]`, `"Do this String: x"`)
	left, gone := l.w.Nodes[1], []*Node{l.w.Nodes[0], l.w.Nodes[2]}
	for _, n := range gone {
		n.Kill()
	}
	ask := func(limit time.Duration, args ...string) Output {
		t.Helper()
		return promptly(t, limit, func() Output { return try(t, l.w, left.Address(), "", args...) })
	}
	missing := "voters of the meta group cannot be reached: n1, n3"
	l.until("the network says that it has no majority", soon, func() bool {
		out := ask(5*time.Second, "network")
		return out.Code == 5 && strings.Contains(out.Stderr, "2 of 3 "+missing) && strings.Contains(out.Stderr, "according to node n2") &&
			strings.Count(out.Stdout, "unreachable") == 2
	})
	if out := ask(5*time.Second, "ls", "sockets"); out.Code != 5 || !strings.Contains(out.Stderr, missing) || !strings.Contains(out.Stderr, "Hint:") {
		t.Errorf("ls: exit %d: %s", out.Code, out.Stderr)
	}
	if out := ask(6*time.Second, "run", socket, "x", "--timeout", "4"); out.Code != 5 || !strings.Contains(out.Stderr, "cannot be reached: n") {
		t.Errorf("run: exit %d: %s", out.Code, out.Stderr)
	}
	response, err := http.Get("http://" + left.Address() + "/readyz")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if text, _ := io.ReadAll(response.Body); !strings.Contains(string(text), "the meta group: no quorum") {
		t.Errorf("readyz: %s", text)
	}
	for _, n := range gone {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	l.gives(socket, `["y"]`, `"Do this String: y"`)
	ready(l) // that call needed one partition; the other may still be electing its leader
	l.until("the network to report a quorum again", soon, func() bool { return ask(5*time.Second, "network").Code == 0 })
}
