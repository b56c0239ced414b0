package worker

import (
	"slices"
	"testing"

	"github.com/elasticcode/flow/messages"
)

const pythonFinishedChild = `
import asyncio
from elasticcode import Socket, continue_as_new, durable

call = lambda name: Socket("app." + name).submit()

@durable
async def order():
    charged = False
    try:
        charged = await call("charge")
        await call("ship")
    except asyncio.CancelledError:
        await call("refund" if charged else "forget")
        raise

@durable
async def last():
    return await call("charge")

@durable
async def rounds():
    await call("charge")
    return continue_as_new()

@durable
async def branches():
    charged = []

    async def charge(name):
        charged.append(await call(name))

    try:
        await asyncio.gather(charge("a"), charge("b"))
    except asyncio.CancelledError:
        await call("refund" if charged else "forget")
        raise

@durable
async def rereads():
    charge = call("charge")
    try:
        await charge
        await call("ship")
    except asyncio.CancelledError:
        await call("refund" if await charge else "forget")
        raise
`

const nodeFinishedChild = `
const { call, continueAsNew } = require("elasticcode")

const undo = async (charged, error) => {
  await call(charged ? "app.refund" : "app.forget")
  throw error
}
exports.order = async () => {
  let charged = false
  try {
    charged = await call("app.charge")
    await call("app.ship")
  } catch (error) {
    await undo(charged, error)
  }
}
exports.last = () => call("app.charge")
exports.rounds = async () => {
  await call("app.charge")
  return continueAsNew()
}
exports.branches = async () => {
  const charged = []
  await Promise.all(["app.a", "app.b"].map(async (name) => charged.push(await call(name)))).catch((error) => undo(charged.length, error))
}
exports.rereads = async () => {
  const charge = call("app.charge")
  try {
    await charge
    await call("app.ship")
  } catch (error) {
    await undo(await charge, error)
  }
}`

func TestPythonReceivesTheResultOfAChildThatHasFinishedDespiteACancellation(t *testing.T) {
	t.Parallel()
	checkFinishedChild(t, start(t, pythonFinishedChild))
}

func TestNodeJSReceivesTheResultOfAChildThatHasFinishedDespiteACancellation(t *testing.T) {
	t.Parallel()
	checkFinishedChild(t, inNodeJS(t, nodeFinishedChild))
}

func checkFinishedChild(t *testing.T, s *subject) {
	const suspended, cancelled = messages.Outcome_SUSPENDED, messages.Outcome_TURN_CANCELLED
	expect[Ready](s)
	// interrupt returns a call that has cancelled its first children. It replays before each turn.
	interrupt := func(function, runtime, requests, cancels string) *journal {
		j := newJournal(s, function)
		j.run = func(w Work) *Done {
			w.Turn.Runtime, w.Turn.Tag = runtime, 0
			return s.execute(w)
		}
		wantTurn(j, suspended, requests)
		wantTurn(j, suspended, cancels, cancellation())
		return j
	}
	for _, function := range []string{"order", "rereads"} {
		j := interrupt(function, runnerSuffix, "app.charge", "cancel")
		wantTurn(j, suspended, "app.shipcancel", finished(1, "true"))
		wantTurn(j, suspended, "app.refund", cancelledChild(3))
		wantTurn(j, cancelled, "", finished(5, "0"))
	}

	// The cancellation is deferred only once.
	j := interrupt("order", runnerSuffix, "app.charge", "cancel")
	wantTurn(j, suspended, "app.shipcancel", finished(1, "true"))
	wantTurn(j, suspended, "app.refund", finished(3, "0"))

	wantTurn(interrupt("order", runnerSuffix, "app.charge", "cancel"), suspended, "app.forget", cancelledChild(1))
	wantTurn(interrupt("last", runnerSuffix, "app.charge", "cancel"), messages.Outcome_OK, "", finished(1, "true"))

	j = interrupt("branches", runnerSuffix, "app.aapp.b", "cancelcancel")
	wantTurn(j, suspended, "", finished(1, "true"))
	wantTurn(j, suspended, "app.refund", cancelledChild(2))
	wantTurn(j, cancelled, "", finished(5, "0"))

	done := interrupt("rounds", runnerSuffix, "app.charge", "cancel").turn(finished(1, "true"))
	if !slices.ContainsFunc(done.Changes.GetUnread(), func(input *messages.JournalRef) bool { return input.Number == 1 }) {
		t.Errorf("the next round does not get the cancellation: %s", summary(done))
	}

	// A round that has started below level 16 keeps its rule.
	wantTurn(interrupt("order", "", "app.charge", "cancel"), suspended, "app.forget", finished(1, "true"))
	wantTurn(interrupt("rereads", "", "app.charge", "cancel"), suspended, "app.refund", finished(1, "true"))
}
