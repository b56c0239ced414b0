package guard

import (
	"context"
	"errors"
	"iter"
	"math"
	"testing"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/accounts"
	"github.com/elasticcode/flow/messages"
)

func TestTheCacheDecidesOnlyWhetherASocketMayRun(t *testing.T) {
	g, m := newCartGuard(t)
	g.catchUp(t.Context())
	g.now()
	who := &identity{Name: "ann", Grants: access.Grants([]string{"RUN_TASK"})}
	for name, change := range map[string]func(*access.Need){
		"":                   func(*access.Need) {},
		"another kind":       func(n *access.Need) { n.Kind, n.Name = messages.Kind_KIND_PROCESSOR, "shop" },
		"another permission": func(n *access.Need) { n.Any = []access.Right{"READ_SOCKET"} },
		"unknown socket":     func(n *access.Need) { n.Name = "shop.Cart.clear" },
		"call":               func(n *access.Need) { n.Call = "c" },
		"new object":         func(n *access.Need) { n.New = []string{"other"} },
		"not for oneself":    func(n *access.Need) { n.NotSelf = true },
		"any name":           func(n *access.Need) { n.Somewhere = true },
		"run":                func(n *access.Need) { n.Run = "r" },
		"outdated":           func(*access.Need) { m.settle() },
	} {
		need := access.Need{Any: []access.Right{access.RunTask}, Kind: messages.Kind_KIND_SOCKET, Name: "shop.Cart.add"}
		g.now()
		if change(&need); g.mayRunCached(t.Context(), who, need) != (name == "") {
			t.Errorf("%q has the wrong outcome", name)
		}
	}

	// A workflow's permissions depend on its steps, whatever its field socket is.
	m.apply(shopUpdate(&messages.Processor{Privileges: []string{"RUN_TASK shop"}}, "privileges"))
	for _, c := range []struct {
		socket, workflow string
		want             error
	}{{"shop.Cart.add", "", nil}, {"shop.Cart.add", `"other"`, messages.Denied}, {"other", `"shop.Cart.add"`, nil}, {"other", "", messages.Denied}, {"other", "", messages.Denied}} {
		if err := g.AllowRequest(t.Context(), m.processor, &messages.RunRequest{Socket: c.socket, Workflow: c.workflow}); !errors.Is(err, c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

// steppedModel has an index, and can change before it reports a change.
type steppedModel struct {
	*cartModel
	step  uint64
	scans int
}

func (m *steppedModel) View(_ context.Context, read func(kv.View, uint64) error) error {
	return read(scanCounter{m.state, &m.scans}, m.step)
}

type scanCounter struct {
	kv.View
	scans *int
}

func (v scanCounter) Scan(from, to []byte) iter.Seq2[[]byte, []byte] {
	*v.scans++
	return v.View.Scan(from, to)
}

func TestCachedSocketsFollowTheIdentityAndTheModel(t *testing.T) {
	g, m := newCartGuard(t)
	without := m.state.Clone()
	g.catchUp(t.Context())
	with, model := m.state, &steppedModel{cartModel: m}
	g.config.Model = model
	g.now()
	check := func(name string, who *identity, reads, runs bool) {
		t.Helper()
		for _, isRepeated := range []bool{false, true} {
			before := model.scans
			sight, err := g.sightOf(t.Context(), who)
			denial := g.checkAnyName(t.Context(), who, access.Need{Any: []access.Right{access.RunTask}})
			if err != nil || (len(sight.Sockets) > 0) != reads || (denial == nil) != runs {
				t.Errorf("%s: got %v, %v and %v", name, sight, err, denial)
			}
			if isRepeated && model.scans > before {
				t.Errorf("%s: the sockets were read again", name)
			}
		}
	}
	owner, both := &identity{Name: "joe"}, access.Grants([]string{"READ_SOCKET", "RUN_TASK"})
	check("owner", owner, true, true)
	check("another user", &identity{Name: "ann"}, false, false)
	check("grant", &identity{Name: "ann", Grants: access.Grants([]string{"READ_SOCKET shop"})}, true, false)
	check("later user of the name", &identity{Name: "joe", since: math.MaxInt64}, false, false)
	check("revocation", &identity{Name: "joe", Revoked: both}, false, false)
	check("limited token", &identity{Name: "joe", Only: both[1:]}, false, true)
	check("processor", &identity{Name: "p", bound: &binding{processor: m.processor, right: "READ_SOCKET"}}, true, false)
	check("another processor", &identity{Name: "p", bound: &binding{processor: "other", right: "READ_SOCKET"}}, false, false)
	account := &identity{Name: "p", bound: &binding{runsAs: &identity{Name: "joe"}}}
	check("runs as the owner", account, false, true)
	account.bound.runsAs.Name = "ann"
	check("runs as another user", account, false, false)

	m.state = without
	model.step++
	check("change that is not reported yet", owner, false, false)
	m.state = with
	m.settle()
	g.now()
	check("reported change", owner, true, true)
}

func TestACachedWorkerHasTheIdentityOfAnUncachedOne(t *testing.T) {
	g, m := newCartGuard(t)
	token, exit := g.WorkerToken(m.processor, "")
	defer exit()
	node := &WorkerNode{ID: "w", Runs: func(kv.View, *messages.Object) bool { return true }}
	withDisabledOwner := compile(accounts.Access{Users: []*messages.Object{{Id: "1", Name: "joe"}}}, 0)
	check := func(name string, p *policy, c *caller) {
		got, err := g.asCachedWorker(p, c)
		want, _ := g.asWorker(p, c)
		if err != nil || got.worker != want.worker || got.bound.node != want.bound.node || got.bound.runsAs.mayAll() != want.bound.runsAs.mayAll() {
			t.Errorf("%s: got %+v, %v, want %+v", name, got, err, want)
		}
	}
	current := g.now()
	check("first request", current, &caller{token: token})
	check("older policy", withDisabledOwner, &caller{token: token})
	check("worker node", current, &caller{token: token, forwarded: &worker{processor: m.processor, node: node}})
	check("later request", current, &caller{token: token})
	m.settle()
	check("changed model", current, &caller{token: token})
}
