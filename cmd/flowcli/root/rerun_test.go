package root

import "testing"

func TestRerunFailedCall(t *testing.T) {
	f := callsIn("finished", "cancelled", "failed")
	s := newShell(t, f)
	id := f.calls[2].Id
	wants(t, s.run("rerun", id), 0, "call of "+id+"\n")
	f.calls[2].Owner = "joe"
	wants(t, s.run("rerun", "last"), 0, "call of "+id+"\n")
	complains(t, s.run("rerun", id, "--from", "1"), 2, "is an ordinary call to socket", "applies only to workflows")
	complains(t, s.run("rerun", f.calls[0].Id), 4, "only failed or cancelled calls", "flowcli run "+doThis)
	again := fakeCall(doThis, 9)
	again.Id = "call of " + id
	f.calls = append(f.calls, again)
	wants(t, s.run("rerun", id, "--wait"), 0, "9\n")
	complains(t, s.run("rerun"), 2, "missing name or ID")
}
