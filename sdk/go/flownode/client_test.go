package flownode_test

import (
	"context"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flownode"
)

// clientFunctions returns the SDK's exported functions that take a client, or whose receiver has one.
func clientFunctions() (names []string) {
	var functions []*ast.FuncDecl
	holders := map[string]bool{"Client": true}
	hasClient := func(fields *ast.FieldList) bool {
		return slices.ContainsFunc(fields.List, func(f *ast.Field) bool { return types.ExprString(f.Type) == "*Client" })
	}
	for _, path := range must(filepath.Glob("../flow/*.go")) {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		for node := range ast.Preorder(must(parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution))) {
			switch n := node.(type) {
			case *ast.FuncDecl:
				functions = append(functions, n)
			case *ast.TypeSpec:
				if s, ok := n.Type.(*ast.StructType); ok && hasClient(s.Fields) {
					holders[n.Name.Name] = true
				}
			}
		}
	}
	for _, f := range functions {
		receiver, name := "", f.Name.Name
		if f.Recv != nil {
			receiver, _, _ = strings.Cut(strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*"), "[")
			name = receiver + "." + name
		}
		if f.Name.IsExported() && ast.IsExported(name) && (holders[receiver] || hasClient(f.Type.Params)) {
			names = append(names, name)
		}
	}
	return slices.Sorted(slices.Values(names))
}

const (
	Download = flow.Socket[int, flow.File]("t.download")
	Approve  = flow.Socket[none, int]("t.approve")
	Pay      = flow.Socket[string, int]("t.pay")
	Serve    = flow.Socket[none, none]("t.serve")
	Announce = flow.Method[int, int]("t.Counter.announce")

	Deposit  = flow.Method[deposit, int]("t.Counter.deposit")
	deposits = flow.Topic[deposit]("t.deposits")

	approved = flow.Event[int]("approved")
	doubled  = flow.Ask[int, int]("doubled")
)

type deposit struct {
	Account string
	Amount  int
}

func clientHandlers() []flow.Handler {
	return append(handlers(), flow.HandleMethod(Total, total, flow.ReadOnly(), flow.Index("Total")),
		flow.HandleMethod(Announce, func(_ *counter, tx *flow.Tx, n int) (int, error) { tx.Notify(n); return n, nil }),
		flow.HandleMethod(Deposit, func(c *counter, _ *flow.Tx, d deposit) (int, error) { c.Total += d.Amount; return c.Total, nil },
			flow.Subscribe(deposits, flow.ActorField("Account"))),
		flow.HandleTask(Download, func(ctx context.Context, size int) (flow.File, error) {
			return flow.NewFile("zeros", make([]byte, size)), flow.ThisCall(ctx).Emit(size)
		}),
		flow.HandleDurable(Approve, func(d *flow.Durable, _ none) (int, error) { return approved.Wait(d, time.Hour) }),
		flow.HandleDurable(Pay, func(d *flow.Durable, order string) (int, error) {
			return approved.Wait(d, time.Hour, flow.Match(order))
		}),
		flow.HandleDurable(Serve, func(d *flow.Durable, _ none) (none, error) {
			asked, err := doubled.Wait(d, time.Hour)
			asked.Reply(d, 2*asked.Value)
			return none{}, err
		}))
}

// clientUses maps the names of functions to a use of them.
func clientUses(ctx context.Context, n node) map[string]func(*testing.T) {
	c := n.Client
	return map[string]func(*testing.T){
		"Socket.Run Client.CloseIdleConnections": func(t *testing.T) {
			c.CloseIdleConnections()
			equal(t, must(Double.Run(ctx, c, 2)), 4)
		},
		"Socket.Enqueue Socket.Find Socket.Attach Call.ID Call.Result Call.Status": func(t *testing.T) {
			id := must(Double.Enqueue(ctx, c, 2, flow.Key("task"))).ID()
			equal(t, must(Double.Attach(c, id).Result(ctx)), 4)
			equal(t, must(must(Double.Find(ctx, c, "task")).Status(ctx)).State, "finished")
		},
		"Method.Run Method.Enqueue Method.Find Method.Attach Method.Read": func(t *testing.T) {
			id := must(Add.Enqueue(ctx, c, "a", 2, flow.Key("method"))).ID()
			equal(t, must(Add.Find(ctx, c, "method")).ID(), id)
			equal(t, must(Add.Attach(c, id).Result(ctx)), 2)
			equal(t, must(Add.Run(ctx, c, "a", 1)), 3)
			equal(t, must(Total.Read(ctx, c, "a", none{})), 3)
		},
		"Topic.Send Method.Live": func(t *testing.T) {
			for total, err := range Total.Live(ctx, c, "subscriber", none{}) {
				if must(total, err) == 5 {
					break
				}
				equal(t, total, 0)
				must(0, deposits.Send(ctx, c, deposit{"subscriber", 5}, flow.Key("deposit")))
			}
		},
		"Call.Cancel": func(t *testing.T) {
			call := must(Approve.Enqueue(ctx, c, none{}))
			must(0, call.Cancel(ctx, ""))
			_, err := call.Result(ctx)
			equal(t, errors.Is(err, flow.ErrCancelled), true)
		},
		"Call.Items Client.Open": func(t *testing.T) {
			call, size := must(Download.Enqueue(ctx, c, 1<<20)), 0
			for item, err := range call.Items(ctx, 0) {
				must(0, must(item, err).Decode(&size))
			}
			data := must(c.Open(ctx, must(call.Result(ctx))))
			defer data.Close()
			equal(t, len(must(io.ReadAll(data))), size)
		},
		"Event.Answer Event.Refuse": func(t *testing.T) {
			first, second := must(Approve.Enqueue(ctx, c, none{})), must(Approve.Enqueue(ctx, c, none{}))
			must(0, errors.Join(approved.Answer(ctx, c, first.ID(), 7), approved.Refuse(ctx, c, second.ID(), "no")))
			equal(t, must(first.Result(ctx)), 7)
			_, err := second.Result(ctx)
			equal(t, errors.Is(err, flow.ErrRefused), true)
		},
		"Event.Send Event.SendRefusal": func(t *testing.T) {
			first, second := must(Pay.Enqueue(ctx, c, "a")), must(Pay.Enqueue(ctx, c, "b"))
			must(0, errors.Join(approved.Send(ctx, c, flow.Matching(Pay, "a"), 7), approved.SendRefusal(ctx, c, flow.Matching(Pay, "b"), "no")))
			equal(t, must(first.Result(ctx)), 7)
			_, err := second.Result(ctx)
			equal(t, errors.Is(err, flow.ErrRefused), true)
		},
		"Ask.Run Ask.Enqueue": func(t *testing.T) {
			equal(t, must(doubled.Run(ctx, c, must(Serve.Enqueue(ctx, c, none{})).ID(), 2)), 4)
			equal(t, must(must(doubled.Enqueue(ctx, c, must(Serve.Enqueue(ctx, c, none{})).ID(), 3)).Result(ctx)), 6)
		},
		"FindActors": func(t *testing.T) {
			must(Add.Run(ctx, c, "indexed", 99))
			found := ""
			for entry, err := range flow.FindActors[counter](ctx, c, "t.Counter", flow.Lookup{Field: "Total", Equals: 99}) {
				found += must(entry, err).Key
			}
			equal(t, found, "indexed")
		},
		"Watch Watcher.Next Watcher.Offset": func(t *testing.T) {
			w := must(flow.Watch[int](ctx, c, "t.Counter", "w", ""))
			equal(t, must(Announce.Run(ctx, c, "w", 1)), must(w.Next(ctx)))
			equal(t, must(Announce.Run(ctx, c, "w", 2)), must(must(flow.Watch[int](ctx, c, "t.Counter", "w", w.Offset())).Next(ctx)))
		},
		"Client.ScopedToken": func(t *testing.T) {
			token := must(c.ScopedToken(ctx, flow.Scope{Class: "t.Counter", Actor: "s", Methods: []string{"add"}, Watch: true, Subject: "ada"}))
			equal(t, post(n.Address()+"/flow.v1/scoped/add", "[5]", "Authorization", "Bearer "+token), "200 5")
			token = must(c.ScopedToken(ctx, flow.Scope{Call: must(Double.Enqueue(ctx, c, 21)).ID()}))
			_, events := get(n.Address() + "/flow.v1/scoped?token=" + token)
			contains(t, events, "data: 42")
		},
	}
}

func TestNodesClientWorksWithEveryFunctionOfTheSDK(t *testing.T) {
	inBothModes(t, func(t *testing.T, c flownode.Config, api string) {
		grant := func(name string) {
			flowcli(t, api, "add", "privilege", "-p", "shop", "-n", name, "--on", string(deposits))
		}
		if isExternal := c.API != ""; isExternal {
			grant("ADD_QUEUE")
			grant("READ_SOCKET")
		}
		uses := clientUses(t.Context(), start(t, c, clientHandlers()...))
		grant("RUN_TASK")
		groups := slices.Sorted(maps.Keys(uses))
		if used, all := slices.Sorted(strings.FieldsSeq(strings.Join(groups, " "))), clientFunctions(); !slices.Equal(used, all) {
			t.Errorf("clientUses has %v, but the SDK has %v", used, all)
		}
		for _, names := range groups {
			t.Run(names, func(t *testing.T) {
				defer func() { equal(t, recover(), nil) }()
				uses[names](t)
			})
		}
	})
}
