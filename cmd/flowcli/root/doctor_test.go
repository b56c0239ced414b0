package root

import (
	"strings"
	"testing"
)

// A paused network fails the check, but a network without a backup does not.
func TestDoctorExitCode(t *testing.T) {
	s := newShell(t, processorIn(1))
	if r := s.run("doctor"); r.code != 0 || !strings.Contains(r.out, "flowcli backup FILE") {
		t.Errorf("%+v", r)
	}
	s.fake.problem = "no majority"
	if r := s.run("doctor"); r.code != exitToDo || !strings.Contains(r.out, "no majority") {
		t.Errorf("%+v", r)
	}
}
