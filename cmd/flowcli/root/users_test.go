package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestChangingOwnPasswordAsksForTheCurrentOne(t *testing.T) {
	s := newShell(t, &fake{oldPassword: "12345"})
	s.env["FLOW_TOKEN"] = "flow_id1_ann"
	for _, name := range []string{"ann", "joe"} {
		s.run("add", "user", "-n", name, "-p", "12345")
	}
	complains(t, s.run("update", "user", "ann", "-p", "67890"), 7, "pipe the current password in")
	complains(t, s.pipe("12345\n", "update", "user", "joe", "-p", "67890"), 7, "needs the current password")
	if r := s.pipe("12345\n", "update", "user", "ann", "-p", "67890"); r.code != 0 {
		t.Errorf("update user: %+v", r)
	}
}

func TestDeleteUserReportsWhatItStopped(t *testing.T) {
	s := newShell(t, &fake{deleted: &messages.ObjectResponse{Cancelled: []string{"w1"}, Objects: []*messages.Object{
		{Kind: messages.Kind_KIND_PLUG, Name: "tap", Owner: "ann"}, {Kind: messages.Kind_KIND_SOCKET, Name: "nightly", Owner: "ann"}}}})
	for option, want := range map[string]string{
		"--force":         "plug tap: deleted\nsocket nightly: schedule paused\nworkflow w1: cancelled\n",
		"--new-owner=ann": "plug tap: now owned by ann\nsocket nightly: now owned by ann\n",
	} {
		s.run("add", "user", "-n", "joe", "--service")
		r := s.run("delete", "user", "joe", option)
		if m := last[*messages.DeleteRequest](t, s.fake); r.code != 0 || !strings.Contains(r.err, want) || m.Force == (m.NewOwner == "ann") {
			t.Errorf("%s sent %v: %+v", option, m, r)
		}
	}
}
