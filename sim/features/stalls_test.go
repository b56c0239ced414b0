//go:build e2e

package features

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

const brokenChildCode = `from elasticcode import durable, task

@task
def reserve(order): pass

@task
def release(order): pass

@task
def alert(stall): return stall["error"]["type"]

@task(after_retries="stall", deadline="3d")
def charge(order):
    raise (KeyError if order < 0 else ConnectionResetError)(order)

@durable
async def fulfil(order):
    await reserve.submit(order)
    try:
        return await charge.submit(order)
    except Exception:
        await release.submit(order)
        raise
`

func TestSagasWithABrokenChildFinishAfterAFixAndOneCommand(t *testing.T) {
	sagas := 1000
	if testing.Short() {
		sagas = 10
	}
	l := newLab(t, 1)
	deploy := func(code string) {
		l.Commit(l.Repository, "shop.py", code)
		l.CLI("spawn", "-g", l.Repository, "-m", "shop", "-n", "shop", "-w", "1")
	}
	await := func(n int, request *messages.ListCallsRequest) {
		t.Helper()
		l.Until(fmt.Sprint(n, " calls with ", request), 10*soon, func() bool {
			page, err := l.Client.ListCalls(t.Context(), request)
			return err == nil && page.Total == int64(n)
		})
	}
	finished := func(socket string) *messages.ListCallsRequest {
		return &messages.ListCallsRequest{Socket: socket, States: []string{"finished"}}
	}
	deploy(brokenChildCode)
	l.CLI("update", "processor", "shop", "--on-stall", "shop.alert")
	for order := range sagas {
		l.Submit("shop.fulfil", fmt.Sprintf("[%d]", order))
	}
	byHand, hopeless := l.Submit("shop.charge", "[-1]"), l.Submit("shop.charge", "[-2]")
	await(sagas+2, finished("shop.alert"))

	l.WantText("retried", fmt.Sprint(len(strings.Fields(l.CLI("retry", "--stalled", "--type", "ConnectionError", "--yes")))), fmt.Sprint(sagas))
	l.CLI("retry", "--stalled", byHand)
	await(2*sagas+3, finished("shop.alert"))
	l.CLI("call", "resolve", byHand, "--result", `"paid by hand"`, "--yes")
	l.WantText("result", l.Ended(byHand, "finished").GetResult(), `"paid by hand"`)
	l.WantText("listed", strings.TrimSpace(l.CLI("ls", "calls", "--stalled", "--text", "keyerror", "--id")), hopeless)
	l.WantText("failed", strings.TrimSpace(l.CLI("call", "resolve", "--fail", "--type", "KeyError", "--yes")), hopeless)

	deploy(strings.Replace(brokenChildCode, "raise (KeyError", "return order  # (KeyError", 1))
	l.Run("shop.charge", "[0]", "finished")
	l.CLI("workflow", "upgrade", "-s", "shop.fulfil")
	await(sagas, finished("shop.fulfil"))
	await(sagas, &messages.ListCallsRequest{Socket: "shop.reserve"})
	l.WantCalls("shop.release", 0)
}
