//go:build e2e && linux

package features

import (
	"strings"
	"testing"
)

func TestAnExternalTokenNeedsThePermissionsToDeploy(t *testing.T) {
	l := newFleet(t, 1).lab
	l.CLI("compose", "apply", "--yes", l.file("processors:\n  shop: {external: true}\n"))
	l.CLI("add", "user", "-n", "ops", "--service")
	token := strings.TrimSpace(l.CLI("token", "add", "-u", "ops"))
	asOps := func(line string, code int, text string) {
		t.Helper()
		t.Setenv("FLOW_TOKEN", token)
		l.exits(line, code, text)
		t.Setenv("FLOW_TOKEN", "")
	}
	l.CLI("add", "privilege", "-u", "ops", "-n", "READ")
	for _, permission := range []string{"ADD_NODE", "EDIT_PROCESSOR_CODE", "START_PROCESSOR"} {
		asOps("add join-token first --processor shop", 7, permission)
		l.CLI("add", "privilege", "-u", "ops", "-n", permission)
	}
	asOps("add join-token first --processor shop", 0, "flow-node worker")
	asOps("add join-token second --processor missing", 7, "ADD_PROCESSOR")
}
