package raftstore_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

const leap = 10 * 24 * time.Hour

// recordGaps installs a ledger that adds up the whole days of all gaps, once "gaps" is set.
func recordGaps(n *node) {
	n.recordsGaps = func(view kv.View) bool {
		_, ok := view.Get([]byte("gaps"))
		return ok
	}
	n.machine = raftstore.OneByOne(func(tx kv.Tx, index uint64, now int64, c messages.Command) (messages.Result, error) {
		if c.Type == messages.CommandClockGap {
			m, err := c.Decode()
			if err != nil {
				return messages.Result{}, err
			}
			days := (time.Duration(m.(*messages.ClockGap).Length)*time.Microsecond + time.Hour) / (24 * time.Hour)
			c = command("add gaps %s", strconv.Itoa(int(days)))
		}
		return ledger{}.apply(tx, index, now, c)
	})
}

func ahead(by time.Duration) func() time.Time {
	return func() time.Time { return time.Now().Add(by) }
}

func TestLeapAtRestartIsAGap(t *testing.T) {
	n := newNode(t, newNetwork(), "a")
	recordGaps(n)
	restart := func(by time.Duration) {
		n.crash(0) // the state is rebuilt from the log, which the first proposal must wait for
		n.parts.Now = ahead(by)
		n.start(true)
		eventually(t, "the node leads", n.group.IsLeader)
	}
	n.start(true)
	leader(t, n).must("say first")
	restart(leap)
	if got := n.must("add gaps 0"); got != "0" {
		t.Errorf("a state machine that does not accept gaps received one of %s days", got)
	}
	restart(2 * leap)
	for range 2 {
		if got := n.must("say mine"); got != "mine" || n.get("gaps") != "10" {
			t.Errorf("the result is %q, and the gaps add up to %s days", got, n.get("gaps"))
		}
	}
}

func TestLeapAtElectionIsAGap(t *testing.T) {
	first := true
	_, nodes := trio(t, func(n *node) {
		if recordGaps(n); !first {
			n.parts.Now = ahead(leap)
		}
		first = false
	})
	nodes[0].must("add gaps 0")
	nodes[0].stop()
	if got := leader(t, nodes[1:]...).must("add gaps 0"); got != "10" {
		t.Errorf("the gaps add up to %s days", got)
	}
}
