package api_test

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
)

func ofSchedule(name, fields string) string {
	return `{"socket": "sample.do_something", "name": "` + name + `"` + fields + `}`
}

const daily = `, "cron": "@daily"`

func TestAnotherUsersScheduleNeedsUpdateSocket(t *testing.T) {
	s := access(t, []string{"RUN_TASK"})
	tenant, owner := tokenOf("right"), tokenOf("owner")
	s.answers(owner, "Objects/SetSchedule", ofSchedule("theirs", daily+`, "data": "[\"secret\"]"`), 200, `"owner":"owner"`)
	s.answers(tenant, "Objects/SetSchedule", ofSchedule("mine", daily), 200, `"owner":"right"`)
	s.answers(tenant, "Objects/SetSchedule", ofSchedule("theirs", daily), 403, "UPDATE_SOCKET")
	for _, method := range []string{"PauseSchedule", "DeleteSchedule"} {
		s.answers(tenant, "Objects/"+method, ofSchedule("theirs", ""), 403, "UPDATE_SOCKET")
	}
	for _, name := range []string{"theirs", ""} {
		s.answers(tenant, "Objects/BackfillSchedule", ofSchedule(name, `, "since": 1`), 403, "UPDATE_SOCKET")
	}
	s.answers(tenant, "Objects/ListSchedules", `{"named": true}`, 200, `"name":"mine"`)
	s.withholds(tenant, "Objects/ListSchedules", `{"named": true}`, "secret")
	s.withholds(tokenOf("none"), "Objects/ListSchedules", `{"named": true}`, "mine", "secret")
	s.withholds(owner, "Objects/ListSchedules", `{}`, "mine")
	s.answers(owner, "Objects/PauseSchedule", ofSchedule("mine", `, "paused": true`), 200, `"state":"paused"`)
	s.answers(tenant, "Objects/DeleteSchedule", ofSchedule("mine", ""), 200, "")
	s.answers(tenant, "Objects/DeleteSchedule", ofSchedule("mine", ""), 404, "does not exist")
}

func TestScheduleOfADeletedUserCreatesNoCalls(t *testing.T) {
	s := access(t, []string{"RUN_TASK"})
	admin := tokenOf("admin")
	s.Must(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_NETWORK, Name: apitest.Network.NetworkId, Fields: []string{"network.access"},
		Object: &messages.Object{Spec: &messages.Object_Network{Network: &messages.Network{Access: "closed"}}}})
	s.answers(tokenOf("right"), "Objects/SetSchedule", ofSchedule("a", daily), 200, "")
	s.answers(admin, "Objects/Delete", `{"kind": "KIND_USER", "name": "right"}`, 200, "")
	s.answers(admin, "Objects/ListSchedules", ofSchedule("a", ""), 200, "owner right was deleted")
	s.answers(admin, "Objects/BackfillSchedule", ofSchedule("a", `, "since": 1, "until": 2`), 400, "owner right was deleted")
	s.answers(admin, "Objects/SetSchedule", ofSchedule("a", daily), 200, `"owner":"admin"`)
	s.withholds(admin, "Objects/ListSchedules", ofSchedule("a", ""), "was deleted")
}

func TestInvalidSchedulesAreRejected(t *testing.T) {
	s := access(t, nil)
	for request, reason := range map[string]string{
		ofSchedule("", daily):                                                    "a name is required",
		ofSchedule(strings.Repeat("n", 101), daily):                              "too long: 101 bytes",
		ofSchedule(`a\nb`, daily):                                                "control character",
		ofSchedule("a", ""):                                                      "either a cron expression or an interval",
		ofSchedule("a", daily+`, "interval": 1000`):                              "either a cron expression or an interval",
		ofSchedule("a", `, "interval": 1500`):                                    "whole number",
		ofSchedule("a", `, "interval": 1000, "timezone": "UTC"`):                 "only to a cron expression",
		ofSchedule("a", `, "cron": "0 0 30 2 *"`):                                "never occurs",
		ofSchedule("a", daily+`, "timezone": "Mars/Olympus"`):                    "IANA",
		ofSchedule("a", daily+`, "overlap": "replace"`):                          "queue or skip",
		ofSchedule("a", daily+`, "data": "[]"`):                                  "wrong arguments",
		ofSchedule("a", daily+`, "data": "\"`+strings.Repeat("x", 16<<10)+`\""`): "too large",
	} {
		s.answers(tokenOf("admin"), "Objects/SetSchedule", request, 400, reason)
	}
	s.answers(tokenOf("admin"), "Objects/SetSchedule", ofSchedule("a", `, "interval": 1000`), 200, "")
	s.answers(tokenOf("admin"), "Objects/BackfillSchedule", ofSchedule("a", `, "since": 1000000`), 400, "backfill until 1970-01-01T02:46:41Z first")
	s.answers(tokenOf("admin"), "Objects/ListSchedules", `{"named": true, "pageToken": "!"}`, 400, "page token")
}

func TestDeletingASocketWithSchedulesNeedsForce(t *testing.T) {
	s := access(t, nil)
	admin := tokenOf("admin")
	s.answers(admin, "Objects/SetSchedule", `{"socket": "sample.fails", "name": "a", "cron": "@daily"}`, 200, "")
	s.answers(admin, "Objects/Delete", `{"kind": "KIND_SOCKET", "name": "sample.fails"}`, 400, "its 1 named schedule")
	s.answers(admin, "Objects/Delete", `{"kind": "KIND_PROCESSOR", "name": "proc1"}`, 400, "its 1 named schedule")
	s.answers(admin, "Compose/Apply", `{"text": "remove: {sockets: [sample.fails]}"}`, 400, "its 1 named schedule")
	s.answers(admin, "Objects/Delete", `{"kind": "KIND_SOCKET", "name": "sample.fails", "force": true}`, 200, "")
	s.withholds(admin, "Objects/ListSchedules", `{"named": true}`, "sample.fails")
}

func TestRefusalAndHintNameTheSamePermission(t *testing.T) {
	s := access(t, []string{"READ_SOCKET"})
	if body := s.answers(tokenOf("right"), "Objects/PauseSchedule", ofSchedule("a", `, "paused": true`), 403, "RUN_TASK"); strings.Contains(body, "UPDATE_SOCKET") {
		t.Errorf("the refusal names two permissions: %s", body)
	}
}
