//go:build e2e && linux

package features

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// The scenarios have the rules of topics. These tests cover what needs the API, workers or files.

const (
	tillCode = `
from elasticcode import Topic, actor

orders = Topic("shop.orders", int)

@actor
class Till:
    def ring(self, first: int, count: int = 1) -> None:
        for order in range(first, first + count):
            orders.publish(order)
`
	booksCode = `
from elasticcode import subscribe, task

@subscribe("shop.orders")
def invoice(order: int) -> int:
    return order

@subscribe("shop.orders")
@task(batch=10)
def index(orders: list[int]) -> list[int]:
    return orders
`
)

// newBookshop deploys the publisher shop and the subscriber books in different partitions, and returns the
// subscriber's repository.
func newBookshop(t *testing.T, books string) (*lab, string) {
	t.Parallel()
	l := newLab(t, 1, "--partitions", "2")
	l.Until("the latest level", soon, func() bool { return l.Level() == messages.FeatureLevel })
	l.CLI("spawn", "-g", l.NewRepository("shop.py", tillCode), "-m", "shop", "-w", "1", "--partition", "1")
	repository := l.NewRepository("books.py", books)
	l.CLI("spawn", "-g", repository, "-m", "books", "-w", "1", "--partition", "2")
	return l, repository
}

// wantOrders waits until some subscribers together have finished one call for each of the numbers.
func (l *lab) wantOrders(want []int, sockets ...string) {
	l.T.Helper()
	var got []int
	l.Until(fmt.Sprint("the calls of ", sockets), 3*soon, func() bool {
		got = nil
		for _, socket := range sockets {
			page, err := l.Client.ListCalls(l.T.Context(), &messages.ListCallsRequest{Socket: socket, States: []string{"finished"}, Rows: 1000})
			l.Must(err)
			for _, c := range page.Calls {
				order, err := strconv.Atoi(l.Call(c.Id).GetResult())
				l.Must(err)
				got = append(got, order)
			}
		}
		return len(got) >= len(want)
	})
	if slices.Sort(got); !slices.Equal(got, want) {
		l.T.Errorf("%v have received %v, want %v", sockets, got, want)
	}
}

func orderRange(first, end int) (all []int) {
	for n := first; n < end; n++ {
		all = append(all, n)
	}
	return all
}

func TestErasingAPublisherErasesItsMessagesAndTheirCalls(t *testing.T) {
	l, _ := newBookshop(t, booksCode)
	erased := l.Run("shop.Till.ring", `["a", 1]`, "finished")
	l.Run("shop.Till.ring", `["a", 2]`, "finished")
	l.wantOrders([]int{1, 2}, "books.invoice")
	l.wantOrders([]int{1, 2}, "books.index")

	l.CLI("erase", erased.Id, "--reason", "T-1", "--yes")
	l.wantOrders([]int{2}, "books.invoice")
	l.wantOrders([]int{2}, "books.index")
	l.exits("publish shop.orders -d 3", 0, "")
	l.wantOrders([]int{2, 3}, "books.invoice")
}

func TestARestoreKeepsSubscriptionsAndTheirBacklogs(t *testing.T) {
	l, _ := newBookshop(t, booksCode)
	l.CLI("socket", "pause", "books.invoice")
	l.Run("shop.Till.ring", `["a", 0, 20]`, "finished") // its messages may still be on their way
	backup := filepath.Join(t.TempDir(), "backup")
	l.CLI("backup", backup)
	l.Network.Close()

	l.Lab = l.Restore(backup)
	l.CLI("socket", "resume", "books.invoice")
	l.Run("shop.Till.ring", `["a", 20]`, "finished")
	l.wantOrders(orderRange(0, 21), "books.invoice")
	l.wantOrders(orderRange(0, 21), "books.index")
}

func TestPruningASubscriberWithABacklogNeedsForce(t *testing.T) {
	l, repository := newBookshop(t, booksCode)
	l.CLI("socket", "pause", "books.invoice")
	l.Run("shop.Till.ring", `["a", 1]`, "finished")
	l.Until("the backlog", soon, func() bool { return l.countCalls("socket = 'books.invoice'") == 1 })
	l.wantOrders([]int{1}, "books.index")

	l.Commit(repository, "books.py", strings.Replace(booksCode, "def invoice", "def bill", 1))
	l.exits("spawn -n books --prune", 1, "removes the subscriber books.invoice, which has a backlog of 1")
	l.exits("spawn -n books --prune --force", 0, "")
	l.Run("shop.Till.ring", `["a", 2]`, "finished")
	l.wantOrders([]int{2}, "books.bill")
}

const bidderCode = `
from elasticcode import actor, readonly, subscribe, task

@actor(retries=0)
class Bidder:
    def __init__(self):
        self.cents = 0

    @subscribe("auction.closed", actor="winner")
    def won(self, sale: dict) -> None:
        self.cents += sale["cents"]

    @readonly
    def owes(self) -> int:
        return self.cents
`

func TestACorrectedMessageGoesToTheActorThatItNames(t *testing.T) {
	l, _ := newBookshop(t, bidderCode)
	for actor, edit := range map[string]struct{ message, flag, value string }{
		"zoe": {`{"winner":"tom"}`, "--set", `sale={"winner":"zoe","cents":7}`},
		"eve": {`{"cents":1}`, "--data", `{"winner":"eve","cents":7}`},
		"ada": {`{"winner":"tom"}`, "--data", `["ada", {"winner":"ben","cents":7}]`},
	} {
		l.CLI("publish", "auction.closed", "-d", edit.message)
		var letters []string
		l.Until("the dead letter", soon, func() bool {
			page, err := l.Client.ListDead(t.Context(), &messages.ListDeadRequest{})
			l.Must(err)
			for _, letter := range page.Letters {
				letters = append(letters, letter.Call.Id)
			}
			return len(letters) > 0
		})
		l.CLI("dead", "edit", letters[0], edit.flag, edit.value)
		l.Ended(strings.TrimSpace(l.CLI("dead", "redrive", letters[0])), "finished")
		l.WantResult("books.Bidder.owes", strconv.Quote(actor), "7")
	}
	l.WantResult("books.Bidder.owes", `"tom"`, "0")
}

// The commit has more calls than one command creates, so the topic's partition sends messages to itself.
func TestALargeCommitReachesEachSubscriber(t *testing.T) {
	const subscribers, count = 30, 150
	code := "from elasticcode import subscribe\n"
	for i := range subscribers {
		code += fmt.Sprintf("@subscribe('shop.orders')\ndef f%d(order): return order\n", i)
	}
	l, _ := newBookshop(t, code)
	l.Run("shop.Till.ring", fmt.Sprintf(`["a", 0, %d]`, count), "finished")
	l.wantOrders(orderRange(0, count), "books.f0")
	l.wantOrders(orderRange(0, count), fmt.Sprint("books.f", subscribers-1))
}

func TestASubscriberOnExternalNodesIsAddedRenamedAndRolledBack(t *testing.T) {
	t.Parallel()
	l := newFleet(t, 1).lab
	image := l.imageOf("external/topics", "shop")
	l.CLI("add", "privilege", "-p", "shop", "-n", "ADD_QUEUE", "--on", "shop.orders")
	l.CLI("add", "privilege", "-p", "shop", "-n", "READ_SOCKET", "--on", "shop.orders")
	l.CLI("add", "privilege", "-p", "shop", "-n", "RUN_TASK", "--on", "shop.orders")
	next := 0
	ring := func() {
		l.Run("shop.Till.ring", fmt.Sprintf(`["a", %d]`, next), "finished")
		next++
	}
	// switchTo publishes until a release serves, and returns the first order that it has certainly published.
	switchTo := func(label string) int {
		l.Until(label+" to serve", 6*soon, func() bool {
			ring()
			return l.Run("shop.release", "", "finished").GetResult() == strconv.Quote(label)
		})
		ring()
		return next - 1
	}
	v1 := image.release("v1").ready()
	l.serves("v1")
	ring() // nobody gets it
	image.release("v2").ready()
	l.serves("v2")
	v1.drain()
	ring()
	l.wantOrders([]int{1}, "shop.invoice")

	image.release("v3")
	renamed := switchTo("v3")
	l.wantOrders(orderRange(1, next), "shop.invoice", "shop.bill")
	l.WantText("the latest call of the new name", l.latestResult("shop.bill"), strconv.Itoa(renamed))

	l.CLI("rollback", "shop")
	l.serves("v2") // a call that waited for the new name at the switch would become a dead letter
	ring()
	restored := next - 1
	l.wantOrders(orderRange(1, next), "shop.invoice", "shop.bill")
	l.WantText("the latest call of the old name", l.latestResult("shop.invoice"), strconv.Itoa(restored))
}

func (l *lab) latestResult(socket string) string {
	l.T.Helper()
	page, err := l.Client.ListCalls(l.T.Context(), &messages.ListCallsRequest{Socket: socket, Rows: 1})
	if err != nil || len(page.Calls) == 0 {
		l.T.Fatalf("%s has no call: %v", socket, err)
	}
	return l.Call(page.Calls[0].Id).GetResult()
}
