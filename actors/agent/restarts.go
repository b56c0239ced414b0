package agent

import "strings"

// If a worker exits because of one call, its other calls start again with the same lease. They stay on
// this node, which knows the calls that must not share a process again. The attempt's outcome lists
// these restarts for the call's history.

// maxListedRestarts limits the restarts that an outcome lists.
const maxListedRestarts = 8

// whyRestarted returns why the running call of a worker must start again, or "" if no other call has
// interrupted it.
func whyRestarted(m *gone) string {
	switch {
	case !m.interrupted:
		return ""
	case m.exit.Spared:
		return "the process that the call shared with others has ended (" + strings.ToValidUTF8(m.exit.Reason, "") + ")"
	}
	return "the worker was stopped because of the previous call"
}

// addRestart records why a held attempt starts again.
func (l *ledger) addRestart(a attempt, why string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.known[a] && len(l.restarts[a]) < maxListedRestarts {
		l.restarts[a] = append(l.restarts[a], why)
	}
}

func (l *ledger) restartsOf(a attempt) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.restarts[a]
}
