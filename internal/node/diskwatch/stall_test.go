package diskwatch

import (
	"strings"
	"testing"
	"time"
)

// Each character is one check. The disk hangs (h), is slow (s), does both (H) or works (.). The other
// servers can write (+) or cannot (-). The verdicts are Healthy (.), Report (r), Suspend (S) and Exit (X).
func TestStallVerdicts(t *testing.T) {
	many := strings.Repeat
	for name, c := range map[string]struct{ disk, others, want string }{
		"a hang":                    {"hhhhh.", "++++++", "..rSS."},
		"short hangs":               {"hh.hh.hh", "++++++++", "........"},
		"slow appends":              {"ssssssss.", "+++++++++", ".....rSS."},
		"bursts of slow appends":    {"sssss.sssss", "+++++++++++", "..........."},
		"a hang that becomes slow":  {"hhhhss.", "+++++++", "..rSSS."},
		"all disks hang":            {many("h", 40), many("-", 40), ".." + many("r", 38)},
		"all disks recover":         {"hhhhh.", "----++", "..rrr."},
		"another server fails":      {"hhhhhhh", "++++-++", "..rSrrS"},
		"an endless hang":           {many("h", 22), many("+", 22), "..r" + many("S", 18) + "X"},
		"a slow disk never exits":   {many("s", 40), many("+", 40), ".....r" + many("S", 34)},
		"a slow disk that hangs":    {many("s", 8) + many("H", 22), many("+", 30), ".....r" + many("S", 23) + "X"},
		"two hangs are not counted": {many(many("h", 20)+".", 2), many("+", 42), many("..r"+many("S", 17)+".", 2)},
	} {
		var s Stall
		got, hung := "", 0
		for i, state := range c.disk {
			if hung++; state != 'h' && state != 'H' {
				hung = 0
			}
			appendTime := map[rune]time.Duration{'s': SlowAppend, 'H': SlowAppend, '.': SlowAppend - 1}[state]
			got += string(".rSX"[s.Check(hung, appendTime, func() bool { return c.others[i] == '+' })])
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// Voters with a capital letter pass the probe.
func TestEveryGroupNeedsAQuorum(t *testing.T) {
	for text, want := range map[string]bool{"": false, "a": false, "aB": false, "aBC": true, "abC": false, "abCD": false, "abCDE": true, "aBC,aBd": false, "aBC,BCd,": true} {
		var groups [][]string
		for voters := range strings.SplitSeq(text, ",") {
			groups = append(groups, strings.Split(voters, ""))
		}
		if got := HaveQuorums(groups, func(node string) bool { return node < "a" }); got != want {
			t.Errorf("%q: got %t", text, got)
		}
	}
}
