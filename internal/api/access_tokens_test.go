package api_test

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const anHour = `{"lifetime": 3600000}`

// newToken creates a token with another one, and returns its secret.
func (s *guarded) newToken(by, request string) string {
	s.T.Helper()
	return member(s.answers(by, "Access/AddToken", request, 200, ""), "token")
}

// withholds fails if the response to a request contains one of the texts.
func (s *guarded) withholds(token, method, request string, texts ...string) {
	s.T.Helper()
	_, body := s.post(method, request, token)
	for _, text := range texts {
		if strings.Contains(body, text) && !strings.Contains(request, text) {
			s.T.Errorf("%s %s reveals %s to %s: %s", method, request, text, token, body)
		}
	}
}

// The permission matrix checks who is let through. This test checks what the responses contain.
func TestNarrowTokenSeesNothingOfItsUser(t *testing.T) {
	s := access(t, nil)
	var requests [][2]string
	for _, row := range readRows(t, "testdata/access.txt") {
		if row.closed["narrow"] == "yes" {
			requests = append(requests, [2]string{row.method, strings.ReplaceAll(row.request, "CALL", s.call)})
		}
	}
	for _, kind := range messages.Kind_name {
		if kind != "KIND_UNSPECIFIED" {
			requests = append(requests, [2]string{"Objects/List", `{"kind": "` + kind + `"}`})
		}
	}
	var described struct{ Tables []struct{ Name string } }
	if err := json.Unmarshal([]byte(s.answers(tokenOf("admin"), "Tables/Describe", `{}`, 200, "")), &described); err != nil || len(described.Tables) == 0 {
		t.Fatal(described, err)
	}
	for _, table := range described.Tables {
		requests = append(requests, [2]string{"Tables/Select", `{"statement": "select * from \"` + table.Name + `\""}`})
	}
	requests = append(requests, [2]string{"Tasks/FindCalls", `{"text": "fails"}`})
	requests = append(requests, [2]string{"Tasks/Resolve", `{"id": "` + s.call[:8] + `"}`})
	for _, token := range []string{tokenOf("narrow-owner"), tokenOf("narrow-admin")} {
		for _, r := range requests {
			s.withholds(token, r[0], r[1], s.call, "sample.", "proc1", "plug1", `"objects"`, "file:///repo")
		}
	}
}

func TestTokenForSomeSocketsListsOnlyTheirCalls(t *testing.T) {
	s := access(t, []string{"RUN_TASK"})
	run := func(token, request string) string {
		return member(s.answers(token, "Tasks/Run", request, 200, ""), "id")
	}
	inside, outside := run(tokenOf("right"), emitOne), run(tokenOf("right"), `{"socket": "sample.fails"}`)
	others := run(tokenOf("owner"), emitOne)
	workflow := member(s.answers(tokenOf("right"), "Tasks/Submit", `{"workflow": "{\"event\": \"go\"}"}`, 200, ""), "id")

	some := s.newToken(tokenOf("right"), `{"privileges": ["READ_SOCKET sample.emit_one"]}`)
	s.answers(some, "Tasks/ListCalls", `{}`, 200, inside)
	s.withholds(some, "Tasks/ListCalls", `{}`, outside, others, workflow)
	s.withholds(some, "Tasks/ListDead", `{}`, outside, s.call)

	all := s.newToken(tokenOf("right"), `{"privileges": ["READ_SOCKET"]}`)
	s.answers(all, "Tasks/ListCalls", `{}`, 200, `"total":"3"`)
	s.answers(all, "Tasks/GetCall", `{"id": "`+workflow+`"}`, 200, "")
	s.answers(all, "Tasks/CancelCall", `{"id": "`+workflow+`"}`, 403, "flowcli token add -n CANCEL_TASK")

	s.answers(tokenOf("admin"), "Objects/Update", `{"kind": "KIND_USER", "name": "right", "object": {"user": {"revoked": ["READ_SOCKET sample.fails"]}}, "fields": ["user.revoked"]}`, 200, "")
	s.answers(tokenOf("right"), "Tasks/ListCalls", `{}`, 200, workflow)
	s.withholds(tokenOf("right"), "Tasks/ListCalls", `{}`, outside)
}

func TestCancellingRevealsNoResult(t *testing.T) {
	s := access(t, []string{"CANCEL_TASK"})
	request := `{"id": "` + s.call + `"}`
	s.answers(tokenOf("owner"), "Tasks/CancelCall", request, 200, `"error"`)
	for _, token := range []string{tokenOf("right"), tokenOf("limited")} {
		s.answers(token, "Tasks/CancelCall", request, 200, `"state":"failed"`)
		s.withholds(token, "Tasks/CancelCall", request, `"error"`, "sample.")
	}
}

func TestSendAndWaitApplyTokenLimitsToEachItem(t *testing.T) {
	s := access(t, []string{"RUN_TASK sample.emit_one", "READ_SOCKET sample.emit_one"})
	for item, allowed := range map[string]bool{
		`{"run": ` + emitOne + `}`:                                                true,
		`{"batch": {"socket": "sample.emit_one", "data": ["[1]"]}}`:               true,
		`{"run": {"socket": "sample.fails"}}`:                                     false,
		`{"batch": {"socket": "sample.fails", "data": ["[]"]}}`:                   false,
		`{"run": {"workflow": "{\"run\": \"sample.fails\"}"}}`:                    false,
		`{"run": {"socket": "sample.emit_one", "data": "[1]", "owner": "admin"}}`: false,
	} {
		for token, want := range map[string]bool{tokenOf("limited"): allowed, tokenOf("narrow-owner"): false} {
			if body := s.answers(token, "Tasks/Send", `{"items": [`+item+`]}`, 200, ""); strings.Contains(body, `"error"`) == want {
				t.Errorf("%s sends %s: %s", token, item, body)
			}
		}
	}
	wait := `{"items": [{"id": "` + s.call + `"}]}`
	s.answers(tokenOf("owner"), "Tasks/Wait", wait, 200, `"calls"`)
	s.withholds(tokenOf("limited"), "Tasks/Wait", wait, `"calls"`)
	s.withholds(tokenOf("narrow-owner"), "Tasks/Wait", wait, `"calls"`)
}

func TestNarrowTokenManagesOnlyItself(t *testing.T) {
	s := access(t, nil)
	narrow := tokenOf("narrow-owner")
	s.answers(narrow, "Access/RevokeTokens", `{"user": "owner"}`, 403, "")
	s.answers(narrow, "Access/RevokeTokens", `{"ids": ["owner"]}`, 404, "")
	s.answers(narrow, "Objects/Delete", `{"kind": "KIND_USER", "name": "owner"}`, 403, "")
	s.answers(narrow, "Objects/Update", `{"kind": "KIND_USER", "name": "owner", "object": {"user": {"email": "a@b"}}, "fields": ["user.email"]}`, 403, "")
	s.answers(s.newToken(narrow, `{}`), "Tasks/Run", emitOne, 404, "")
	s.answers(narrow, "Access/RevokeTokens", `{"ids": ["narrow-owner"]}`, 200, "")
	s.answers(narrow, "Access/WhoAmI", `{}`, 401, "")
	s.answers(tokenOf("owner"), "Access/WhoAmI", `{}`, 200, "")
}

// invites returns its expiry as the invite.
type invites struct{ guard.Invites }

func (invites) Invite(ends time.Time) string { return strconv.FormatInt(ends.UnixMicro(), 10) }

func TestCredentialsExpireWithTheTokenThatCreatedThem(t *testing.T) {
	s := begin(t, true, nil, func(c *api.Config) { c.Access.Invites = invites{} })
	created := s.answers(tokenOf("admin"), "Access/AddToken", `{"lifetime": 1800000}`, 200, "")
	short, ends := member(created, "token"), member(created, "ends")
	for _, request := range []string{`{"lifetime": -1}`, anHour, `{"user": "none", "lifetime": -1}`} {
		s.answers(short, "Access/AddToken", request, 403, "cannot exceed that of your own token")
	}
	s.answers(short, "Access/Invite", anHour, 403, "temporary token")
	s.answers(tokenOf("admin"), "Objects/Update", updateOf(kindUser, "deputy", "password", `"the password"`), 200, "")
	session := s.passwordLogin("deputy", "the password")
	s.answers(session, "Access/Invite", anHour, 403, "cannot exceed that of your own token")
	s.answers(session, "Access/Invite", `{}`, 200, `"invite":"`+member(s.answers(session, "Access/WhoAmI", `{}`, 200, ""), "ends"))
	s.answers(short, "Access/AddToken", `{"lifetime": 60000}`, 200, "")

	code := s.newToken(short, `{"code": true, "lifetime": 43200000}`)
	browser := member(s.answers("", "Access/Login", `{"code": "`+code+`"}`, 200, ""), "token")
	for _, token := range []string{s.newToken(short, `{}`), s.newToken(short, `{"user": "none"}`), browser} {
		id := member(s.answers(token, "Access/WhoAmI", `{}`, 200, `"ends":"`+ends), "token")
		s.withholds(tokenOf("admin"), "Objects/Get", `{"kind": "KIND_TOKEN", "name": "`+id+`"}`, "sliding")
	}
	s.answers(short, "Objects/Update", `{"kind": "KIND_TOKEN", "name": "`+member(created, "id")+`", "object": {"token": {}}, "fields": ["token.ends"]}`, 403, "")
}

func TestRevokingARestrictedTokenRevokesItsDescendants(t *testing.T) {
	s := access(t, nil)
	const revoke, remove = `{"ids": ["%s"]}`, `{"kind": "KIND_TOKEN", "name": "%s"}`
	for _, row := range []struct {
		parent, method, request string
		status, listed          int
	}{
		{anHour, "Access/RevokeTokens", revoke, 401, 404},
		{`{"privileges": ["READ"]}`, "Access/RevokeTokens", revoke, 401, 404},
		{anHour, "Objects/Delete", remove, 401, 200},
		{`{}`, "Access/RevokeTokens", revoke, 200, 200}, // logging out keeps the tokens for programs
	} {
		parent := s.answers(tokenOf("admin"), "Access/AddToken", row.parent, 200, "")
		grandchild := s.answers(s.newToken(member(parent, "token"), `{}`), "Access/AddToken", `{}`, 200, "")
		s.answers(member(grandchild, "token"), "Access/WhoAmI", `{}`, 200, "")
		s.answers(tokenOf("admin"), row.method, fmt.Sprintf(row.request, member(parent, "id")), 200, "")
		s.answers(member(grandchild, "token"), "Access/WhoAmI", `{}`, row.status, "")
		s.answers(tokenOf("admin"), "Objects/Get", fmt.Sprintf(remove, member(grandchild, "id")), row.listed, "")
	}
	child := s.newToken(s.newToken(tokenOf("admin"), anHour), `{"user": "none"}`)
	s.answers(tokenOf("deputy"), "Access/RevokeTokens", `{"user": "admin"}`, 200, "")
	s.answers(child, "Access/WhoAmI", `{}`, 401, "")
}

func TestChangingOwnPasswordNeedsTheOldOne(t *testing.T) {
	s := access(t, nil)
	change := func(user, old, password string) string {
		return fmt.Sprintf(`{"kind": "KIND_USER", "name": %q, "old_password": %q, "object": {"user": {"password": %q}}, "fields": ["user.password"]}`, user, old, password)
	}
	none := tokenOf("none")
	s.answers(none, "Objects/Update", change("none", "guess", "first one"), 403, "an admin can") // the user has no password yet
	s.answers(tokenOf("admin"), "Objects/Update", change("none", "", "first one"), 200, "")
	s.answers(none, "Objects/Update", change("none", "", "second one"), 403, "requires the current one")
	s.answers(none, "Objects/Update", change("none", "", ""), 403, "requires the current one")
	s.answers(none, "Objects/Update", change("none", "guess", "second one"), 403, "is wrong")
	for range 2 { // the second request is a retry
		s.answers(none, "Objects/Update", change("none", "first one", "second one"), 200, "")
	}
	s.answers("", "Access/Login", `{"user": "none", "password": "second one"}`, 200, "")

	var admin struct{ Object struct{ ID string } }
	if err := json.Unmarshal([]byte(s.answers(tokenOf("admin"), "Objects/Update", change("admin", "", "first one"), 200, "")), &admin); err != nil {
		t.Fatal(err)
	}
	short := s.newToken(tokenOf("admin"), anHour)
	for _, name := range []string{"admin", admin.Object.ID} {
		s.answers(short, "Objects/Update", change(name, "", "second one"), 403, "requires the current one")
	}
}

func TestListenerReceivesOnlyWhatItsTokenMayRead(t *testing.T) {
	s := access(t, []string{"READ_SOCKET sample.emit_one"})
	request := connect.NewRequest(&messages.ListenRequest{Channels: []string{"task"}, Since: 1})
	request.Header().Set("Authorization", "Bearer "+tokenOf("limited"))
	s.answers(tokenOf("owner"), "Tasks/Run", emitOne, 200, "") // after the call of sample.fails, in the same partition
	stream, err := messagesconnect.NewTasksClient(s.client, s.URL, connect.WithGRPC()).Listen(s.Within(), request)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	for stream.Receive() {
		if notice := stream.Msg(); notice.Channel != "" {
			if notice.Socket != "sample.emit_one" {
				t.Errorf("the first notice is %v", notice)
			}
			return
		}
	}
	t.Errorf("no notice arrived: %v", stream.Err())
}

func TestDisablingAUserNamesWhatStillActsForThem(t *testing.T) {
	s := access(t, nil)
	s.Must(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_NETWORK, Name: apitest.Network.NetworkId, Fields: []string{"network.access"},
		Object: &messages.Object{Spec: &messages.Object_Network{Network: &messages.Network{Access: "closed"}}}})
	s.answers(tokenOf("deputy"), "Objects/Create", `{"object": {"kind": "KIND_SINK", "name": "exports", "sink": {"to": "https://example.com/calls"}}}`, 200, "")
	s.withholds(tokenOf("admin"), "Objects/Update", updateOf(kindUser, "deputy", "email", `"d@example.com"`), "exports")
	s.answers(tokenOf("admin"), "Objects/Update", `{"kind": "KIND_USER", "name": "deputy", "object": {}, "fields": ["enabled"]}`, 200, `"name":"exports"`)
}
