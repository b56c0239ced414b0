//go:build e2e

package chaos

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// This file has the planned changes of TestRunbooksWorkAsWritten.

func fileIsApplied(o *operator) {
	o.start(1)
	o.Commit(o.Repository, "network.yaml", "name: shop\nqueues: [{name: orders}]\n")
	hasWords(o.T, o.through("plan"), "orders")
	o.confirm("apply")
	o.through("apply")
	o.Get(messages.Kind_KIND_QUEUE, "orders")
}

func functionIsScheduled(o *operator) {
	o.deploy("reports")
	hasWords(o.T, o.through("preview"), "06:30")
	o.watch("ls schedules", "reports.send")
}

func limitIsRaised(o *operator) {
	o.deploy("shop")
	o.CLI("update", "limit", "shop", "llm", "--rate", "1/h")
	o.finishes(o.summarize("acme"), `"summary"`)
	waiting := o.summarize("acme")
	o.awaitCause(waiting, "shared_limit")
	hasWords(o.T, o.through("ls limits"), "acme")
	o.through("--concurrency")
	o.finishes(waiting, `"summary"`)
}

func workflowIsApproved(o *operator) {
	o.deploy("files")
	o.Commit(o.Repository, "review.yaml", "name: review\npipeline: [files.send, {event: approved}, files.size]\n")
	id := o.through("workflow run")
	o.watch("--waiting", "review")
	hasWords(o.T, o.through("workflow show"), "a.csv")
	o.through("approve")
	o.finishes(id, "2")
	o.omit("workflow answer", "it only names a command")
}

const rotatingWebhook = `from elasticcode import webhook

@webhook(verify="github", secret=["github-signing", "github-next"])
def pushed(request):
    pass
`

func secretIsRotated(o *operator) {
	o.start(1)
	typeIn(o.T, o.Network, "echo old | flowcli add secret github-signing")
	o.Commit(o.Repository, "hooks.py", rotatingWebhook)
	o.CLI("spawn", "-g", o.Repository, "-m", "hooks")
	accepts := func(secret string) bool {
		signature := hmac.New(sha256.New, []byte(secret))
		signature.Write([]byte("{}"))
		request, err := http.NewRequest(http.MethodPost, "http://"+o.Network.Nodes[0].Address()+"/_hooks/hooks.pushed", strings.NewReader("{}"))
		o.Must(err)
		request.Header.Set("X-Hub-Signature-256", fmt.Sprintf("sha256=%x", signature.Sum(nil)))
		request.Header.Set("X-GitHub-Delivery", secret)
		response, err := http.DefaultClient.Do(request)
		o.Must(err)
		response.Body.Close()
		return response.StatusCode < 300
	}
	o.Until("only the old secret to work", Soon, func() bool { return accepts("old") && !accepts("new") })
	o.fill("flowcli add", "echo new | flowcli add")
	o.through("add secret")
	o.Until("both secrets to work", Soon, func() bool { return accepts("old") && accepts("new") })
	o.through("delete secret")
	o.Until("only the new secret to work", Soon, func() bool { return !accepts("old") && accepts("new") })
}
