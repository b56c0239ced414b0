//go:build e2e

package chaos

import (
	"time"

	"github.com/elasticcode/flow/messages"
)

// These are the names by which this package's tests use the harness.

const (
	sample = Sample
	soon   = Soon
)

var (
	drill       = Long
	speedTarget = SpeedTarget
	succeeds    = Succeeds
	eventually  = Eventually
	bin         = Bin
	lastRelease = LastRelease
	cli         = CLI
	try         = TryCLI
	started     = StartNetwork
	startedFrom = StartNetworkFrom
	start       = StartNodes
	showLogs    = ShowLogs
	networkOf   = NetworkOf
	leaderOf    = LeaderOf
	resident    = ResidentBytes
	spread      = Spread
	submit      = SubmitMany
)

func (l *lab) shared() *Lab { return &Lab{l.t, l.w, l.repository, l.c} }

func fromShared(l *Lab) *lab { return &lab{l.T, l.Network, l.Repository, l.Client} }

func ready(l *lab) { l.t.Helper(); l.shared().AwaitReady() }

func (l *lab) cli(args ...string) string { l.t.Helper(); return l.shared().CLI(args...) }

func (l *lab) until(what string, limit time.Duration, holds func() bool) {
	l.t.Helper()
	l.shared().Until(what, limit, holds)
}

func (l *lab) must(err error) { l.t.Helper(); l.shared().Must(err) }

func (l *lab) wantText(what, got, want string) { l.t.Helper(); l.shared().WantText(what, got, want) }

func (l *lab) code(name, text string) string {
	l.t.Helper()
	return l.shared().NewRepository(name, text)
}

func (l *lab) commit(repository, name, text string) {
	l.t.Helper()
	l.shared().Commit(repository, name, text)
}

func (l *lab) processor(name string, flags ...string) {
	l.t.Helper()
	l.shared().AddProcessor(name, flags...)
}

func (l *lab) socket(processor, function string, flags ...string) string {
	l.t.Helper()
	return l.shared().AddSocket(processor, function, flags...)
}

func (l *lab) get(kind messages.Kind, name string) *messages.Object {
	l.t.Helper()
	return l.shared().Get(kind, name)
}

func (l *lab) list(kind messages.Kind, filter string) []*messages.Object {
	l.t.Helper()
	return l.shared().List(kind, filter)
}

func (l *lab) processorIs(name, status string) *messages.Object {
	l.t.Helper()
	return l.shared().AwaitProcessor(name, status)
}

func (l *lab) submit(socket, data string) string {
	l.t.Helper()
	return l.shared().Submit(socket, data)
}

func (l *lab) call(id string) *messages.CallInfo { l.t.Helper(); return l.shared().Call(id) }

func (l *lab) ended(id, state string) *messages.CallInfo {
	l.t.Helper()
	return l.shared().Ended(id, state)
}

func (l *lab) run(socket, data, state string) *messages.CallInfo {
	l.t.Helper()
	return l.shared().Run(socket, data, state)
}

func (l *lab) gives(socket, data, want string) {
	l.t.Helper()
	l.shared().WantResult(socket, data, want)
}

func (l *lab) wantCalls(socket string, want int) { l.t.Helper(); l.shared().WantCalls(socket, want) }

func (l *lab) node(name string) *Node { l.t.Helper(); return l.shared().Node(name) }

func (l *lab) leader(group uint32) string { l.t.Helper(); return l.shared().Leader(group) }

func (l *lab) expendable() *Node { l.t.Helper(); return l.shared().Nonvoter() }

func (l *lab) level() uint32 { l.t.Helper(); return l.shared().Level() }

func (l *lab) workers(processor string) map[string][]*messages.Worker {
	l.t.Helper()
	return l.shared().Workers(processor)
}

func (l *lab) pids(processor string) []int32 { l.t.Helper(); return l.shared().WorkerPIDs(processor) }

func (l *lab) allGone(pids ...int) { l.t.Helper(); l.shared().AwaitExit(pids...) }
