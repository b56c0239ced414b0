package guard

import (
	"context"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/messages"
)

func shopUpdate(p *messages.Processor, field string) *messages.Update {
	return &messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Fields: []string{"processor." + field}, Object: &messages.Object{Spec: &messages.Object_Processor{Processor: p}}}
}

func TestOnlyUnrestrictedCodeActsAsTheOSUser(t *testing.T) {
	for update, want := range map[*messages.Update]string{
		shopUpdate(&messages.Processor{Concurrency: 2}, "concurrency"):                   "joe",
		shopUpdate(&messages.Processor{Apart: true}, "apart"):                            "processor shop",
		shopUpdate(&messages.Processor{Privileges: []string{"READ_NODE"}}, "privileges"): "processor shop",
	} {
		g, m := newCartGuard(t)
		m.apply(update)
		token, _ := g.WorkerToken(m.processor, "")
		if who, err := g.identify(g.now(), &caller{token: token, local: true}); err != nil || who.Name != want {
			t.Errorf("%v: got %+v, %v, want %s", update, who, err, want)
		}
	}
}

func TestExternalCodeRunsAndReadsOnlyItsOwnSockets(t *testing.T) {
	g, m := newCartGuard(t)
	who := g.now().functions(m.state, &messages.Object{Id: "p", Owner: "joe", Spec: &messages.Object_Processor{Processor: &messages.Processor{External: true}}}, false)
	for _, right := range []access.Right{access.RunTask, "READ_SOCKET", "DELETE_SOCKET"} {
		for _, processor := range []string{"p", "other"} {
			if ok, _ := who.may(right, subject{processor: processor, there: true}, true); ok != (processor == "p" && right != "DELETE_SOCKET") {
				t.Errorf("%s on a socket of %s: got %t", right, processor, ok)
			}
		}
	}
	if g.has(t.Context(), who, access.Need{Any: []access.Right{"DELETE_PROCESSOR"}, Kind: messages.Kind_KIND_PROCESSOR, Name: "p"}) == nil {
		t.Error("the code can delete its processor")
	}
	if !who.bound.readsActorsOf("p") || who.bound.readsActorsOf("other") {
		t.Error("the code must read exactly its own actors")
	}
	if who.bound.restricted, who.bound.node = true, "w"; who.bound.readsActorsOf("p") {
		t.Error("a worker node of a restricted pool can read all actors")
	}
}

func TestACallerBelongsToTheProcessorsThatItsPermissionsName(t *testing.T) {
	shop := &messages.Object{Id: "p", Name: "shop"}
	for grants, want := range map[string]bool{"RUN_TASK shop": true, "ALL sh*": true, "RUN_TASK other,RUN_TASK shop": true,
		"RUN_TASK": false, "RUN_TASK *": false, "RUN_TASK other": false, "READ_SOCKET shop": false} {
		list := access.Grants(strings.Split(grants, ","))
		for _, user := range []access.User{{Grants: list}, {Only: list}} {
			if got := (SocketCaller{&identity{User: user}}).Names(shop); got != want {
				t.Errorf("%+v: got %t", user, got)
			}
		}
	}
	for _, id := range []string{"p", "other"} {
		if got := (SocketCaller{accountOf(functionsOf, &messages.Object{Id: id}, "READ_SOCKET")}).Names(shop); got != (id == "p") {
			t.Errorf("the functions of %s: got %t", id, got)
		}
	}
	g, m := newCartGuard(t)
	admin := g.SocketCaller(context.WithValue(t.Context(), callerKey{}, new(caller)))
	if admin.Names(shop) || !admin.MayRun(m.state, shop) || m.missed != nil {
		t.Error("an admin must belong to no processor, run everything, and be checked against the latest model")
	}
}

func TestANodeThatIsBehindServesNoDirectRequests(t *testing.T) {
	for _, behind := range []error{nil, messages.Unavailable} {
		g, m := newCartGuard(t)
		g.config.Behind = func() error { return behind }
		m.apply(shopUpdate(&messages.Processor{Privileges: []string{"READ_NODE"}}, "privileges"))
		token, _ := g.WorkerToken(m.processor, "")
		_, _, end := g.IdentifyDirect(t.Context(), func(error) {}, token)
		if (end == nil) != (behind != nil) {
			t.Errorf("with the state %v, the request has the wrong outcome", behind)
		} else if end != nil {
			end()
		}
	}
}
