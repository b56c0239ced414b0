//go:build e2e

package features

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// checkoutApp is a module of an app. Its arguments are the name of its payment task, and its price.
const checkoutApp = `from elasticcode import Actor, actor, durable, event, task

@actor
class Cart:
    def __init__(self):
        self.items = 0

    def add(self):
        self.items += 1
        return self.items

@task
def %[1]s(items):
    return items * %[2]d

@durable
async def checkout(user):
    items = await Actor(Cart, user).add.submit()
    await event("paid")
    return await %[1]s.submit(items)
`

// The leader of the meta group dies between two deployments, so its successor reviews the second one.
func TestCheckoutOfAnAppSurvivesDeploymentsAndAKilledNode(t *testing.T) {
	l := newLab(t, 3)
	l.Commit(l.Repository, "pyproject.toml", "[tool.elasticcode]\napp = \"store.*.tasks\"\n")
	release := func(payment string, price int) {
		l.Commit(l.Repository, "store/orders/tasks.py", fmt.Sprintf(checkoutApp, payment, price))
		l.CLI("spawn", "-g", l.Repository, "-w", "3", "--prune")
	}
	begin := func() string {
		id := l.Submit("store.orders.tasks.checkout", `"ada"`)
		l.awaits(id, "paid")
		return id
	}
	release("charge", 10)
	first := begin()
	release("bill", 100)
	second := begin()

	l.Node(l.Leader(uint32(messages.Meta))).Kill()
	release("collect", 1000)
	for id, want := range map[string]string{first: "10", second: "200", begin(): "3000"} {
		l.CLI("workflow", "answer", id, "paid")
		if got := l.Ended(id, "finished").GetResult(); got != want {
			t.Errorf("a checkout costs %s, want %s", got, want)
		}
	}
	release("collect", 1)
	l.Until("the retired sockets are deleted", soon, func() bool { return len(l.List(messages.Kind_KIND_SOCKET, "processor=store")) == 3 })
}
