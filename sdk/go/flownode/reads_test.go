package flownode_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flownode"
)

const Total = flow.Method[none, int]("t.Counter.total")

func total(c *counter, _ *flow.Tx, _ none) (int, error) { return c.Total, nil }

// post sends JSON with pairs of header names and values, and returns the response's status and body.
func post(url, body string, header ...string) string {
	request := must(http.NewRequest(http.MethodPost, "http://"+url, strings.NewReader(body)))
	for pair := range slices.Chunk(append(header, "Content-Type", "application/json"), 2) {
		request.Header.Set(pair[0], pair[1])
	}
	response := must(http.DefaultClient.Do(request))
	defer response.Body.Close()
	return fmt.Sprint(response.StatusCode, " ", strings.TrimSpace(string(must(io.ReadAll(response.Body)))))
}

// storedCalls returns the number of a network's calls, up to 1,000.
func storedCalls(api string) int {
	return strings.Count(post(api+"/flow.v1.Tasks/ListCalls", `{"rows": 1000}`), `"socket"`)
}

func TestPreferRead(t *testing.T) {
	inBothModes(t, func(t *testing.T, c flownode.Config, api string) {
		n := start(t, c, append(handlers(), flow.HandleMethod(Total, total, flow.ReadOnly()),
			flow.HandleMethod("t.Counter.who", func(_ *counter, tx *flow.Tx, _ none) (string, error) { return tx.Subject(), nil }, flow.ReadOnly()),
			flow.HandleMethod("t.Counter.fail", func(*counter, *flow.Tx, none) (int, error) { return 0, errors.New("private") }, flow.ReadOnly()))...)
		flowcli(t, api, "update", "processor", "shop", "--endpoint", "/shop")
		must(Add.Run(t.Context(), n.Client, "ada", 3))
		token := must(n.Client.ScopedToken(t.Context(), flow.Scope{Class: "t.Counter", Actor: "ada", Methods: []string{"add", "total", "who", "fail"}, Subject: "joe"}))
		plain := func(method, body string, header ...string) string {
			return post(api+"/shop/t.Counter."+method+"?actor_id=ada", body, append([]string{"Prefer", "read"}, header...)...)
		}
		scoped := func(method, body string, header ...string) string {
			return post(api+"/flow.v1/scoped/"+method, body, append([]string{"Prefer", "read", "Authorization", "Bearer " + token}, header...)...)
		}
		for _, send := range []func(string, string, ...string) string{plain, scoped} {
			before := storedCalls(api)
			equal(t, send("total", ""), "200 3")
			equal(t, send("total", "", "Prefer", "wait=5, Read"), "200 3")
			contains(t, send("add", "[1]"), "400 ", "read-only")
			contains(t, send("total", "[1]"), "400 ")
			contains(t, send("total", "", "Idempotency-Key", "k"), "400 ", "idempotency key")
			contains(t, send("fail", ""), "500 ", `"failed"`)
			equal(t, storedCalls(api), before)
			equal(t, send("total", "", "Prefer", "unread, x=read"), "200 3")
			equal(t, storedCalls(api), before+1)
		}
		equal(t, scoped("who", ""), `200 "joe"`)
		equal(t, strings.Contains(scoped("fail", ""), "private"), false)
		contains(t, scoped("other", ""), "403 ")
		contains(t, plain("total", "", "Prefer", "read, respond-async"), "400 ", "not stored")
		contains(t, plain("total", "", "Accept", "text/event-stream"), "400 ", "not stored")
		_, document := get(api + "/shop/openapi.json")
		equal(t, strings.Count(document, `["respond-async","read"]`), 3)

		flowcli(t, api, "update", "socket", "t.Counter.who", "--ratelimit", "100/s") // its reads now need the log
		before := storedCalls(api)
		equal(t, plain("who", ""), `200 ""`)
		equal(t, scoped("who", ""), `200 "joe"`)
		equal(t, storedCalls(api), before+2)
	})
}

func TestTypeScriptReadsFromAnEmbeddedServer(t *testing.T) {
	t.Parallel()
	n := start(t, serverConfig(t), append(handlers(), flow.HandleMethod(Total, total, flow.ReadOnly()))...)
	must(Add.Run(t.Context(), n.Client, "ada", 3))
	const script = `require("../../typescript/elasticcode").connect().module("t").Counter.get("ada").total.read().then((n) => console.log(String(n)))`
	equal(t, must(launch(t, []string{"FLOW_API=http://" + n.Address()}, "node", "-e", script).output.ReadString('\n')), "3\n")
	equal(t, storedCalls(n.Address()), 1)
}

// A method may load another instance only after it has waited for a second. The test is not parallel,
// because a node also moves the methods of a process whose CPUs are busy.
func TestReadersAndWritersShareAnInstance(t *testing.T) {
	const Twice = flow.Method[none, int]("t.Counter.twice")
	var round atomic.Pointer[time.Time] // when the running operations began
	n := start(t, serverConfig(t), flow.HandleMethod(Total, total, flow.ReadOnly()),
		flow.HandleActor(func(*counter, context.Context, string) error {
			if began := round.Load(); began != nil && time.Since(*began) < time.Second {
				t.Errorf("a method loaded another instance after only %v", time.Since(*began))
			}
			time.Sleep(time.Second) // methods wait this long for each other
			return nil
		}, nil),
		flow.HandleMethod(Add, func(c *counter, _ *flow.Tx, n int) (int, error) { c.Total += n; return c.Total, nil }),
		flow.HandleMethod(Twice, func(_ *counter, tx *flow.Tx, _ none) (int, error) {
			c := flow.ThisCall(tx).Client()
			return must(Total.Read(tx, c, "a", none{})) + must(Total.Run(tx, c, "a", none{})), nil
		}))
	must(Add.Run(t.Context(), n.Client, "a", 1))
	for range 10 {
		round.Store(new(time.Now()))
		concurrently(20, 8, func(i int) {
			if i%10 == 0 {
				must(Add.Run(t.Context(), n.Client, "a", 1))
			} else {
				must(Total.Read(t.Context(), n.Client, "a", none{}))
			}
		})
	}
	round.Store(nil)
	equal(t, must(Twice.Run(t.Context(), n.Client, "a", none{})), 42) // a method that waits for its own readers
}
