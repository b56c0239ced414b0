package api_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// withWaitingProcessor adds the external processor shop, which has no code yet.
func withWaitingProcessor(t *testing.T, privileges ...string) *guarded {
	s := access(t, privileges)
	s.answers(tokenOf("admin"), "Objects/Create", `{"object": {"kind": "KIND_PROCESSOR", "name": "shop", "processor": {"external": true, "wait_for_code": 3600000}}}`, 200, "")
	return s
}

func expectation(socket string) string {
	return fmt.Sprintf(`{"socket": %q, "app": "python", "edition": 3}`, socket)
}

func submission(socket string) string { return fmt.Sprintf(`{"socket": %q, "data": "[1, 2]"}`, socket) }

func TestExpectedSocketAcceptsCallsOnlyByItsID(t *testing.T) {
	s := withWaitingProcessor(t, "RUN_TASK shop")
	right, admin := tokenOf("right"), tokenOf("admin")
	id := member(s.answers(right, "Tasks/ExpectSocket", expectation("a.f"), 200, `"processor":"shop"`), "id")
	s.answers(right, "Tasks/GetEdition", `{"socket": "`+id+`"}`, 200, `"projectEdition":3`)
	call := member(s.answers(right, "Tasks/Submit", submission(id), 200, "queued"), "id")
	s.answers(admin, "Tasks/Submit", submission("a.f"), 404, "no such socket; list them")
	s.answers(admin, "Tasks/Submit", `{"workflow": "{\"pipeline\": [\"a.f\"]}"}`, 400, "no such socket")

	s.answers(admin, "Tasks/ListCalls", `{"socket": "a.f"}`, 200, call)
	s.answers(admin, "Tasks/Explain", `{"id": "`+call+`"}`, 200, "a version that declares socket a.f")
	s.answers(admin, "Tasks/GetCall", `{"id": "`+call+`"}`, 200, "a version that declares socket a.f")
	s.answers(admin, "Tasks/ListCalls", `{"socket": "a.f"}`, 200, "a version that declares socket a.f")
	s.answers(admin, "Metrics/GetHealth", `{}`, 200, `"kind":"expected"`)
	s.answers(admin, "Access/ListAudit", `{"name": "a.f"}`, 200, `"user":"right"`)

	var updated struct{ Object struct{ ID string } }
	body := s.answers(admin, "Objects/Update", `{"kind": "KIND_PROCESSOR", "name": "shop", "object": {"processor": {}}, "fields": ["processor.wait_for_code"]}`, 200, "")
	if err := json.Unmarshal([]byte(body), &updated); err != nil {
		t.Fatal(err)
	}
	s.Must(messages.Meta, &messages.AbandonSockets{Processor: updated.Object.ID})
	s.answers(admin, "Tasks/ListDead", `{"socket": "a.f"}`, 200, call)
	s.answers(right, "Tasks/Submit", submission(id), 404, "")
}

func TestExpectingASocketGrantsNoPermission(t *testing.T) {
	s := withWaitingProcessor(t, "RUN_TASK shop")
	right, admin := tokenOf("right"), tokenOf("admin")
	id := member(s.answers(right, "Tasks/ExpectSocket", expectation("a.f"), 200, ""), "id")
	s.answers(right, "Objects/Delete", `{"kind": "KIND_SOCKET", "name": "a.f", "force": true}`, 403, "DELETE_SOCKET")
	s.answers(right, "Tasks/ExpectSocket", expectation("sample.fails"), 404, "no processor that you can call")
	for _, token := range []string{"none", "other", "taken", "narrow-admin"} {
		s.answers(tokenOf(token), "Tasks/Submit", submission(id), 404, "")
		for _, socket := range []string{"a.f", "a.g"} {
			s.answers(tokenOf(token), "Tasks/ExpectSocket", expectation(socket), 404, "no processor that you can call")
		}
	}
	s.answers(admin, "Tasks/ExpectSocket", expectation("a.g"), 404, "check the name") // nothing says that it belongs to shop
	s.answers(tokenOf("none"), "Tasks/ExpectSocket", expectation("a.g"), 404, "flowcli update processor NAME --wait-for-code")
	s.answers(tokenOf("limited"), "Tasks/ExpectSocket", expectation("a.g"), 200, "")

	s.answers(admin, "Objects/Update", `{"kind": "KIND_USER", "name": "right", "object": {"user": {"revoked": ["RUN_TASK b.*"]}}, "fields": ["user.revoked"]}`, 200, "")
	s.answers(right, "Tasks/ExpectSocket", expectation("b.f"), 404, "no processor that you can call")
	s.answers(admin, "Objects/Get", `{"kind": "KIND_SOCKET", "name": "b.f"}`, 404, "")
}
