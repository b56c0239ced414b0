package guard

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"
	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/fault/failtest"
	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// cartModel has the class shop.Cart, which the node's OS user joe has deployed.
type cartModel struct {
	replayingModel
	t         *testing.T
	processor string
	index     uint64
	views     int
	failFrom  int             // if it is not 0, the view with this number and all later views fail
	missed    []proto.Message // applied when the guard catches up
}

func (m *cartModel) View(_ context.Context, read func(kv.View, uint64) error) error {
	m.mu.Lock()
	state := m.state.Clone()
	m.views++
	fails := m.failFrom > 0 && m.views >= m.failFrom
	m.mu.Unlock()
	if fails {
		return failtest.Err
	}
	return read(state, 0)
}

func (m *cartModel) apply(changes ...proto.Message) {
	for _, change := range changes {
		command, _ := messages.NewCommand(change)
		m.mu.Lock()
		m.index++
		r, err := model.Machine{Supports: messages.FeatureLevel}.Apply(m.state, m.index, time.Now().UnixMicro(), command)
		m.mu.Unlock()
		if err = errors.Join(err, r.Reply.GetError().Err()); err != nil {
			m.t.Errorf("%T: %v", change, err)
		}
		m.settle()
	}
}

// newCartGuard returns a guard whose model lacks the socket shop.Cart.add until it catches up.
func newCartGuard(t *testing.T) (*Guard, *cartModel) {
	m := &cartModel{t: t, processor: uuid.NewString()}
	m.state, m.changed = kv.NewMap(), make(chan struct{})
	node := &messages.NodeInfo{Id: "a", Name: "a", Owner: "joe", Boot: 1, FeatureLevel: messages.FeatureLevel}
	m.apply(&messages.Found{NetworkId: "net", Name: "net", Partitions: 1, Founder: node}, &messages.NodeUp{Node: node}, &messages.RaiseFeatureLevel{Level: messages.FeatureLevel},
		&messages.Create{Object: &messages.Object{Id: uuid.NewString(), Name: "q", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: new(messages.Queue)}}},
		&messages.Create{Functions: []*messages.Function{{Name: "Cart.add", Kind: messages.FunctionKind_FUNCTION_METHOD}},
			Object: &messages.Object{Id: m.processor, Name: "shop", Kind: messages.Kind_KIND_PROCESSOR, Owner: "joe",
				Spec: &messages.Object_Processor{Processor: &messages.Processor{Gitrepo: "file:///shop", Module: "shop", ResolvedCommit: "c1"}}}})
	m.missed = []proto.Message{&messages.Create{Object: &messages.Object{Id: uuid.NewString(), Name: "shop.Cart.add", Kind: messages.Kind_KIND_SOCKET, Owner: "joe",
		Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "shop", Queue: "q", Function: "Cart.add"}}}}}
	return New(Config{Model: m, Founder: "joe", Closed: func() bool { return true }, ScopedKey: func() []byte { return testKey },
		Latest: func(context.Context) error {
			m.apply(m.missed...)
			m.missed = nil
			return nil
		}}), m
}

func TestAHolderActsAsItsCreatorUntilEitherLosesAccess(t *testing.T) {
	const lifetime, lease, revocation = 5 * time.Second, 3 * time.Second, time.Second
	for name, c := range map[string]struct {
		function, local, remote, external bool
		user                              string
		lasts                             time.Duration
	}{
		"OS user":                 {user: "joe", lasts: lifetime},
		"function":                {function: true, user: "processor shop", lasts: lifetime},
		"function as the OS user": {function: true, local: true, user: "joe", lasts: lifetime},
		"worker node":             {function: true, remote: true, user: "processor shop", lasts: lease},
		"external node":           {function: true, remote: true, external: true, user: "processor shop", lasts: lease},
		"lost permission":         {function: true, user: "processor shop", lasts: revocation},
	} {
		synctest.Test(t, func(t *testing.T) {
			g, m := newCartGuard(t)
			began, creator, older, missed := time.Now(), &caller{local: c.local}, m.state.Clone(), m.missed
			g.config.WorkerNode = func(id messages.NodeID, token string) *WorkerNode {
				return &WorkerNode{ID: id, Token: token, Runs: func(kv.View, *messages.Object) bool { return token == "t" && time.Since(began) < lease }}
			}
			if c.function {
				creator.token, _ = g.WorkerToken(m.processor, "")
			}
			if c.remote {
				creator.forwarded = &worker{processor: m.processor, node: g.config.WorkerNode("w", "t")}
				creator.forwarded.node.External = func(kv.View) bool { return c.external }
			}
			token, err := g.Service().CreateScopedToken(context.WithValue(t.Context(), callerKey{}, creator), connect.NewRequest(&messages.CreateScopedTokenRequest{
				Class: "shop.Cart", ActorId: "a", Methods: []string{"add"}, Watch: true, Subject: "ada", Lifetime: lifetime.Milliseconds()}))
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}

			// The holder reaches a node that is also behind, and has another OS user.
			m.state, m.missed = older, missed
			if c.user == "joe" {
				g.config.Founder = "ann"
			}
			m.settle()
			holder, err := g.Holder(&http.Request{Header: http.Header{"Authorization": {"Bearer " + token.Msg.Token}}})
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			err = holder.Serve(t.Context(), "add", func(ctx context.Context) error {
				if who, err := g.identify(g.now(), known(ctx)); err != nil || who.Name != c.user || (who.bound != nil && who.bound.runsOwn) != c.external {
					t.Errorf("%s: the holder acts as %+v, %v", name, who, err)
				}
				if c.lasts == revocation {
					time.Sleep(revocation - 1)
					m.apply(&messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Fields: []string{"processor.privileges"},
						Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Privileges: []string{"READ_NODE"}}}}})
				}
				<-ctx.Done()
				return ctx.Err()
			})
			if !errors.Is(err, messages.Denied) || errors.As(err, new(rpc.Unauthenticated)) == (c.lasts == revocation) || time.Since(began) != c.lasts {
				t.Errorf("%s: the request ended after %v with %v", name, time.Since(began), err)
			}
		})
	}
}

func TestARepeatedCheckReadsTheModelOnlyAfterAChange(t *testing.T) {
	g, m := newCartGuard(t)
	g.catchUp(t.Context())
	token, exit := g.WorkerToken(m.processor, "")
	defer exit()
	for round := range 4 {
		changed, before := round%2 == 0, m.views
		if changed {
			m.settle()
		}
		who, err := g.identify(g.now(), &caller{token: token})
		if err == nil {
			err = g.has(t.Context(), who, access.Need{Any: []access.Right{access.RunTask}, Kind: messages.Kind_KIND_SOCKET, Name: "shop.Cart.add", Own: true})
		}
		if err != nil || (m.views > before) != changed {
			t.Errorf("round %d read the model %d times, and returned %v", round, m.views-before, err)
		}
	}
}

func TestACacheIsEmptiedWhenItIsFull(t *testing.T) {
	var c cache[int, bool]
	for i := range maxCached + 1 {
		if c.set(i, true); !c.get(i) || c.get(0) != (i < maxCached) {
			t.Fatalf("after %d keys, the cache has %d", i+1, len(c.values))
		}
	}
}

// The retry hides a single failure, so the reads keep failing here.
func TestCreatingAScopedTokenReportsALastingReadFailure(t *testing.T) {
	for reads := 0; ; reads++ {
		g, m := newCartGuard(t)
		g.catchUp(t.Context())
		g.now() // loads the policy
		m.failFrom = m.views + reads + 1
		_, err := g.Service().CreateScopedToken(context.WithValue(t.Context(), callerKey{}, &caller{local: true}),
			connect.NewRequest(&messages.CreateScopedTokenRequest{Class: "shop.Cart", ActorId: "a", Methods: []string{"add"}, Subject: "ada"}))
		if err == nil && reads > 0 { // the remaining reads only fill a cache
			return
		}
		if !errors.Is(err, failtest.Err) {
			t.Fatalf("after %d successful reads: got %v, want the failure", reads, err)
		}
	}
}
