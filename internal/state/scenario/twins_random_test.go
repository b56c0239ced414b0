package scenario

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

var twinSeeds = flag.Int("twins.seeds", 24, "the number of random scenarios that twins play; with -short, a quarter of it")

// randomApp combines the features of random scenarios. Only mail and charge have a reason to stay at home.
var randomApp = []string{
	"deploy shop partition=1 concurrency=12 retries=1 retry_delay=10s",
	"task resize", "task notify", "task mail ordered", "durable fulfil",
	"limit bank concurrency=2 key_concurrency=1", "limit llm rate_limit=6/m", "task charge shared_limit=bank", "method Cart.pay shared_limit=bank",
	"method Cart.add", "method Cart.total readonly", "method Cart.checkout durable",
}

// author writes a random scenario whose commands fit the state of its world.
type author struct {
	*world
	random *rand.Rand
	names  int
	lines  []string
}

func (a *author) pick(choices ...string) string { return choices[a.random.IntN(len(choices))] }

func (a *author) newName() string {
	a.names++
	return fmt.Sprint("c", a.names, "x", a.random.IntN(100))
}

func (a *author) do(lines ...string) {
	a.lines = append(a.lines, lines...)
	play(a.t, a.world, lines...)
}

// target returns a socket with its arguments. They are unique, so that twins can tell the calls apart.
func (a *author) target(sockets ...string) string {
	socket := a.pick(sockets...)
	if strings.HasPrefix(socket, "Cart.") {
		return fmt.Sprintf("%s args=(%s, %s)", socket, a.pick("ann", "ben", "joe"), a.newName())
	}
	return socket + " args=" + a.newName()
}

// callWhere returns a random call that a filter accepts, and its name, or nil.
func (a *author) callWhere(accepts func(*messages.Call) bool) (*messages.Call, string) {
	all := a.calls()
	for _, i := range a.random.Perm(len(all)) {
		if c := all[i]; !isStoredAnswer(c) && accepts(c) {
			return c, a.world.names.of(c)
		}
	}
	return nil, ""
}

func (a *author) step() {
	running, name := a.callWhere(func(c *messages.Call) bool { // topicStep ends batches
		return c.State == messages.CallState_RUNNING && len(c.Batch) == 0 && c.Kind != messages.FunctionKind_FUNCTION_BATCH
	})
	_, open := a.callWhere(func(c *messages.Call) bool { return c.Finished == 0 })
	_, failed := a.callWhere(func(c *messages.Call) bool { return c.State == messages.CallState_FAILED })
	switch n := a.random.IntN(20); {
	case n < 10 && running != nil:
		a.end(running, name)
	case n == 10 && open != "":
		a.do("cancel " + open)
	case n == 11 && failed != "":
		a.do("redrive " + failed)
	case n == 12:
		a.do("advance " + a.pick("1s", "11s", "2m"))
	case n == 13:
		a.do("send-match fulfil paid " + a.pick("m1", "m2") + " as=" + a.newName())
		a.do("advance 1s") // otherwise a new shard could not order the answer and the next call
	case n == 14:
		a.do("override-limit shop " + a.pick("bank", "llm") + a.pick(" paused", " concurrency=1", " clear", " clear"))
	default:
		socket := a.target("resize", "mail", "charge", "Cart.pay", "fulfil", "fulfil", "Cart.add", "Cart.total", "Cart.checkout")
		a.do("submit " + socket + " as=" + a.newName() + a.pick("", "", "", " delay=5s"))
	}
}

// end ends an attempt in a way that suits its function.
func (a *author) end(c *messages.Call, name string) {
	child := "call " + a.target("resize", "mail", "charge", "Cart.pay", "fulfil", "Cart.add", "Cart.total", "Cart.checkout")
	state := fmt.Sprintf(`state {"n":%d}`, a.random.IntN(100))
	step := "step " + a.newName() + a.pick("", " shared_limit=bank", " shared_limit=llm")
	switch n := a.random.IntN(10); {
	case n == 0:
		a.do(a.pick("crash ", "time-out ") + name)
	case n == 1 && c.Kind.Durable():
		a.do("raise " + name)
	case n == 1:
		a.do("fail " + name)
	case n < 7 && c.Kind == messages.FunctionKind_FUNCTION_DURABLE:
		a.do("suspend "+name, a.pick(child, child, step, step, "sleep 30s", "await paid match=m1", "await paid match=m2 lookback=60000000"))
	case n < 7 && c.Kind.Durable():
		a.do("suspend "+name, state, a.pick(child, child+" blocks", step, "sleep 30s"))
	case strings.HasSuffix(c.Name, "Cart.add"):
		a.do("finish "+name, state, a.pick(child, state))
	default:
		a.do(fmt.Sprint("finish ", name, " result=", a.random.IntN(100)))
	}
}

func TestRandomScenariosHaveTheSameOutcomeWithShards(t *testing.T) {
	seeds := *twinSeeds
	if testing.Short() {
		seeds /= 4
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			a := &author{world: newWorld(t), random: rand.New(rand.NewPCG(uint64(seed), 0))}
			a.do(randomApp...)
			a.do("plug done resize notify")
			for range 30 {
				a.step()
			}
			if a.compareTwins(variants(t, a.played, 3)); t.Failed() {
				t.Logf("the scenario is:\n%s", strings.Join(a.lines, "\n"))
			}
		})
	}
}

// Twins would agree trivially if their sockets stayed at home.
func TestTheSocketsOfRandomScenariosSpread(t *testing.T) {
	original := newWorld(t)
	play(t, original, append(randomApp, "plug done resize notify")...)
	w := original.newTwin(variant{})
	for i, p := range original.played {
		if err := w.playInTwin(i, p).err; err != nil {
			t.Fatal(err)
		}
	}
	for _, o := range w.objects(messages.Kind_KIND_SOCKET) {
		if got, want := shard.Spreads(model.Route(w.model(), o)), o.Name != "shop.mail" && o.Name != "shop.charge"; got != want {
			t.Errorf("socket %s spreads: %t, want %t", o.Name, got, want)
		}
	}
}
