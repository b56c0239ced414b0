package sim

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/sim/checkers"
)

// sometimes is something that ought to happen in some runs of a swarm: what
// never does was never tested.
type sometimes struct {
	name string
	seen func(h checkers.History) bool
}

// allSometimes are judged on the history alone.
var allSometimes = []sometimes{
	{"a node died", contains("killed")},
	{"a node died and came back before the network was set up", func(h checkers.History) bool {
		return before(h, is("killed"), is("prepared"))
	}},
	{"a node died within 100 ms of its start", diedYoung},
	{"all nodes were down at the same time", func(h checkers.History) bool { return mostDown(h) == len(checkers.NodesOf(h)) }},
	{"most of the nodes were down at the same time", func(h checkers.History) bool { return mostDown(h) > len(checkers.NodesOf(h))/2 }},
	{"a leader of the meta group died", leaderDied("0")},
	{"a leader of a partition died", func(h checkers.History) bool { return leaderDied("1")(h) || leaderDied("2")(h) }},
	{"a leader lost its leadership and lived", begins("following ")},
	{"two nodes believed that they led the same group", twoLeaders},
	{"a client did not learn whether its call was accepted", begins("unknown ")},
	{"a client could not read a call's end", begins("unread ")},
	{"a client sent several calls as a lane", begins("lane ")},
	{"a call ran more than once", func(h checkers.History) bool { return again(h, "began ") }},
	{"a call was done more than once", func(h checkers.History) bool { return again(h, "done ") }},
	{"a worker began a call and its node died", beganAndDied},
	{"a call failed permanently", failedForGood},
	{"a call had its own policy", begins("policy ")},
	{"a node stopped gracefully", exactly("stopped")},
	{"a leader transferred leadership on request", exactly("transferred")},
	{"a call was cancelled before it ended", cancelled("cancelled")},
	{"a call ended before it was cancelled", cancelled("finished")},
	{"a node ended because its disk failed", func(h checkers.History) bool { return endedSaying(h, checkers.SaysSick) }},
	{"a node parked or ended because its disk was damaged", func(h checkers.History) bool {
		return exactly(checkers.NoteParked)(h) || endedSaying(h, checkers.SaysDamaged)
	}},
	{"a damaged server was repaired", exactly(checkers.NoteRepaired)},
	{"a crash or a full disk interrupted a repair", exactly(checkers.NoteInterrupted)},
	{"a replica was in doubt", begins(checkers.NoteDoubts)},
	{"a server parked because of a second network", exactly(noteParkedForeign)},
	{"a node was replaced", exactly("replaced")},
	{"a node that was removed ended when it came back", func(h checkers.History) bool { return endedSaying(h, checkers.SaysRemoved) }},
	{"a node went back to the release before and was refused", func(h checkers.History) bool { return endedSaying(h, checkers.SaysOutdated) }},
	{"a node was suspended and resumed", exactly("goes on")},
	{"a turn of a durable call missed its worker's cache", attemptEnded("101")},
	{"a durable call compensated after a cancellation", attemptEnded("TURN_CANCELLED")},
	{"a durable call stalled and was resumed", begins("stalled ")},
	{checkers.NoteSharedEntry, exactly(checkers.NoteSharedEntry)},
	{checkers.NoteClaimRefused, exactly(checkers.NoteClaimRefused)},
	{"a client read a generator's items", begins("items ")},
	{"a worker node received its scheduler's secret", exactly(noteSecret)},
	{"an added partition ran calls", begins("added partition ")},
	{"a processor got more shards", begins("sharded ")},
	{"a client sent a key again", begins("resent ")},
	{checkers.NoteRelayed, exactly(checkers.NoteRelayed)},
	{checkers.NoteSlotLent, exactly(checkers.NoteSlotLent)},
	{checkers.NotePlaceGranted, exactly(checkers.NotePlaceGranted)},
	{checkers.NoteActorMoved, exactly(checkers.NoteActorMoved)},
	{checkers.NoteActorBusy, exactly(checkers.NoteActorBusy)},
	{checkers.NoteKeyMoved, exactly(checkers.NoteKeyMoved)},
	{checkers.NoteKeyInvited, exactly(checkers.NoteKeyInvited)},
	{checkers.NotePermitFreed, exactly(checkers.NotePermitFreed)},
	{"a client published to a topic", begins("announced ")},
	{"a page received a view", begins("page-sees ")},
	{"a change of visits arrived twice", exactly("repeated-visits")},
	{"a client exported sharded actors", begins("surveyed export ")},
	{"a client downloaded artifacts", begins("artifacts ")},
	{"a rerun reused blobs", begins("rerun ")},
	{"a blob moved to other holders", exactly(noteMoved)},
	{"a server deleted a blob's file", exactly(noteCollected)},
	{"the run had no events", func(h checkers.History) bool { return !begins("event ")(h) }},
}

// Sometimes names all that ought to happen sometimes.
func Sometimes() (names []string) {
	for _, s := range allSometimes {
		names = append(names, s.name)
	}
	return names
}

// Seen names those that happened in a run.
func Seen(h checkers.History) (names []string) {
	for _, s := range allSometimes {
		if s.seen(h) {
			names = append(names, s.name)
		}
	}
	return names
}

// attemptEnded matches a history in which a worker reported an outcome.
func attemptEnded(outcome string) func(checkers.History) bool {
	return func(h checkers.History) bool {
		return slices.ContainsFunc(h, func(e checkers.Entry) bool {
			return strings.HasPrefix(e.Line, "done ") && strings.HasSuffix(e.Line, " "+outcome)
		})
	}
}

// failedForGood: a client read that a call of its own, or one that it led to, had
// failed.
func failedForGood(h checkers.History) bool {
	return slices.ContainsFunc(h, func(e checkers.Entry) bool {
		f := strings.Fields(e.Line)
		return len(f) > 2 && f[0] == "read" && f[2] == "failed" || len(f) > 4 && f[0] == "caused" && f[4] == "failed"
	})
}

// endedSaying: a node that ended by itself said one of some things.
func endedSaying(h checkers.History, said []string) bool {
	return slices.ContainsFunc(h, func(e checkers.Entry) bool {
		return strings.HasPrefix(e.Line, "failed ") && checkers.Says(e.Line, said)
	})
}

func is(line string) func(checkers.Entry) bool {
	return func(e checkers.Entry) bool { return e.Line == line }
}

func begins(text string) func(checkers.History) bool {
	return func(h checkers.History) bool {
		return slices.ContainsFunc(h, func(e checkers.Entry) bool { return strings.HasPrefix(e.Line, text) })
	}
}

func exactly(line string) func(checkers.History) bool {
	return func(h checkers.History) bool { return slices.ContainsFunc(h, is(line)) }
}

// cancelled: a client was told that the call it cancelled had reached a state.
func cancelled(state string) func(checkers.History) bool {
	return func(h checkers.History) bool {
		return slices.ContainsFunc(h, func(e checkers.Entry) bool {
			return strings.HasPrefix(e.Line, "cancel ") && strings.HasSuffix(e.Line, " "+state)
		})
	}
}

func contains(text string) func(checkers.History) bool {
	return func(h checkers.History) bool {
		return slices.ContainsFunc(h, func(e checkers.Entry) bool { return strings.Contains(e.Line, text) })
	}
}

// before says whether the first of one kind came before the first of another.
func before(h checkers.History, one, other func(checkers.Entry) bool) bool {
	i, j := slices.IndexFunc(h, one), slices.IndexFunc(h, other)
	return i >= 0 && (j < 0 || i < j)
}

// mostDown is how many nodes were down at the same time.
func mostDown(h checkers.History) (most int) {
	down := map[string]bool{}
	for _, e := range h {
		switch {
		case e.Machine == "clients" || checkers.IsWorkerNode(e.Machine):
		case e.Line == "killed":
			down[e.Machine] = true
		case e.Line == "booted":
			delete(down, e.Machine)
		}
		most = max(most, len(down))
	}
	return most
}

// young is less time than a node needs to have joined.
const young = 100e6

func diedYoung(h checkers.History) bool {
	booted := map[string]int64{}
	for _, e := range h {
		if e.Line == "booted" {
			booted[e.Machine] = e.At
		}
		if e.Line == "killed" && e.At-booted[e.Machine] < young {
			return true
		}
	}
	return false
}

// reigning calls f after each entry with the nodes that believe they lead a
// group; an entry that ends a belief is still told with it.
func reigning(h checkers.History, f func(e checkers.Entry, leaders map[string]map[string]bool) bool) bool {
	leaders := map[string]map[string]bool{} // by group
	for _, e := range h {
		fields := strings.Fields(e.Line)
		if len(fields) == 3 && fields[0] == "leading" {
			if leaders[fields[1]] == nil {
				leaders[fields[1]] = map[string]bool{}
			}
			leaders[fields[1]][e.Machine] = true
		}
		if f(e, leaders) {
			return true
		}
		switch {
		case len(fields) == 2 && fields[0] == "following":
			delete(leaders[fields[1]], e.Machine)
		case e.Line == "killed" || e.Line == "stopped":
			for _, of := range leaders {
				delete(of, e.Machine)
			}
		}
	}
	return false
}

func leaderDied(group string) func(checkers.History) bool {
	return func(h checkers.History) bool {
		return reigning(h, func(e checkers.Entry, leaders map[string]map[string]bool) bool {
			return e.Line == "killed" && leaders[group][e.Machine]
		})
	}
}

func twoLeaders(h checkers.History) bool {
	return reigning(h, func(_ checkers.Entry, leaders map[string]map[string]bool) bool {
		for _, of := range leaders {
			if len(of) > 1 {
				return true
			}
		}
		return false
	})
}

// again says whether lines of a kind name the same call twice.
func again(h checkers.History, kind string) bool {
	seen := map[string]bool{}
	for _, e := range h {
		if rest, ok := strings.CutPrefix(e.Line, kind); ok {
			id, _, _ := strings.Cut(rest, " ")
			if seen[id] {
				return true
			}
			seen[id] = true
		}
	}
	return false
}

func beganAndDied(h checkers.History) bool {
	running := map[string]int{}
	for _, e := range h {
		switch {
		case strings.HasPrefix(e.Line, "began "):
			running[e.Machine]++
		case strings.HasPrefix(e.Line, "done "):
			running[e.Machine]--
		case e.Line == "killed" && running[e.Machine] > 0:
			return true
		case e.Line == "killed":
			running[e.Machine] = 0
		}
	}
	return false
}
