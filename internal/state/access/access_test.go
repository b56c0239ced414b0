package access_test

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/messages"
)

// Every new method must declare who may call it.
func TestEveryMethodHasAPermission(t *testing.T) {
	services := messages.File_messages_api_proto.Services()
	for i := range services.Len() {
		methods := services.Get(i).Methods()
		for j := range methods.Len() {
			path := "/" + string(services.Get(i).FullName()) + "/" + string(methods.Get(j).Name())
			if _, ok := access.Of(path); !ok {
				t.Errorf("%s has no row in access/methods.go: say which right it asks for", path)
			}
		}
	}
}

// Every kind of object can be listed and read without the ALL permission.
func TestEveryKindHasPermissions(t *testing.T) {
	for n := range messages.Kind_name {
		kind := messages.Kind(n)
		if n > 0 && (len(access.ToList(kind)) == 0 || len(access.ToGet(kind)) == 0) {
			t.Errorf("%v has no row in access/objects.go", kind)
		}
	}
}

func TestRights(t *testing.T) {
	if n := len(access.Rights()); n != 78 {
		t.Errorf("there are %d rights", n)
	}
	for _, row := range []struct {
		has, wants access.Right
		ok         bool
	}{
		{"ALL", "DELETE_USER", true}, {"ALL", "RUN_TASK", true}, {"READ", "READ_SOCKET", true}, {"READ", "LS_NODES", true}, {"READ", "VIEW_PROCESSOR_CODE", true},
		{"READ", "READ_USER", false}, {"READ", "RUN_TASK", false}, {"CREATE", "ADD_QUEUE", true}, {"CREATE", "ADD_PRIVILEGE", false}, {"CREATE", "ADD_NODE", false},
		{"UPDATE", "EDIT_PROCESSOR_CODE", true}, {"UPDATE", "START_PROCESSOR", false}, {"DELETE", "DELETE_ROLE", false}, {"DELETE", "DELETE_PLUG", true},
		{"READ_PROCESSOR", "VIEW_PROCESSOR_CONFIG", true}, {"UPDATE_PROCESSOR", "STOP_PROCESSOR", true}, {"RUN_TASK", "ALL", false}, {"ALL", "ALL", true},
	} {
		if got := row.has.Includes(row.wants); got != row.ok {
			t.Errorf("%s includes %s: %t", row.has, row.wants, got)
		}
	}
}

func TestPatterns(t *testing.T) {
	for _, row := range []struct {
		pattern, name string
		ok            bool
	}{
		{"billing.*", "billing.pay", true}, {"billing.*", "billing.", true}, {"billing.*", "billing", false}, {"billing.*", "xbilling.pay", false},
		{"*.pay", "billing.pay", true}, {"*.pay", "billing.payed", false}, {"b*.p*y", "billing.pay", true}, {"a*a", "a", false}, {"*", "", true},
		{"billing.pay", "billing.pay", true}, {"billing.pay", "billing.payment", false}, {"a*b*c", "acb", false}, {"a**c", "abc", true},
	} {
		if got := access.Matches(row.pattern, row.name); got != row.ok {
			t.Errorf("%q matches %q: %t", row.pattern, row.name, got)
		}
	}
}

func grants(t *testing.T, texts ...string) (all []access.Grant) {
	t.Helper()
	for _, text := range texts {
		g, err := access.ParseGrant(text)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, g)
	}
	return all
}

func TestUserPermissions(t *testing.T) {
	joe := &access.User{Name: "joe", Grants: grants(t, "run_task billing.*", "READ"), Revoked: grants(t, "RUN_TASK billing.refund", "LS_NODES")}
	for _, row := range []struct {
		right access.Right
		names []string
		ok    bool
		why   string
	}{
		{"RUN_TASK", []string{"billing.pay"}, true, "joe has RUN_TASK billing.*"},
		{"RUN_TASK", []string{"pay", "billing.core"}, true, "joe has RUN_TASK billing.*"}, // through its processor
		{"RUN_TASK", []string{"billing.refund"}, false, "RUN_TASK billing.refund was revoked from joe"},
		{"RUN_TASK", []string{"mail.send"}, false, "joe lacks RUN_TASK on mail.send, and has it on billing.*"},
		{"RUN_TASK", nil, false, "RUN_TASK billing.refund was revoked from joe"},
		{"READ_SOCKET", nil, true, "joe has READ"},
		{"READ", nil, false, "LS_NODES was revoked from joe"}, // part of the bundle is revoked
		{"ADD_QUEUE", []string{"q"}, false, "joe lacks ADD_QUEUE on q"},
	} {
		if ok, why := joe.Has(row.right, row.names...); ok != row.ok || why != row.why {
			t.Errorf("%s on %v: %t, %s; want %t, %s", row.right, row.names, ok, why, row.ok, row.why)
		}
	}
	joe.Only = grants(t, "READ_SOCKET")
	if ok, why := joe.Has("RUN_TASK", "billing.pay"); ok {
		t.Errorf("a token for reading runs a task: %s", why)
	}
	if _, err := access.ParseGrant("RUN_TASKS x"); err == nil {
		t.Error("a right that there is not was read")
	}
}

// The needs of a request depend on its fields.
func TestNeeds(t *testing.T) {
	const socket, processor, queue, user = messages.Kind_KIND_SOCKET, messages.Kind_KIND_PROCESSOR, messages.Kind_KIND_QUEUE, messages.Kind_KIND_USER
	tree := `{"pipeline": ["a", {"run": "b", "or_else": "c"}, "a"], "on_error": "d"}`
	for _, row := range []struct {
		method string
		m      proto.Message
		want   []string
	}{
		{"Tasks/Run", &messages.RunRequest{Socket: "s"}, []string{"RUN_TASK socket s"}},
		{"Tasks/Run", &messages.RunRequest{Socket: "s", Owner: "ann"}, []string{"UPDATE_USER user ann", "RUN_TASK socket s"}},
		{"Tasks/Submit", &messages.RunRequest{Workflow: tree}, []string{"RUN_TASK socket a", "RUN_TASK socket b", "RUN_TASK socket c", "RUN_TASK socket d"}},
		{"Tasks/EditDead", &messages.EditDeadRequest{Id: "1"}, []string{"READ_SOCKET call 1", "RUN_TASK call 1"}},
		{"Objects/Create", &messages.CreateRequest{Object: &messages.Object{Kind: socket, Name: "s", Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "p", Queue: "q"}}}},
			[]string{"ADD_SOCKET socket s", "EDIT_PROCESSOR_CONFIG processor p", "READ_QUEUE queue q", "RUN_TASK/EDIT_PROCESSOR_CODE processor p"}},
		{"Objects/Create", &messages.CreateRequest{Object: &messages.Object{Kind: messages.Kind_KIND_PLUG, Name: "x", Spec: &messages.Object_Plug{Plug: &messages.Plug{Source: "a", Target: "b"}}}},
			[]string{"ADD_PLUG plug x", "READ_SOCKET socket a", "RUN_TASK socket b"}},
		{"Objects/Update", &messages.UpdateRequest{Kind: processor, Name: "p", Fields: []string{"processor.commit", "processor.module", "processor.retries"}, Object: &messages.Object{}},
			[]string{"EDIT_PROCESSOR_CODE processor p", "EDIT_PROCESSOR_CONFIG processor p"}},
		{"Objects/Update", &messages.UpdateRequest{Kind: processor, Name: "p", Fields: []string{"requested_status"}, Object: &messages.Object{RequestedStatus: "?"}}, []string{"ALL processor p"}},
		{"Objects/Update", &messages.UpdateRequest{Kind: messages.Kind_KIND_AGENT, Name: "a", Fields: []string{"enabled"}}, []string{"ALL agent a"}},
		{"Objects/Delete", &messages.DeleteRequest{Kind: queue, Name: "q", Force: true}, []string{"DELETE_QUEUE queue q", "CANCEL_TASK queue q"}},
		{"Objects/Control", &messages.ControlRequest{Processor: "p", Action: "restart"}, []string{"START_PROCESSOR processor p"}},
		{"Objects/Get", &messages.GetRequest{Kind: user, Name: "ann"}, []string{"READ_USER/LS_USER user ann"}},
	} {
		rule, ok := access.Of("/flow.v1." + row.method)
		if !ok {
			t.Fatalf("%s has no rule", row.method)
		}
		var got []string
		for _, n := range rule.Needs(row.m) {
			got = append(got, n.String())
		}
		if !slices.Equal(got, row.want) {
			t.Errorf("%s asks for %q, want %q", row.method, got, row.want)
		}
	}
}
