//go:build e2e

package chaos

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// This file has the incidents of TestRunbooksWorkAsWritten that an app or its callers cause.

// recorded returns what the app has appended to a file.
func (o *operator) recorded(name string) string {
	text, _ := os.ReadFile(o.file(name)) // it is missing until the first call
	return strings.TrimSpace(string(text))
}

func (o *operator) awaitHanging(starts int) {
	o.Until("the function to start", Soon, func() bool { return len(strings.Fields(o.recorded("hanging"))) == starts })
}

func callsWait(o *operator) {
	o.deploy("etl", "-w", "1")
	o.Submit("etl.hang", "")
	o.awaitHanging(1)
	waiting := o.Submit("etl.send", "1")
	o.fill("ID", waiting)
	hasWords(o.T, o.through("explain processor"), "-w lets no more than 1 run")
	o.through("--weight")
	o.finishes(waiting, "1")
	o.omit("doctor", "it describes missing nodes")
}

func callKillsItsNode(o *operator) {
	o.deploy("etl")
	id := o.Submit("etl.hang", `"a huge file"`)
	for starts := range 2 {
		o.awaitHanging(starts + 1)
		o.Network.Nodes[0].Kill()
		StartNodes(o.T, o.Network.Nodes[0])
	}
	o.fill("ID", id)
	o.fill("NAME", "etl")
	o.watch("status", id)
	hasWords(o.T, o.through("call show"), "a huge file")
	o.through("--memory")
	o.Ended(id, "cancelled")
	o.WantResult("etl.send", "1", "1")
}

func callsFail(o *operator) {
	o.deploy("etl")
	o.fill("ID", o.Run("etl.parse", `"1,000"`, "failed").Id)
	hasWords(o.T, o.through("ls dead"), "etl.parse")
	hasWords(o.T, o.through("call show"), "ValueError")
	o.push("new")
	o.through("proc restart")
	explain := o.next("explain")
	o.Until("the update to complete", Soon, func() bool { return !strings.Contains(typeIn(o.T, o.Network, explain), "update") })
	o.through("redrive")
	o.finishes(o.calls("etl.parse")[0], "1000")
}

// A provider is down, a saga's child has a bug, and two calls can never succeed.
func retriesKeepFailing(o *operator) {
	o.deploy("shop")
	var retrying []string
	for range 3 {
		retrying = append(retrying, o.Submit("shop.notify", ""))
	}
	for _, id := range retrying {
		o.awaitCause(id, "retry")
	}
	o.watch("status", "with warnings for socket shop.notify")
	hasWords(o.T, TryCLI(o.T, o.Network, o.Network.Nodes[0].Address(), "", "doctor").Stdout, "3 calls will be retried")
	hasWords(o.T, TryCLI(o.T, o.Network, o.Network.Nodes[0].Address(), "", "retry", "-s", "shop.notify", "--yes").Stderr, "--state queued")
	o.fill("ID", retrying[0])
	hasWords(o.T, o.through("call show"), "FileNotFoundError")

	o.through("--after-retries")
	stalled := o.Submit("shop.notify", "")
	o.awaitCause(stalled, "retry")
	_, err := o.Client.RetryCalls(o.T.Context(), []string{stalled})
	o.Must(err)
	saga, hopeless := o.Submit("shop.invoice", ""), []string{o.Submit("shop.parse", `"one"`), o.Submit("shop.parse", `"two"`)}
	o.Until("the child to stall", Soon, func() bool { return len(o.calls("shop.parse", "--stalled")) == 3 })
	o.awaitCause(stalled, "stalled")
	o.WantText("the stalled calls with an argument", fmt.Sprint(o.calls("shop.parse", "--stalled", "--argument", "text=one")), fmt.Sprint(hopeless[:1]))
	o.through("socket pause")

	o.write("provider", "sent")
	o.release("new")
	o.WantText("the cause after a deployment", o.Call(o.Submit("shop.notify", "")).Cause, "socket_paused")
	o.through("workflow upgrade")
	o.finishes(saga, `["old",1000]`)
	o.WantCalls("shop.reserve", 1)

	o.Until("the attempts on the new code", Soon, func() bool { return o.Call(hopeless[0]).Cause == "stalled" && o.Call(hopeless[1]).Cause == "stalled" })
	hasWords(o.T, o.through("--state queued --yes"), "3 calls retried")
	hasWords(o.T, o.through("retry --stalled"), hopeless[0])
	for _, id := range append(retrying, stalled) {
		o.finishes(id, `"sent"`)
	}

	for i, flag := range []string{"--fail", "--result"} {
		o.awaitCause(hopeless[i], "stalled")
		o.fill("ID", hopeless[i])
		o.through(flag)
	}
	o.Ended(hopeless[0], "failed")
	o.finishes(hopeless[1], `"sent by hand"`)
}

func bankIsDown(o *operator) {
	o.deploy("shop")
	o.fill("shop.alert", "shop.send")
	o.through("update processor")
	payment, hopeless := o.Submit("shop.pay", ""), o.Submit("shop.parse", `"one"`)
	o.Until("two notices", Soon, func() bool { return len(o.calls("shop.send")) == 2 })
	hasWords(o.T, o.through("ls calls"), "shop.pay")
	o.write("bank", "")
	hasWords(o.T, o.through("retry"), "1 call")
	o.finishes(payment, `"paid"`)
	o.fill("ID", hopeless)
	o.confirm("resolve")
	o.through("resolve")
	o.finishes(hopeless, `"paid by hand"`)
	o.omit("workflow upgrade", "it only names a command")
}

func stepRanWithABug(o *operator) {
	o.deploy("shop")
	id := o.awaiting("shop.order")
	commit := o.Call(id).Commit[:7]
	o.fill("1.4", commit)
	hasWords(o.T, o.through("ls commits"), commit)
	o.through("socket pause")
	o.CLI("approve", id, "paid")
	o.Until("the wrong charge to be queued", Soon, func() bool { return len(o.calls("shop.charge")) == 1 })
	o.release("new")
	hasWords(o.T, o.through("--yes"), "1 call rewound")
	o.through("ls audit")
	o.finishes(id, `["new","new"]`)
	o.WantText("the charges", fmt.Sprint(len(o.calls("shop.charge", "--state", "finished"))), "1")
}

func releaseIsBad(o *operator) {
	o.deploy("orders")
	id := o.awaiting("orders.order")
	o.release("new")
	o.fill("orders.fulfil", "orders.order")
	o.fill("1.4", o.Call(id).Commit[:7]+" --yes")
	o.through("workflow upgrade")
	o.CLI("workflow", "answer", id, "paid") // the rewound call may not have reached its wait
	o.finishes(id, `["old","new"]`)
}

func durableCallsStall(o *operator) {
	o.deploy("shop")
	repaired, abandoned, failed := o.Submit("shop.impure", ""), o.Submit("shop.impure", ""), o.Run("shop.invoice", "", "failed")
	sendInvoice := func() string {
		return strings.TrimSpace(o.CLI("run", "shop.invoice", "--no-wait", "--id", "invoice-7", "--tag", "invoice=7"))
	}
	o.Ended(sendInvoice(), "failed")
	o.awaitCause(repaired, "stalled")
	o.awaitCause(abandoned, "stalled")
	hasWords(o.T, o.through("--stalled"), "shop.impure")
	o.fill("ID", repaired)
	attempts := o.Call(repaired).Attempts
	o.through("resume")
	o.Until("another attempt", Soon, func() bool { c := o.Call(repaired); return c.Attempts > attempts && c.Stalled != "" })
	o.release("new")
	o.through("upgrade")
	o.finishes(repaired, `"new"`)
	o.fill("ID", abandoned)
	o.through("cancel")
	o.Ended(abandoned, "cancelled")
	o.fill("SOCKET", "shop.invoice --tag invoice=7") // the other invoice is for the next command
	o.fill("STEP", "shop.parse --yes")
	o.through("--state failed")
	o.finishes(sendInvoice(), `["old",1000]`)
	o.fill("ID", failed.Id)
	note, rerun, _ := strings.Cut(o.through("rerun"), "\n")
	hasWords(o.T, note, "key still leads to the original call")
	o.finishes(rerun, `["old",1000]`)
}

func workerIsTooLarge(o *operator) {
	o.deploy("etl")
	o.WantResult("etl.send", "1", "1")
	o.watch("ls workers", "etl@n1")
	o.through("--memory")
	hasWords(o.T, o.Run("etl.greedy", "", "failed").GetError().String(), "allows 200")
}

func argumentIsWrong(o *operator) {
	o.deploy("etl")
	typeIn(o.T, o.Network, "! flowcli run etl.parse ten")
	o.through("redrive")
	o.finishes(o.calls("etl.parse")[0], "10")
	o.omit("dead drop", "it only names a command")
}

func orderIsWithdrawn(o *operator) {
	o.deploy("shop")
	send := func(tag string) string {
		return strings.TrimSpace(o.CLI("run", "shop.send", "--no-wait", "--delay", "1h", "--tag", tag))
	}
	withdrawn, other := send("order=7"), send("order=70")
	o.confirm("--unfinished")
	o.through("call cancel")
	o.WantText("the states", o.Call(withdrawn).State+" "+o.Call(other).State, "cancelled queued")
}

// summarize sends a tenant's call to a function with a shared limit.
func (o *operator) summarize(tenant string) string {
	return strings.TrimSpace(o.CLI("run", "shop.summarize", "--run-tag", "tenant="+tenant, "--no-wait"))
}

func tenantFloods(o *operator) {
	o.deploy("shop", "-w", "1")
	o.CLI("socket", "pause", "shop.summarize")
	flooding, other := o.summarize("acme"), o.summarize("acme-labs")
	o.through("update limit")
	o.CLI("socket", "resume", "shop.summarize")
	o.finishes(other, `"summary"`)
	o.awaitCause(flooding, "shared_limit")

	busy := o.Submit("shop.hang", "")
	o.awaitHanging(1)
	for table := range 4 {
		o.Submit("shop.export", fmt.Sprintf(`["acme", %d]`, table))
	}
	o.CLI("run", "shop.export", "table=4", "tenant=acme", "--no-wait")
	backlog := o.calls("shop.export")
	others := []string{o.Submit("shop.export", `["acme-labs", 0]`), o.Submit("shop.export", `["bob", "acme"]`)}
	o.through("call cancel")
	rerun := o.next("rerun")
	typeAll(o.T, o.Network, []string{rerun, rerun})
	o.CLI("call", "cancel", busy)
	for _, id := range others {
		o.Ended(id, "finished")
	}
	held := o.calls("shop.export", "--state", "queued")
	o.WantText("the held calls", fmt.Sprint(len(held), " ", o.Call(held[0]).Cause), "5 key_paused")
	o.through("--resume")
	for i, id := range held {
		o.WantText("the original at this position", o.Ended(id, "finished").Parent, backlog[i])
	}
	o.WantText("the tenant's exports", fmt.Sprint(slices.Sorted(strings.FieldsSeq(o.recorded("acme")))), "[0 1 2 3 4]")

	o.CLI("socket", "pause", "shop.reserve")
	parent := o.Submit("shop.order", "")
	o.Until("a child", Soon, func() bool { return len(o.calls("shop.reserve")) == 1 })
	child := o.calls("shop.reserve")[0]
	o.CLI("call", "cancel", child)
	hasWords(o.T, typeIn(o.T, o.Network, "! flowcli rerun "+child), "flowcli rerun "+parent)
}

func failureIsReproduced(o *operator) {
	o.deploy("etl")
	typeIn(o.T, o.Network, `! flowcli run etl.parse '"1,000"'`)
	o.push("new")
	o.omit("reproduce", "it only names the command")
	o.confirm("last")
	o.watch("--pdb", "(Pdb)")
	hasWords(o.T, o.through("--working"), "1000")
	o.omit("flowcli run", "it only names a command")
}
