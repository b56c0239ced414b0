//go:build e2e

package features

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

const limitedCode = `
from elasticcode import Limit, Socket, durable, step, task

llm = Limit("llm", concurrency=3, per_tag="tenant")

@task(shared_limit=llm)
def ask():
    return 1

@durable
async def nested():
    return await step("outer", lambda: Socket(ask).run(), shared_limit=llm)
`

const unlimitedCode = `
from elasticcode import task

@task
def ask():
    return 2
`

func TestOperatorInspectsOverridesAndPrunesASharedLimit(t *testing.T) {
	l := newLab(t, 1)
	repository := l.NewRepository("pyproject.toml", "[tool.elasticcode]\napp = \"shop\"\nedition = 3\nconcurrency = 10\n")
	l.Commit(repository, "shop.py", limitedCode)
	l.CLI("spawn", "-g", repository, "-n", "shop")
	l.exits("run shop.nested", 1, `needs shared limit "llm"`)

	l.exits("update limit shop llm acme --pause", 0, `key "acme" of limit llm is paused`)
	l.exits("update limit shop llm --rate 100/m", 0, "3 at a time, 100/m (override)")
	l.exits("update limit shop lm --pause", 3, "its limits are: llm")
	id := strings.TrimSpace(l.CLI("run", "shop.ask", "--tag", "tenant=acme", "--no-wait"))
	l.exits("explain call "+id, 0, `key "acme" of shared limit llm is paused`)
	l.exits("explain processor shop", 0, "flowcli ls limits shop llm")
	l.exits("-o tsv ls limits shop llm", 0, "key\tacme\t1\t0\tnone\tpaused\nfunction\tshop.ask\t1\t0")
	l.WantText("SQL", strings.TrimSpace(l.CLI("-o", "tsv", "sql", "select shared_limit, limit_key from call where cause = 'shared_limit'")), "llm\tacme")
	response, err := http.Get("http://" + l.Network.Nodes[0].Address() + "/metrics")
	l.Must(err)
	defer response.Body.Close()
	if text, _ := io.ReadAll(response.Body); !strings.Contains(string(text), `flow_limit_calls{limit="llm",processor="shop",state="waiting"} 1`) || strings.Contains(string(text), "acme") {
		t.Errorf("the metrics lack the waiting call, or have its key:\n%s", text)
	}

	l.CLI("update", "limit", "shop", "llm", "acme", "--resume")
	l.Ended(id, "finished")
	l.CLI("erase", "--tag", "tenant=acme", "--reason", "test", "--yes")
	if audit := l.CLI("-o", "json", "ls", "audit"); strings.Contains(audit, "acme") || !strings.Contains(audit, "limit llm key (erased)") {
		t.Errorf("after the erasure, the audit log is %s", audit)
	}

	l.CLI("update", "limit", "shop", "llm", "--pause")
	id = l.Submit("shop.ask", "[]")
	l.Commit(repository, "shop.py", unlimitedCode)
	l.exits("spawn -n shop --prune -g "+repository, 0, "limit llm: dropped")
	l.Ended(id, "finished")
}
