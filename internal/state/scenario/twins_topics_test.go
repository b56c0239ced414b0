package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// enoughSlots replaces the first line of randomApp, because twins stop once calls wait for a slot.
var enoughSlots = []string{"network cpus=48", "deploy shop partition=1 concurrency=48 retries=1 retry_delay=10s"}

// subscribers extends randomApp with a function, a method and a batch that subscribe to the topic orders.
var subscribers = []string{
	"task audit", "subscribe orders binding=eu.#",
	"method Cart.ordered", "subscribe orders actor=who",
	"task digest batch=2 params=value per=who max_wait=10s", "subscribe orders binding=*.paid",
}

// topicStep plays a random command that concerns a topic or a batch, or otherwise one of step.
func (a *author) topicStep() {
	message := fmt.Sprintf(`{"who":%q,"id":%q}`, a.pick("ann", "ben", "joe"), a.newName())
	key := a.pick("eu.paid", "us.paid", "us.placed")
	announce := "announce orders " + message + " routing_key=" + key
	batch, batchName := a.callWhere(func(c *messages.Call) bool {
		return c.State == messages.CallState_RUNNING && c.Kind == messages.FunctionKind_FUNCTION_BATCH
	})
	publisher, name := a.callWhere(func(c *messages.Call) bool {
		return c.State == messages.CallState_RUNNING && (c.Kind.Durable() || c.Kind == messages.FunctionKind_FUNCTION_METHOD)
	})
	switch n := a.random.IntN(12); {
	case n < 1 && batch != nil:
		a.do(a.pick("fail ", "crash ") + batchName)
	case n < 3 && batch != nil:
		var results []string
		for range batch.Parents {
			results = append(results, a.pick("1", "2", "!Busy"))
		}
		a.do("finish-batch " + batchName + " results=(" + strings.Join(results, ", ") + ")")
	case n < 5 && publisher.GetKind().Durable():
		a.do("suspend "+name, announce, "sleep 30s")
	case n < 5 && publisher != nil:
		a.do("finish "+name, announce)
	case n < 7:
		a.do("publish orders as=" + a.newName() + " key=" + key + " args=" + message)
	case n == 7:
		a.do("submit digest as=" + a.newName() + " args=" + message)
	default:
		a.step()
	}
}

func TestRandomScenariosWithTopicsHaveTheSameOutcomeWithShards(t *testing.T) {
	seeds := *twinSeeds
	if testing.Short() {
		seeds /= 4
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			a := &author{world: newWorld(t), random: rand.New(rand.NewPCG(uint64(seed), 2))}
			a.do(slices.Concat(enoughSlots, randomApp[1:], subscribers)...)
			for range 30 {
				a.topicStep()
			}
			if a.compareTwins(variants(t, a.played, 3)); t.Failed() {
				t.Logf("the scenario is:\n%s", strings.Join(a.lines, "\n"))
			}
		})
	}
}
