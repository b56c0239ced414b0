package api_test

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestSharedLimitsAreListedOverriddenAndAudited(t *testing.T) {
	s := newShop(t)
	s.expect("Limits/List", `{"processor": "shop"}`, 200)
	s.Functions[0].Settings = []*messages.Setting{{Name: "limits", Value: `[{"name": "llm", "concurrency": 5, "key_concurrency": 2}]`}}
	s.Change(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Functions: s.Functions})
	s.Change(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_SOCKET, Name: "shop.export", Fields: []string{"socket.shared_limit"},
		Object: &messages.Object{Spec: &messages.Object_Socket{Socket: &messages.Socket{SharedLimit: "llm"}}}})

	const llm = `{"processor": "shop", "name": "llm"`
	s.expect("Limits/Update", llm+`, "key": "acme", "paused": true}`, 200, `"concurrency":2`, `"cause":"paused"`)
	s.expect("Limits/Update", llm+`, "concurrency": 7, "rate": "0"}`, 200, `"concurrency":7`, `"overridden":true`)
	s.expect("Tasks/Submit", `{"socket": "shop.export", "data": "\"acme\""}`, 200)
	s.expect("Limits/List", llm+"}", 200, `"key":"acme"`, `"socket":"shop.export"`, `"waiting":"1"`)
	s.expect("Tasks/ListCalls", "{}", 200, `"cause":"shared_limit"`, `"sharedLimit":"llm"`, `"limitKey":"acme"`)
	s.expect("Access/ListAudit", "{}", 200, "limit llm key acme", "concurrency=7, rate=0")
	s.expect("Limits/Update", llm+`, "clear": true}`, 200, `"concurrency":5`)

	s.expect("Limits/Update", llm+"}", 400, "no change")
	s.expect("Limits/Update", llm+`, "rate": "fast"}`, 400, "N/s")
	s.expect("Limits/Update", llm+`, "concurrency": -1}`, 400, "negative")
	s.expect("Limits/Update", `{"processor": "shop", "paused": true}`, 400, "name is missing")
	s.expect("Limits/List", `{"processor": "shop", "name": "lm"}`, 404, "no shared limit")
	s.expect("Limits/List", `{"processor": "shop", "key": "acme"}`, 400, "needs the name")
	s.expect("Limits/List", llm+`, "pageToken": "?"}`, 400, "invalid page token")
}
