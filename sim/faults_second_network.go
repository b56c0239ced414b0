package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/sim/checkers"
)

// Faults in which a second network runs at a server's address.
const (
	faultEmptyFounder = "empty-founder"
	faultOldServers   = "old-servers"
)

const promiseParks = "a server of the wrong network parks"

const (
	// founderFor is how long an empty founder runs. The others must first notice that their member is gone.
	founderFor = 10 * time.Second
	// oldServersStep is the length of each of the two steps of faultOldServers.
	oldServersStep = 3 * time.Second
	// foreignDown is how long a machine is down when these faults restart it.
	foreignDown = 200 * time.Millisecond
)

// foreignState describes a machine while a second network affects it.
type foreignState struct {
	// stranger is set while the machine belongs to the second network. The checkers follow only the
	// first one, so they receive neither its log entries nor most of its notes.
	stranger bool
	founded  bool // the stranger has its network, so it cannot join the first one any more
	mustPark bool
	parked   int // the last boot in which it has parked
}

func secondNetworkFaults() []kind {
	none := func(*rand.Rand, int, *Event) {}
	return []kind{
		{faultEmptyFounder, "a server restarts with an empty disk and without --join, and must park", none, emptyFounder},
		{faultOldServers, "the servers return while a recovered network has one of their addresses, and must park", none, oldServers},
	}
}

// emptyFounder lets a server bootstrap a second network, until the operator replaces it properly.
func emptyFounder(w *World, e Event) {
	m := w.machines[e.Node]
	if !w.takeCopy() {
		return
	}
	m.crashFor(foreignDown)
	w.wiped(m)
	m.unsetEnv("SIM_JOIN")
	m.unsetEnv("SIM_EXPECT")
	m.foreign = foreignState{stranger: true, mustPark: w.isUndisturbed(founderFor)}
	w.after(founderFor, func() {
		w.expectParked(m)
		m.crashFor(foreignDown)
		m.foreign = foreignState{}
		w.wiped(m)
	})
}

// oldServers restarts all servers but one. That one's machine runs a stand-in for a recovered network,
// which only responds to knocks. The others must park, also after the stand-in is gone. The operator
// then restarts all of them with --restored, and no call may be lost.
func oldServers(w *World, e Event) {
	if !w.hasSecret() || w.taken {
		return
	}
	w.taken = true // once in a run
	survivor, mustPark := w.machines[e.Node], w.isUndisturbed(2*oldServersStep)
	old := slices.DeleteFunc(w.nodes(), func(m *machine) bool { return m == survivor })
	survivor.crashFor(foreignDown)
	survivor.foreign, survivor.env = foreignState{stranger: true, founded: true}, append(survivor.env, [2]string{"SIM_SUCCESSOR", "1"})
	for _, m := range old {
		m.crashFor(3 * foreignDown)
		m.foreign.mustPark = mustPark
	}
	w.superseded = true
	w.after(oldServersStep, func() {
		survivor.foreign.founded = false // cuts all its links
		for _, m := range old {
			w.expectParked(m)
			m.crashFor(foreignDown)
		}
	})
	w.after(2*oldServersStep, func() {
		w.superseded = false
		for _, m := range w.nodes() {
			w.expectParked(m)
			m.crashFor(foreignDown)
			m.unsetEnv("SIM_SUCCESSOR")
			m.foreign, m.env = foreignState{}, append(m.env, [2]string{"SIM_RESTORED", "1"})
		}
	})
}

// hasSecret reports whether the servers share a network secret, which faultOldServers and visitors need. Worker
// nodes would then need join tokens, and wrong clocks and damaged disks would affect the credentials.
func (w *World) hasSecret() bool {
	return w.options.Flow.Visitors > 0 ||
		w.has(faultOldServers) && w.options.Nodes > 1 && w.options.Workers+w.options.External == 0 && w.hasOnly(append(kindsWithSecret(), faultOldServers)...)
}

// kindsWithSecret returns kinds of events that do not affect credentials.
func kindsWithSecret() []string {
	names := []string{faultKill, faultBlackout, faultPause, operationRestart, operationTransfer}
	for _, k := range slices.Concat(networkFaults(), workerFaults()) {
		names = append(names, k.name)
	}
	return names
}

// hasOnly reports whether all events of the run are of the given kinds.
func (w *World) hasOnly(kinds ...string) bool {
	return !slices.ContainsFunc(w.script, func(e Event) bool { return !slices.Contains(kinds, e.Kind) })
}

// isUndisturbed reports whether no other fault can delay a knock, and a period fits before the faults end.
func (w *World) isUndisturbed(d time.Duration) bool {
	return w.now+int64(d) <= w.until && w.hasOnly(slices.Concat(checkers.LinkKinds, []string{faultEmptyFounder, faultOldServers})...)
}

func (w *World) expectParked(m *machine) {
	if m.foreign.mustPark && m.foreign.parked != m.boots {
		w.broken = append(w.broken, checkers.Violation{Promise: promiseParks, At: w.now - checkers.Epoch, Detail: m.name + " has not parked"})
	}
}

// followForeign handles a guest's note while a second network exists. It reports whether the checkers
// and the operator must not see the note.
func (w *World) followForeign(m *machine, line string) (hidden bool) {
	word, _, _ := strings.Cut(line, " ")
	switch {
	case line == checkers.NoteParked && (m.foreign.stranger || w.superseded):
		m.foreign.parked = m.boots
		w.record(m.name, m.boots, noteParkedForeign)
		return true
	case m.foreign.stranger:
		m.foreign.founded = m.foreign.founded || strings.HasPrefix(line, "leading 0 ")
		return !slices.Contains([]string{"failed", "exited", "stopped", "panicked"}, word)
	case m.foreign.mustPark && (word == "applied" || word == "leading"):
		w.broken = append(w.broken, checkers.Violation{Promise: promiseParks, At: w.now - checkers.Epoch, Detail: fmt.Sprintf("%s runs a replaced network: %s", m.name, line)})
	}
	return false
}

// noteParkedForeign records that a server has parked because of a second network.
const noteParkedForeign = "parked-foreign"

// isolates reports whether a link is cut because of a stranger. A stranger reaches only the first
// servers, because other machines would join its network or send it calls.
func (w *World) isolates(l link) bool {
	cutOff := func(end, other int) bool {
		f := w.machines[end].foreign
		return f.stranger && (!f.founded || other >= w.options.Nodes)
	}
	return cutOff(l.from, l.to) || cutOff(l.to, l.from)
}

// crashFor kills a machine if it is running, and restarts it after a time.
func (m *machine) crashFor(down time.Duration) {
	if m.running {
		m.downFor = int64(down)
		m.kill()
	}
}

func (m *machine) unsetEnv(name string) {
	m.env = slices.DeleteFunc(m.env, func(e [2]string) bool { return e[0] == name })
}
