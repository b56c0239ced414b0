package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func TestFillingDiskWarnsWithTheLargestSockets(t *testing.T) {
	disk := &messages.Node{Disksize: 100, Diskusage: 69}
	info := &messages.NetworkInfo{Nodes: []*messages.Object{{Name: "a", Spec: &messages.Object_Node{Node: disk}}}}
	usage := &messages.BlobUsage{
		Sockets:  []*messages.BlobShare{{Name: "big", Bytes: 900}, {Name: "small", Bytes: 20}, {Name: "tiny", Bytes: 1}},
		Backlogs: []*messages.BlobShare{{Name: "loop", Bytes: 500}},
	}
	if got := examineSpace(info, usage, time.Time{}); got != nil {
		t.Errorf("at 69%%: %v", got)
	}
	disk.Diskusage = 70
	want := Finding{"disk space", Warn, "the disk of a is 70% full; largest sockets: big (900 bytes retained), loop (500 bytes queued), small (20 bytes retained)",
		"enlarge the disk, or set a limit: flowcli update socket big --keep-bytes SIZE"}
	if got := examineSpace(info, usage, time.Time{}); len(got) != 1 || got[0] != want {
		t.Errorf("got %v, want %v", got, want)
	}
	disk.Disksize, disk.Diskusage = 1e9, 8e8
	for name, usage := range map[string]*messages.BlobUsage{"negligible sockets": usage, "no permission": nil} {
		if got := examineSpace(info, usage, time.Time{}); len(got) != 1 || got[0].Details != "the disk of a is 80% full" {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestFullDiskSuggestsALimitForFailedCalls(t *testing.T) {
	disk := &messages.Node{Disksize: 100, Diskusage: 95}
	info := &messages.NetworkInfo{Name: "flow", Nodes: []*messages.Object{{Name: "a", Spec: &messages.Object_Node{Node: disk}}}}
	if got := examineSpace(info, nil, time.Time{}); len(got) != 1 || !strings.HasSuffix(got[0].Fix, "flowcli update network flow --dead-calls N") {
		t.Errorf("got %v", got)
	}
}

func TestStalledDisksAndHoldsFail(t *testing.T) {
	got := examineDisks(&messages.NetworkInfo{StalledDisks: []string{"b"}, Groups: []*messages.GroupInfo{{Group: 1}, {Group: 2, DiskHold: true}}})
	if len(got) != 2 || got[0].What != "node b" || got[0].State != Fail || got[1].State != Fail || !strings.HasSuffix(got[1].Details, "starts in partition 2") {
		t.Errorf("got %v", got)
	}
}

func TestFormingAndMismatchedReplicasFail(t *testing.T) {
	for want, info := range map[string]*messages.NetworkInfo{
		"start c again": {Forming: "start c again"},
		"the state on b differs from that of the leader a": {Groups: []*messages.GroupInfo{{Group: 1, Leader: "a", Mismatched: []string{"b"}}}},
	} {
		if got := examineNetwork(view.PlainWording, info, time.Time{})[0]; got.State != Fail || got.Details != want {
			t.Errorf("got %v, want %q", got, want)
		}
	}
}
