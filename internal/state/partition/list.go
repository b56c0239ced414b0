package partition

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/messages"
)

// defaultRows is how many rows a page has that does not say.
const defaultRows = 10

// maxListedBytes is the size of results and outputs at which a page ends early.
const maxListedBytes = 4 << 20

// maxAtGates bounds the messages at gates that are counted for one page.
const maxAtGates = 1000

// maxExamined bounds how many calls are read for one page, or counted for one
// total, when a filter has no index of its own: that of a run and another one
// together. A page may then be short, and still have a next one.
const maxExamined = 20_000

// ListCalls gives a page of calls in the order of their arrival, latest first
// unless asked otherwise: from where cursor, a page's next, says, and past skip
// calls more. q.Socket is a socket's id; states are matched by name in any
// case. now is the reader's clock, as in GetCall.
//
// The total is that of all pages. Page after page it may change, as calls come
// and end; a call is never given twice by following cursors.
func ListCalls(view kv.View, q *messages.ListCallsRequest, cursor []byte, skip int, now int64) *messages.CallPage {
	return listCalls(newListing(view, q).chooseIndex(), q, cursor, skip, now)
}

// ListShownCalls is like ListCalls, but filters by the states that clients see, and omits relayed calls and
// the copies of answers. A list of all shards then has each call once.
func ListShownCalls(view kv.View, q *messages.ListCallsRequest, cursor []byte, skip int, now int64) *messages.CallPage {
	return ListShownCallsInto(nil, view, q, cursor, skip, now)
}

// ListShownCallsInto is like ListShownCalls, but reads the calls into a buffer unless that is nil.
func ListShownCallsInto(buffer *call.Buffer, view kv.View, q *messages.ListCallsRequest, cursor []byte, skip int, now int64) *messages.CallPage {
	l := newShownListing(view, q)
	l.buffer = buffer
	return listCalls(l, q, cursor, skip, now)
}

func listCalls(l *listing, q *messages.ListCallsRequest, cursor []byte, skip int, now int64) *messages.CallPage {
	view := l.view
	if q.Awaiting || q.Stalled {
		return listAwaiting(view, q, cursor, skip, now)
	}
	page := &messages.CallPage{AtGates: int64(l.atGates()), UnderWay: int64(l.countInFlight())}
	if !q.NoTotal {
		page.Total = int64(l.total())
	}
	l.omit = newOmission(q)
	rows := int(q.Rows)
	if rows <= 0 {
		rows = defaultRows
	}
	rows = min(rows, messages.MaxPageRows)
	w := newWaits(view, now)
	from, ok := l.from(cursor)
	if !ok {
		return page
	}
	if q.Until > 0 && !q.Ascend {
		from = upTo(view, q.Until, from)
	}
	size := 0
	page.Next = l.walk(from, uint64(max(skip, 0)), func(rec *call.Record) (more bool) {
		w.explain(rec)
		if q.Inputs {
			call.FillInput(view, rec)
		}
		if q.Arguments {
			call.FillSmallArguments(view, rec)
		}
		if q.Results {
			call.Fill(view, rec)
		}
		page.Calls = append(page.Calls, rec.Call)
		size += len(rec.Result) + len(rec.Output)
		return len(page.Calls) < rows && size < maxListedBytes
	})
	if l.omit != nil {
		l.omit.finish(view, page)
	}
	return page
}

// listing is a list that was asked for.
type listing struct {
	view   kv.View
	buffer *call.Buffer // nil unless the reader releases its calls
	socket string
	states states
	name   string           // of the listed workflows; empty: any
	named  []*socket.Socket // listed instead of socket, if not nil
	run    messages.CallID
	byRun  bool     // the run's index is read, and not those of the sockets
	tags   []string // that a call must all have; the index of one of them is read
	ascend bool
	first  uint64          // place from which on calls are listed; 0: all
	sight  *messages.Sight // of who may not see all; nil: of who may
	search *search         // nil: nothing else is looked for
	omit   *omission       // nil unless steps or other child calls are skipped

	skipProtected bool // tags does not match protected run tags
	omitsRelayed  bool // the partition has relayed calls, and they are not listed

	copies []*socket.Socket // the sockets that store copies of answers, if those are not listed

	started map[uint32]started // by socket; nil unless the filter separates them from the queued calls
	mixed   bool               // an index that is read also has calls that are shown in another state
}

// newShownListing returns a listing for ListShownCalls.
func newShownListing(view kv.View, q *messages.ListCallsRequest) *listing {
	l, p := newListing(view, q), apply.LoadPartition(view)
	l.omitsRelayed = p.Relayed.Total() > 0
	if _, isStore := messages.AnsweredSocket(q.Socket); q.Socket == "" || isStore {
		l.copies = copyStores(view)
	}
	if !q.Awaiting && !q.Stalled {
		l.showStarted()
	}
	return l.chooseIndex()
}

func newListing(view kv.View, q *messages.ListCallsRequest) *listing {
	l := &listing{view: call.ReadAhead(view, q.Ascend), socket: q.Socket, states: readStates(q.States, q.Unfinished), ascend: q.Ascend, sight: q.Sight, tags: q.Tags, skipProtected: q.SkipProtected}
	switch {
	case q.Socket == messages.WorkflowSocket:
		l.name = q.Name
	case q.Name != "":
		l.socket, l.named = q.Name, socketsNamed(view, q.Name)
	}
	if q.Durable {
		l.selectDurable()
	}
	if q.DurableSteps != nil {
		l.selectSteps(q)
	}
	if q.Since > 0 {
		l.first = firstSince(view, q.Since)
	}
	if q.Tracking != "" {
		l.run, _ = messages.ParseCallID(q.Tracking)
		if l.run.IsZero() {
			l.states = none // no run has such an id
		}
	}
	return l
}

// chooseIndex decides whether to read the index of the run. It returns l.
func (l *listing) chooseIndex() *listing {
	l.byRun = !l.run.IsZero() && len(l.tags) == 0 && !l.runIsLarger()
	return l
}

// selectDurable narrows a list to the sockets of durable functions, so that their indexes and
// counters serve it.
func (l *listing) selectDurable() {
	if l.socket == "" {
		l.socket, l.named = "*", socket.All(l.view) // an empty socket would select the whole partition
	}
	durable := []*socket.Socket{}
	for _, k := range l.sockets() {
		if k.Config.Kind.Durable() {
			durable = append(durable, k)
		}
	}
	l.named = durable
}

// selectSteps narrows a list to the steps of durable functions, or to all other calls. Steps have their
// own sockets, whose indexes and counters serve it.
func (l *listing) selectSteps(q *messages.ListCallsRequest) {
	steps := *q.DurableSteps
	if !steps && l.socket != "" {
		return
	}
	suffix := messages.StepSocket("")
	isStep := func(id string) bool { return strings.HasSuffix(id, suffix) }
	ids := socket.IDs(l.view)
	if !steps && !slices.ContainsFunc(ids, isStep) {
		return // reading the whole partition is faster
	}
	l.socket, l.named = "*", []*socket.Socket{}
	for _, id := range ids {
		if isStep(id) != steps || q.Socket != "" && id != messages.StepSocket(q.Socket) {
			continue
		}
		if k, _ := socket.Load(l.view, id, nil); q.Name == "" || k.CallName() == q.Name {
			l.named = append(l.named, k)
		}
	}
}

// states is a set of states, by number.
type states uint32

const (
	every states = 0
	none  states = 1 << 31
)

func readStates(names []string, unfinished bool) (set states) {
	if unfinished {
		set |= unended
	}
	for _, name := range names {
		if n, ok := messages.CallState_value[strings.ToUpper(name)]; ok && n > 0 {
			set |= 1 << n
		} else {
			set |= none
		}
	}
	return set
}

const (
	queued  = states(1 << messages.CallState_QUEUED)
	running = states(1 << messages.CallState_RUNNING)
	unended = states(1<<messages.CallState_RECEIVED|1<<messages.CallState_WAITING) | queued | running
)

func (s states) has(state messages.CallState) bool { return s == every || s&(1<<state) != 0 }

// from is where a list begins, or goes on behind a cursor.
func (l *listing) from(cursor []byte) (from uint64, ok bool) {
	if len(cursor) != 8 {
		if l.ascend {
			return 0, true
		}
		return call.Last, true
	}
	last := binary.BigEndian.Uint64(cursor)
	if l.ascend {
		return last + 1, last != call.Last
	}
	return last - 1, last != 0
}

// walk gives the calls of the list, skip of them left out, until it is told to
// stop. It returns the cursor of the last call given, nil at the end.
func (l *listing) walk(from, skip uint64, yield func(*call.Record) bool) (next []byte) {
	examined, stopped := 0, false
	if l.search != nil {
		defer func() { l.search.looked = int64(examined) }()
	}
	for s := range l.ranges(from) {
		if stopped { // there is another one
			return next
		}
		if l.indexed() && skip >= s.Len() {
			skip -= s.Len()
			continue
		}
		for seq := range l.places(s) {
			if stopped {
				return next
			}
			if l.indexed() && skip > 0 {
				skip--
				continue
			}
			rec := l.buffer.At(l.view, call.Place{Seq: seq, Block: s.Block})
			examined++
			next = binary.BigEndian.AppendUint64(next[:0], seq)
			stopped = !l.indexed() && examined == l.most()
			if !l.matches(rec) {
				continue
			}
			if skip > 0 {
				skip--
			} else if !yield(rec) {
				stopped = true
			}
		}
	}
	return nil
}

// places gives the calls of a range in the list's order.
func (l *listing) places(s seqrange.Range) func(func(uint64) bool) {
	return func(yield func(uint64) bool) {
		for i := range s.Len() {
			seq := s.Last - i
			if l.ascend {
				seq = s.First + i
			}
			if !yield(seq) {
				return
			}
		}
	}
}

// indexed says that ranges holds exactly the calls of the list.
func (l *listing) indexed() bool {
	if len(l.tags) > 1 || len(l.tags) == 1 && (l.skipProtected || l.socket != "" || l.states != every || !l.run.IsZero()) {
		return false
	}
	return !l.mixed && l.sight == nil && l.search == nil && l.omit == nil && l.name == "" && (l.run.IsZero() || l.socket == "" && l.states == every)
}

func (l *listing) matches(rec *call.Record) bool {
	if l.omit.skips(rec) {
		return false
	}
	return l.indexed() || l.ofSocket(rec) && l.states.has(l.stateOf(rec)) && l.inRun(rec) && tags.Match(rec.Call, l.tags, l.skipProtected) && l.sees(rec) && l.search.finds(l.view, rec)
}

func (l *listing) ofSocket(rec *call.Record) bool {
	if l.named != nil {
		return slices.ContainsFunc(l.named, func(k *socket.Socket) bool { return k.ID == rec.Socket })
	}
	return l.socket == "" || rec.Socket == l.socket && (l.name == "" || rec.Name == l.name)
}

func (l *listing) inRun(rec *call.Record) bool {
	return l.byRun || l.run.IsZero() || messages.CallIDFrom(rec.Tracking) == l.run
}

// most is how many calls are read for one page.
func (l *listing) most() int {
	if l.search != nil {
		return maxSearched
	}
	if l.omit != nil {
		return maxOmitted
	}
	return maxExamined
}

func (l *listing) sees(rec *call.Record) bool {
	return l.sight.Shows(rec.Call)
}

// atGates counts what waits at gates: no calls yet, but what people look for
// among those that have not ended.
func (l *listing) atGates() int {
	if !l.states.has(messages.CallState_WAITING) || l.sight != nil || len(l.tags) > 0 {
		return 0
	}
	var sockets []uint32 // all
	if l.socket != "" {
		sockets = []uint32{}
		for _, k := range l.sockets() {
			sockets = append(sockets, k.Number)
		}
	}
	return gate.Count(l.view, sockets, l.run, maxAtGates)
}
