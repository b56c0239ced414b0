package scenario

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// twinWatchers describe what users see, without the partitions and nodes that have it.
func twinWatchers() []func(*world) []fact {
	return []func(*world) []fact{processorFacts, listedCallFacts, placeless(answerFacts), placeless(actorFacts), placeless(visitFacts), gateFacts, scheduleFacts, letterFacts}
}

var (
	places = regexp.MustCompile(` in p\d+$|^stored in .*?, (received)`)
	nodes  = regexp.MustCompile(`(running) on \w+| on node \w+`)
	// Home does not report its trials to other shards.
	awaitsTrial = regexp.MustCompile(`(shared limit \S+) starts one call at a time.*`)
	// The call that keeps an actor busy can be at its former owner.
	waitsForActor = regexp.MustCompile(`actor (".*") is (?:busy with call \S+|moving to this shard)`)
	// So can the calls and the overrides that keep a key from starting another.
	waitsForKey = regexp.MustCompile(`key (".*") is (?:at its concurrency limit of \d+|paused|rate limited to .*|moving to this shard)`)
)

func placeless(watch func(*world) []fact) func(*world) []fact {
	return func(w *world) []fact {
		facts := watch(w)
		for i, f := range facts {
			facts[i].subject, facts[i].text = places.ReplaceAllString(f.subject, ""), places.ReplaceAllString(f.text, "$1")
		}
		return facts
	}
}

// listedCallFacts describes the calls in the lists of all partitions. It requires that each is listed and counted
// once, and that a relayed call has the outcome of its leader.
func listedCallFacts(w *world) (facts []fact) {
	stored := w.nameTwinCalls()
	listed, total := map[string]bool{}, 0
	for _, g := range w.partitions() {
		page := partition.ListShownCalls(g.state, &messages.ListCallsRequest{Ascend: true, Rows: messages.MaxPageRows}, nil, 0, w.now)
		total += int(page.Total)
		listsCopies := map[string]bool{} // by socket
		for _, row := range page.Calls {
			c := stored[messages.CallIDFrom(row.Id)]
			if listsCopies[c.Socket] = listsCopies[c.Socket] || shard.IsEarlyCopy(c); listsCopies[c.Socket] {
				total--
				continue
			}
			var name string
			if isStoredAnswer(c) {
				name = "call of " + w.answerName(c)
			} else {
				name = w.names.of(c)
			}
			if listed[name] {
				script.Fatalf("%s is listed twice", name)
			}
			listed[name] = true
			c.Waiting = w.explainedWait(c)
			text := waitsForActor.ReplaceAllString(nodes.ReplaceAllString(w.describeCall(c), "$1"), "waits for actor $1")
			facts = append(facts, fact{subject: name, text: waitsForKey.ReplaceAllString(text, "waits for key $1"), intro: describeOrigin(c) + ", "})
			if follower := stored[messages.CallIDFrom(c.RelayOf)]; follower != nil && c.Finished != 0 && follower.State != c.State {
				script.Fatalf("%s is %v, but its relayed call is %v", name, c.State, follower.State)
			}
		}
	}
	if total != len(listed) {
		script.Fatalf("the lists have %d calls, but a total of %d", len(listed), total)
	}
	return facts
}

// explainedWait returns why a call waits, with the cause of a shared limit that only home knows.
func (w *world) explainedWait(c *messages.Call) string {
	why := &messages.Explanation{Socket: c.Name, Cause: c.Cause, Text: c.Waiting, SharedLimit: c.SharedLimit, LimitKey: c.LimitKey}
	w.explainFromHome(messages.CallIDFrom(c.Id), why)
	return awaitsTrial.ReplaceAllString(why.Text, "waiting for a place in $1")
}

// nameTwinCalls gives new calls the names that they have in the original, and returns all calls. A leader has
// the name of its relayed call.
func (w *world) nameTwinCalls() map[messages.CallID]*messages.Call {
	stored := map[messages.CallID]*messages.Call{}
	unnamed := w.calls()
	for _, c := range unnamed {
		stored[messages.CallIDFrom(c.Id)] = c
	}
	isUnnamed := func(id []byte) bool {
		_, named := w.names.byID[messages.CallIDFrom(id)]
		return !named && stored[messages.CallIDFrom(id)] != nil
	}
	unnamed = slices.DeleteFunc(unnamed, func(c *messages.Call) bool { return !isUnnamed(c.Id) || isStoredAnswer(c) })
	slices.SortStableFunc(unnamed, func(a, b *messages.Call) int { return int(a.Received - b.Received) })
	for len(unnamed) > 0 {
		i := slices.IndexFunc(unnamed, func(c *messages.Call) bool {
			return !isUnnamed(c.Parent) && !isUnnamed(c.Flowparent) && !isUnnamed(c.RelayOf)
		})
		w.nameTwinCall(unnamed[max(i, 0)])
		unnamed = slices.Delete(unnamed, max(i, 0), max(i, 0)+1)
	}
	for id, c := range stored {
		if leader := messages.CallIDFrom(c.Leader); shard.IsRelayed(c) && stored[leader] != nil {
			w.twin.leaders[id], w.names.byID[leader] = leader, w.names.byID[id]
		}
	}
	return stored
}

func (w *world) nameTwinCall(c *messages.Call) {
	id := messages.CallIDFrom(c.Id)
	if name, ok := w.names.byID[messages.CallIDFrom(c.RelayOf)]; ok {
		w.names.byID[id] = name
		return
	}
	for _, name := range w.twin.hints[w.names.signature(c)] {
		if w.names.byName[name].IsZero() {
			w.names.add(name, id)
			return
		}
	}
	w.names.of(c)
}

// signature identifies a call in a twin, where its ID and its position among the calls differ.
func (n callNames) signature(c *messages.Call) string {
	return fmt.Sprintln(describeOrigin(c), n.byID[messages.CallIDFrom(c.Parent)], c.Step.GetRequest(), c.Tick, c.Received)
}

// leaderOf returns the call that runs instead of a call in a twin, or that call itself.
func (w *world) leaderOf(id messages.CallID) messages.CallID {
	for w.twin != nil && !w.twin.leaders[id].IsZero() {
		id = w.twin.leaders[id]
	}
	return id
}
