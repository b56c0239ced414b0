package partition

import (
	"iter"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/counters"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/messages"
)

// ranges gives what a list is made of, in its order.
func (l *listing) ranges(from uint64) iter.Seq[seqrange.Range] {
	return l.withoutDuplicates(l.storedRanges(from))
}

// storedRanges is like ranges, but always includes relayed calls and copies.
func (l *listing) storedRanges(from uint64) iter.Seq[seqrange.Range] {
	if l.first == 0 {
		return l.ever(from)
	}
	if l.ascend {
		from = max(from, l.first)
	}
	return func(yield func(seqrange.Range) bool) {
		for s := range l.ever(from) {
			if s.Last < l.first {
				return // what follows is older still
			}
			s.First = max(s.First, l.first)
			if !yield(s) {
				return
			}
		}
	}
}

// firstSince gives the place from which on calls were received at a time or later. Places are in the
// order of arrival, and the log's time never goes back.
func firstSince(view kv.View, since int64) uint64 {
	low, high := uint64(1), uint64(1)
	for s := range call.Descend(view, call.Last) {
		high = s.Last + 1
		break
	}
	for low < high {
		middle := low + (high-low)/2
		if at, ok := callFrom(view, middle); ok && call.At(view, at).Received < since {
			low = at.Seq + 1
		} else {
			high = middle
		}
	}
	return low
}

// upTo gives the last place up to which calls were received before a time, and from at most.
func upTo(view kv.View, until int64, from uint64) uint64 {
	return min(from, firstSince(view, until)-1)
}

// callFrom gives the first call at a place or behind it.
func callFrom(view kv.View, seq uint64) (p call.Place, ok bool) {
	for s := range call.Ascend(view, seq) {
		return call.Place{Seq: max(s.First, seq), Block: s.Block}, true
	}
	return p, false
}

// ever gives the ranges of all times: the whole partition is read from its records, a run from its
// own index unless few calls are in the listed states, all else from the indexes of the sockets.
func (l *listing) ever(from uint64) iter.Seq[seqrange.Range] {
	switch {
	case len(l.tags) > 0:
		return l.below(stateindex.Tag(l.rarestTag()), from)
	case l.byRun:
		return l.merge(l.runSources(from))
	case l.socket == "" && l.states == every && l.ascend:
		return call.Ascend(l.view, from)
	case l.socket == "" && l.states == every:
		return call.Descend(l.view, from)
	}
	var sources []iter.Seq[seqrange.Range]
	running := uint64(0)
	for _, k := range l.sockets() {
		sources = append(sources, l.rollSources(k, from)...)
		if l.socket == "" {
			running += k.Counts.Running
		} else if l.states.has(messages.CallState_RUNNING) && k.Counts.Running > 0 {
			sources = append(sources, l.ones(calls.Running(l.view, k.ID), from))
		}
	}
	if l.states.has(messages.CallState_RUNNING) && running > 0 {
		sources = append(sources, l.ones(calls.Running(l.view, ""), from))
	}
	return l.merge(sources)
}

// rarestTag returns the listed tag that the fewest calls have. It counts only a page of each.
func (l *listing) rarestTag() string {
	if len(l.tags) == 1 {
		return l.tags[0]
	}
	rarest, fewest := l.tags[0], uint64(messages.MaxPageRows)
	for _, tag := range l.tags {
		n := uint64(0)
		for s := range seqrange.Ascend(l.view, stateindex.Tag(tag), 0) {
			if n += s.Len(); n >= fewest {
				break
			}
		}
		if n < fewest {
			rarest, fewest = tag, n
		}
	}
	return rarest
}

// smallRun is how many calls of a run cost about as much to read as the indexes of all sockets.
const smallRun = 64

// runIsLarger reports whether the run has more calls than the listed socket and states. Waiting clients
// request the few open or failed calls of a large run again and again.
func (l *listing) runIsLarger() bool {
	if l.states == none || l.states == every && l.socket == "" {
		return false
	}
	others, inRun := l.inStates(), uint64(0)
	if others > maxExamined {
		return false // counting the run would cost more than a page
	}
	for s := range seqrange.Ascend(l.view, stateindex.Run(l.run), 0) {
		if inRun += s.Len(); inRun > others+smallRun {
			return true
		}
	}
	return false
}

// sockets gives the listed socket, or all, as they stand: there may be thousands.
func (l *listing) sockets() []*socket.Socket {
	if l.named != nil {
		return l.named
	}
	if l.socket == "" {
		return socket.States(l.view)
	}
	if k, ok := socket.Load(l.view, l.socket, nil); ok {
		return []*socket.Socket{k}
	}
	return nil
}

// socketsNamed returns the sockets and queues with a name, including deleted ones. It never returns nil.
func socketsNamed(view kv.View, name string) []*socket.Socket {
	named := []*socket.Socket{}
	for _, k := range socket.Named(view, name) {
		if k.Stage != socket.Workflow && !k.Config.Kind.IsStep() {
			named = append(named, k)
		}
	}
	return named
}

// rollSources gives a socket's calls in the states that are asked for, but for those that run.
func (l *listing) rollSources(k *socket.Socket, from uint64) (sources []iter.Seq[seqrange.Range]) {
	for _, class := range stateindex.Classes() {
		if class == stateindex.Open {
			started, running := l.started[k.Number], l.states.has(messages.CallState_RUNNING)
			switch {
			case running && started.seqs != nil:
				sources = append(sources, l.ones(started.seqs, from))
			case running && started.count > 0, l.states.has(messages.CallState_QUEUED) && k.Counts.Queued > started.count:
				sources = append(sources, l.below(stateindex.Socket(k.Number, class), from))
			}
			continue
		}
		state := messages.CallState(class)
		if l.states.has(state) && *k.Counts.Of(state) > 0 {
			sources = append(sources, l.ended(k, class, from))
		}
	}
	return sources
}

// ended gives a socket's calls that ended in one way, in the list's order.
func (l *listing) ended(k *socket.Socket, class stateindex.Class, from uint64) iter.Seq[seqrange.Range] {
	if l.ascend {
		return stateindex.Ascend(l.view, k.Number, class, from)
	}
	return stateindex.Descend(l.view, k.Number, class, from)
}

// ones gives single calls in the list's order, those before from left out.
func (l *listing) ones(seqs []uint64, from uint64) iter.Seq[seqrange.Range] {
	return func(yield func(seqrange.Range) bool) {
		for i := range seqs {
			seq := seqs[len(seqs)-1-i]
			if l.ascend {
				seq = seqs[i]
			}
			past := seq > from
			if l.ascend {
				past = seq < from
			}
			if !past && !yield(seqrange.One(seq)) {
				return
			}
		}
	}
}

// runSources gives the call that began a run, and those that followed.
func (l *listing) runSources(from uint64) []iter.Seq[seqrange.Range] {
	if l.states == none {
		return nil
	}
	prefix := stateindex.Run(l.run)
	sources := []iter.Seq[seqrange.Range]{l.below(prefix, from)}
	if root, ok := l.root(); ok {
		at := seqrange.One(root.Seq)
		at.Block = root.Block
		sources = append(sources, func(yield func(seqrange.Range) bool) {
			if l.ascend && at.Last >= from || !l.ascend && at.First <= from {
				yield(at)
			}
		})
	}
	return sources
}

// root finds the call that began the run, if it is in this partition and not
// among those that followed it.
func (l *listing) root() (call.Place, bool) {
	p, ok := call.Find(l.view, l.run)
	if !ok || messages.CallIDFrom(call.At(l.view, p).Tracking) != l.run {
		return p, false
	}
	_, listed := seqrange.Find(l.view, stateindex.Run(l.run), p.Seq)
	return p, !listed
}

// below gives the ranges below a prefix, in the list's order.
func (l *listing) below(prefix []byte, from uint64) iter.Seq[seqrange.Range] {
	if !l.ascend {
		return seqrange.Descend(l.view, prefix, from)
	}
	return func(yield func(seqrange.Range) bool) {
		for s := range seqrange.Ascend(l.view, prefix, from) {
			s.First = max(s.First, from)
			if !yield(s) {
				return
			}
		}
	}
}

// merge lays ordered sources of ranges that do not overlap into one order.
func (l *listing) merge(sources []iter.Seq[seqrange.Range]) iter.Seq[seqrange.Range] {
	if len(sources) == 1 {
		return sources[0]
	}
	return func(yield func(seqrange.Range) bool) {
		var heads []head
		for _, s := range sources {
			next, stop := iter.Pull(s)
			defer stop()
			if first, ok := next(); ok {
				heads = append(heads, head{first, next})
			}
		}
		for len(heads) > 0 {
			i := l.foremost(heads)
			if !yield(heads[i].Range) {
				return
			}
			var ok bool
			if heads[i].Range, ok = heads[i].next(); !ok {
				heads = slices.Delete(heads, i, i+1)
			}
		}
	}
}

type head struct {
	seqrange.Range
	next func() (seqrange.Range, bool)
}

func (l *listing) foremost(heads []head) (at int) {
	for i, h := range heads {
		if l.ascend == (h.Last < heads[at].Last) && i > 0 {
			at = i
		}
	}
	return at
}

// total is how many calls the list has: from the counters, but for a run, since a time, and for who
// may not see all.
func (l *listing) total() (n uint64) {
	if !l.run.IsZero() || l.sight != nil || l.first > 0 || l.name != "" || len(l.tags) > 0 {
		return l.totalOfRun()
	}
	return l.inStates()
}

// inStates returns the number of calls of the listed socket and states, from the counters.
func (l *listing) inStates() (n uint64) {
	if l.socket == "" {
		p := apply.LoadPartition(l.view)
		n = l.counted(&p.Counts, p.Relayed)
		for _, k := range l.copies {
			n -= l.counted(&k.Counts, k.Relayed)
		}
		return l.withStarted(n)
	}
	for _, k := range l.sockets() {
		if !slices.ContainsFunc(l.copies, func(store *socket.Socket) bool { return store.Number == k.Number }) {
			n += l.counted(&k.Counts, k.Relayed)
		}
	}
	return l.withStarted(n)
}

func (l *listing) counted(c *counters.Counts, relayed counters.Counts) (n uint64) {
	if l.omitsRelayed {
		c = c.Without(relayed)
	}
	for state := messages.CallState_RECEIVED; state <= messages.CallState_EXPIRED; state++ {
		if of := c.Of(state); of != nil && l.states.has(state) {
			n += *of
		}
	}
	return n
}

func (l *listing) totalOfRun() (n uint64) {
	from := call.Last
	if l.ascend {
		from = 0
	}
	if l.indexed() {
		for s := range l.ranges(from) {
			n += s.Len()
		}
		return n
	}
	l.walk(from, 0, func(*call.Record) bool { n++; return true })
	return n
}
