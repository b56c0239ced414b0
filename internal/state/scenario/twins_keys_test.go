package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// keyedApp combines the settings per key with plugs, queues and durable code. It has enough slots for all calls.
// All calls are due at whole seconds, but no debounce period ends at one, because a relay would lose that tie.
var keyedApp = []string{
	"deploy shop partition=1 concurrency=48 retries=1 retry_delay=10s",
	"task serial params=(tenant, n) per=tenant key_concurrency=1", "task paired params=(tenant, n) per=tenant key_concurrency=2",
	"task paced params=(tenant, n) per=tenant key_rate=6/m", "task joined params=(tenant, n) per=tenant busy=join",
	"task replaced params=(tenant, n) per=tenant busy=replace", "task debounced params=(tenant, n) per=tenant debounce=5500ms",
	"durable renew params=(tenant, n) per=tenant key_concurrency=1", "task cached params=tenant cache=1m",
	"task resize", "durable fulfil", "plug next resize cached",
}

// keyedSockets are those of keyedApp that have the setting per.
var keyedSockets = []string{"serial", "paired", "paced", "joined", "replaced", "debounced", "renew"}

// keyedStep plays a random command. It uses few sockets and keys, so that those are often busy.
func (a *author) keyedStep(sockets []string) {
	socket, tenant := a.pick(sockets...), a.pick("ann", "ben", "ben", "joe")
	args := fmt.Sprintf(" args=(%s, %s)", tenant, a.newName())
	running, name := a.callWhere(func(c *messages.Call) bool { return c.State == messages.CallState_RUNNING })
	_, aborting := a.callWhere(func(c *messages.Call) bool { return c.Attempt == 1 && a.isAborting(c) })
	_, open := a.callWhere(func(c *messages.Call) bool { return c.Finished == 0 })
	_, failed := a.callWhere(func(c *messages.Call) bool { return c.State == messages.CallState_FAILED })
	switch n := a.random.IntN(24); {
	case n < 3 && aborting != "":
		a.do("finish " + aborting + " late=1")
	case n < 2 && running != nil:
		a.do("fail " + name)
	case n < 5 && running.GetKind().Durable():
		a.do("suspend "+name, "call "+socket+a.pick("", " blocks")+args)
	case n < 9 && running != nil:
		a.do("finish " + name + " result=" + tenant)
	case n == 9 && open != "":
		a.do("cancel " + open)
	case n == 10 && failed != "":
		a.do("redrive " + failed)
	case n == 11, n == 12:
		a.do("advance " + a.pick("1s", "11s", "2m"))
	case n == 13:
		a.do("override-key " + socket + " " + tenant + a.pick(" concurrency=3", " paused", " paused=false", " clear"))
	case n == 14:
		a.do("publish shop as=" + a.newName() + " key=shop." + socket + args)
	case n == 15, n == 16:
		a.do("submit " + a.pick("cached", "resize", "fulfil") + " args=" + tenant + " as=" + a.newName())
	default:
		a.do("submit " + socket + args + " as=" + a.newName() + a.pick("", "", "", " delay=5s"))
	}
}

func TestRandomScenariosWithKeysHaveTheSameOutcomeWithShards(t *testing.T) {
	seeds := *twinSeeds
	if testing.Short() {
		seeds /= 4
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			a := &author{world: newWorld(t), random: rand.New(rand.NewPCG(uint64(seed), 1))}
			sockets := []string{keyedSockets[seed%len(keyedSockets)], a.pick(keyedSockets...)}
			a.do(keyedApp...)
			for range 30 {
				a.keyedStep(sockets)
			}
			if a.compareTwins(variants(t, a.played, 3)); t.Failed() {
				t.Logf("the scenario is:\n%s", strings.Join(a.lines, "\n"))
			}
		})
	}
}

func TestTheSocketsOfRandomScenariosSpreadByKey(t *testing.T) {
	original := newWorld(t)
	play(t, original, keyedApp...)
	w := original.newTwin(variant{})
	for i, p := range original.played {
		if err := w.playInTwin(i, p).err; err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range slices.Concat(keyedSockets, []string{"cached"}) {
		o, _ := w.socket(name)
		if route := model.Route(w.model(), o); !shard.Spreads(route) || !shard.ByKey(route) {
			t.Errorf("socket %s has the route %v", name, route)
		}
	}
}
