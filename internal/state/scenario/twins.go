package scenario

import (
	"fmt"
	"hash/fnv"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

// A twin plays the commands of a scenario without shards again, with shards. Users must see the same in both,
// except for shard.Differences. The twins are compared until their first difference.

const twinShards = 3

// variant says when a twin gets its shards, and which messages are late.
type variant struct {
	raiseAt int // the index of the command before which processors get shards; never for the baseline

	// The messages from one partition to another arrive one at a time, and only when nothing else is left to do.
	// Those of a raise arrive after the next command, if that does not wait for moves. Zero selects no stream.
	slow [2]messages.GroupID

	// This partition stops whenever the network has work, until the others have done all that they can without it. It
	// then neither sends nor receives messages, gets no slots, and fires no timers.
	// Zero selects none.
	stopped messages.GroupID
}

const never = -1

func (v variant) String() string {
	text := fmt.Sprintf("with %d shards", twinShards)
	if v.raiseAt > 0 {
		text = fmt.Sprintf("with a raise to %d shards before command %d", twinShards, v.raiseAt+1)
	}
	if v.slow[0] != 0 {
		text += fmt.Sprintf(" and late messages from p%d to p%d", v.slow[0], v.slow[1])
	}
	if v.stopped != 0 {
		text += fmt.Sprintf(" and p%d stopped", v.stopped)
	}
	return text
}

// twin is the part of a world that only twins have.
type twin struct {
	variant
	hasShards bool
	isStopped bool                                // variant.stopped is not running now
	reusedKey bool                                // the current command has sent a known key to another shard
	hints     map[string][]string                 // the original's callNames.bySignature
	exported  []string                            // by the previous command
	leaders   map[messages.CallID]messages.CallID // of relayed calls
}

// Commands that a twin treats specially.
var (
	// endsTwins address one partition or slot, or depend on the feature level. Twins play the commands before them.
	endsTwins = []string{"apply", "configure-processor", "configure-socket", "delay", "deliver", "grant", "lose-slot", "raise-level"}
	// readsHome print what one shard has counted, so their output is not compared.
	readsHome = []string{"show-canary", "show-failures", "show-pins"}
	// overlapsMoves are sent without waiting for a move.
	overlapsMoves = []string{"submit", "finish", "fail", "time-out", "crash", "suspend", "raise", "cancel", "publish", "send-match"}
)

// twinnable returns the commands that twins can play.
func (w *world) twinnable() []played {
	hasShards := func(g *group) bool {
		return slices.ContainsFunc(slices.Collect(maps.Values(g.processors)), func(m *messages.ConfigureProcessor) bool { return m.Shards > 1 })
	}
	if model.FeatureLevel(w.model()) < messages.FeatureLevel || slices.ContainsFunc(w.groups, hasShards) {
		return nil
	}
	if end := slices.IndexFunc(w.played, func(p played) bool { return slices.Contains(endsTwins, p.line.Name) }); end >= 0 {
		if w.played[end].line.Name == "raise-level" {
			return nil
		}
		return w.played[:end]
	}
	return w.played
}

// twinCount returns how many twins a scenario gets.
func twinCount() int {
	switch {
	case os.Getenv("CONDITIONS") == "sharded":
		return math.MaxInt
	case testing.Short():
		return 1
	}
	return 4
}

// variants returns up to n twins of some commands, which the test's name selects. They alternate between shards
// from the start, with each slow stream or stopped shard, and a raise before each command.
func variants(t *testing.T, commands []played, n int) []variant {
	var streams [][2]messages.GroupID
	for from := range messages.GroupID(twinShards) {
		for to := range messages.GroupID(twinShards) {
			if from != to {
				streams = append(streams, [2]messages.GroupID{from + 1, to + 1})
			}
		}
	}
	seed := fnv.New64a()
	seed.Write([]byte(t.Name()))
	random := rand.New(rand.NewPCG(seed.Sum64(), 0))

	var kinds [2][]variant
	for _, i := range random.Perm(len(streams)) {
		kinds[0] = append(kinds[0], variant{slow: streams[i]})
	}
	for _, i := range random.Perm(twinShards) {
		kinds[0] = slices.Insert(kinds[0], random.IntN(len(kinds[0])+1), variant{stopped: messages.GroupID(i + 1)})
	}
	deployed := slices.IndexFunc(commands, func(p played) bool { return p.line.Name == "deploy" })
	for _, at := range random.Perm(len(commands)) {
		if at > deployed {
			v := kinds[0][random.IntN(len(kinds[0]))]
			v.raiseAt = at
			kinds[1] = append(kinds[1], v)
		}
	}
	var chosen []variant
	for turn := random.IntN(2); len(chosen) < n && len(kinds[0])+len(kinds[1]) > 0; turn = 1 - turn {
		if len(kinds[turn]) > 0 {
			chosen, kinds[turn] = append(chosen, kinds[turn][0]), kinds[turn][1:]
		}
	}
	return chosen
}

// wantsTwins reports whether the variable CONDITIONS selects the twins.
func wantsTwins() bool {
	names := os.Getenv("CONDITIONS")
	return names == "" || names == "all" || names == "sharded"
}

// compareTwins plays the twins of a world. It fails the test for a difference that shard.Differences lacks, and
// returns the names of the others.
func (w *world) compareTwins(variants []variant) (found []string) {
	commands := w.twinnable()
	if !slices.ContainsFunc(commands, func(p played) bool { return p.line.Name == "deploy" }) {
		return nil
	}
	var want []outcome
	for baseline := w.newTwin(variant{raiseAt: never}); len(want) < len(commands); {
		got := baseline.playInTwin(len(want), commands[len(want)])
		if got.err != nil {
			w.t.Errorf("without shards, but with %d partitions:\n%v", twinShards, got.err)
			return nil
		}
		want = append(want, got)
	}
	for _, v := range variants {
		m := w.newTwin(v).firstMismatch(commands, want)
		if m == nil || m.isChance() {
			continue
		}
		name := m.explanation()
		if name == "" {
			w.t.Errorf("%v, which shard.Differences does not allow:\n%v", v, m.line.Try(func() { script.Fatalf("%v", m) }))
			return found
		}
		w.t.Logf("%v, the twins have the difference %q", v, name)
		found = append(found, name)
	}
	return found
}

func (w *world) newTwin(v variant) *world {
	other := newWorld(w.t)
	other.twin = &twin{variant: v, hints: w.names.bySignature, leaders: map[messages.CallID]messages.CallID{}}
	return other
}

// outcome is what a command has changed in a twin.
type outcome struct {
	lines    []string // sorted, because partitions have no order
	exported []string // the new records of an export, sorted
	running  int      // calls, afterwards
	err      error    // the command could not be played
}

// mismatch is the first command whose outcome depends on shards.
type mismatch struct {
	twin           *world
	line           *script.Line
	got, want      outcome
	extra, missing []string // the lines that only the twin has, and those that only the baseline has
}

func (m *mismatch) String() string {
	if m.got.err != nil {
		return m.got.err.Error()
	}
	return fmt.Sprintf("only with shards:\n  %s\nonly without:\n  %s", strings.Join(m.extra, "\n  "), strings.Join(m.missing, "\n  "))
}

func (w *world) firstMismatch(commands []played, want []outcome) *mismatch {
	for i, p := range commands {
		got := w.playInTwin(i, p)
		for _, lines := range [][2][]string{{got.lines, want[i].lines}, {got.exported, want[i].exported}} {
			if got.err != nil || !slices.Equal(lines[0], lines[1]) {
				return &mismatch{twin: w, line: p.line, got: got, want: want[i], extra: subtract(lines[0], lines[1]), missing: subtract(lines[1], lines[0])}
			}
		}
	}
	return nil
}

// subtract returns the lines of a without those of b.
func subtract(a, b []string) []string {
	rest := slices.Clone(a)
	for _, line := range b {
		if i := slices.Index(rest, line); i >= 0 {
			rest = slices.Delete(rest, i, i+1)
		}
	}
	return rest
}

// cutID matches a call's ID at the end of a shortened note. It has no name, and its third group has the partition.
var cutID = regexp.MustCompile(`(\b[0-9a-f]{8}-[0-9a-f]{4}-)[0-9a-f-]*$`)

// playInTwin plays the command with an index, after the raise if that is due.
func (w *world) playInTwin(index int, p played) (o outcome) {
	o.err = p.line.Try(func() {
		if w.twin.reusedKey = false; index == w.twin.raiseAt {
			w.raiseAll(slices.Contains(overlapsMoves, p.line.Name))
		}
		p.run(w, p.line)
		if slices.Contains(readsHome, p.line.Name) {
			w.output = nil
		}
		for _, line := range w.Changes() {
			o.lines = append(o.lines, cutID.ReplaceAllString(line, "$1"))
		}
		slices.Sort(o.lines)
		o.exported = slices.Sorted(slices.Values(w.exportChanges()))
		for _, g := range w.groups {
			script.Check(g.checkInvariants())
		}
		for _, f := range w.facts {
			if strings.HasPrefix(f.text, "running") && !strings.HasPrefix(f.subject, "processor ") {
				o.running++
			}
		}
	})
	return o
}

// shardsFor returns how many shards a twin gives to a processor. The model refuses more for some settings.
func (w *world) shardsFor(p *messages.Processor) uint32 {
	if w.twin == nil || !w.twin.hasShards || p.Ratelimit != "" || p.Concurrency < 2 {
		return 0
	}
	return uint32(min(twinShards, p.Concurrency))
}

// raiseAll gives shards to all processors. If it overlaps the next command, the slow stream is not delivered yet.
func (w *world) raiseAll(overlaps bool) {
	if w.twin.hasShards = true; len(w.groups) == 0 {
		return
	}
	for _, o := range w.objects(messages.Kind_KIND_PROCESSOR) {
		raised := newObject(o.Kind, o.Name)
		if raised.GetProcessor().Shards = w.shardsFor(o.GetProcessor()); raised.GetProcessor().Shards > 0 {
			w.apply(w.meta(), &messages.Update{Kind: o.Kind, Name: o.Name, Object: raised, Fields: []string{"processor.shards"}}) // a quota can refuse it
		}
	}
	if slow := w.slowStream(); overlaps && slow != (stream{}) {
		w.delayed[slow] = true
		w.settle()
		delete(w.delayed, slow)
		w.nameTwinCalls()
		return
	}
	w.settle()
	w.output = append(w.output, w.changedFacts()...) // a command that moves the clock would discard them
}

// slowStream returns the stream whose messages are late, or the zero value.
func (w *world) slowStream() stream {
	if w.twin == nil || w.twin.slow[0] == 0 {
		return stream{}
	}
	return stream{w.groups[w.twin.slow[0]], w.groups[w.twin.slow[1]]}
}

// deliverSlow delivers one late message, and reports whether there was one.
func (w *world) deliverSlow() bool {
	s := w.slowStream()
	if s == (stream{}) || w.delayed[s] || len(s.pending()) == 0 {
		return false
	}
	first := s.pending()[:1]
	w.send(s, first)
	w.acknowledge(s, first)
	return true
}

// isStopped reports whether a twin has stopped a group.
func (w *world) isStopped(g *group) bool {
	return w.twin != nil && w.twin.isStopped && g.id == w.twin.stopped
}

// stopShard stops the twin's partition, if it has one to stop.
func (w *world) stopShard() {
	if w.twin != nil {
		w.twin.isStopped = w.twin.stopped != 0
	}
}

// resumeShard reverses stopShard, and reports whether a partition was stopped.
func (w *world) resumeShard() (resumed bool) {
	if w.twin != nil {
		resumed, w.twin.isStopped = w.twin.isStopped, false
	}
	return resumed
}
