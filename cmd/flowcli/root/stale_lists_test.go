package root

import (
	"math"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

const staleNotice = "partition 2 has no quorum, so its latest calls may be missing"

// withStaleLists returns a shell whose next lists come from a replica without a quorum, and the ID of a call.
func withStaleLists(t *testing.T, lists int32) (*shell, string) {
	f := socketIn()
	s := newShell(t, f)
	s.run("run", doThis, "1")
	f.staleLists.Store(lists)
	return s, f.calls[0].Id
}

func TestCommandsThatDisplayAStaleListPrintOneNotice(t *testing.T) {
	for _, command := range []string{
		"ls calls", "ls calls -o jsonl", "ls calls --text 1", "ls call ID --graph",
		"workflow ls", "workflow ls -o jsonl", "workflow ls --stalled", "workflow ls --waiting", "ls dead", "ls dead -o jsonl", "ls dead --summary",
	} {
		s, id := withStaleLists(t, math.MaxInt32)
		if r := s.run(strings.Fields(strings.Replace(command, "ID", id, 1))...); r.code != 0 || strings.Count(r.err, staleNotice) != 1 {
			t.Errorf("%s exits with %d: %s", command, r.code, r.err)
		}
	}
}

func TestCommandsThatRelyOnAStaleListFail(t *testing.T) {
	for _, command := range []string{
		"call cancel last", "call show last", "workflow cancel nightly", "workflow show nightly", "ls calls -t nightly", "ls call --name " + doThis,
		"dead drop last --yes", "run " + doThis + " 1 --follow",
		"call cancel --yes -s " + doThis, "call cancel --yes --text 1", // the network's status does not show the outage yet
	} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			s, _ := withStaleLists(t, math.MaxInt32)
			r := s.run(strings.Fields(command)...)
			if r.code != 5 || !strings.Contains(r.err, "no quorum") || !strings.Contains(r.err, "restart the nodes") {
				t.Errorf("the command exits with %d: %s", r.code, r.err)
			}
			if wasAsked[*messages.CancelCallRequest](s.fake) || wasAsked[*messages.DropDeadRequest](s.fake) {
				t.Error("the command changed a call")
			}
		})
	}
}

func TestAStaleListIsReadAgainAfterAFailover(t *testing.T) {
	s, id := withStaleLists(t, 1)
	if r := s.run("ls", "call", "--name", doThis); r.code != 0 || !strings.Contains(r.out, id) || s.fake.staleLists.Load() >= 0 {
		t.Errorf("the command exits with %d: %s%s", r.code, r.out, r.err)
	}
}
