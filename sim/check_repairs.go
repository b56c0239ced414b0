package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	promiseRepairNeeded = "only a damaged server repairs itself"
	promiseOneRepair    = "one server is repaired at a time"
	promiseVerified     = "no automatic repair relies on a damaged voter"
	promiseNoOldFiles   = "a server with old files reports no purge"
	promiseDamagedLeads = "a damaged server does not lead"
	promiseRepaired     = "after the faults a single damaged server is repaired"
)

// Notes about repairs. The guest reports the log events.
const (
	noteDecayed     = "decayed"
	noteInterrupted = "repair interrupted"
	noteRestarts    = "restarts"
	noteDamageFound = "damage_found"
	noteParked      = "node_parked"
	noteBlocked     = "repair_blocked"
	noteRepairing   = "repair_started"
	noteRepaired    = "repair_completed"
	notePurged      = "purge_reported"
)

const (
	orderRepair = "repair"
	// operatorWaits is how long a server is parked or blocked before the operator requests its repair.
	operatorWaits = 5 * time.Second
	// yieldWithin is how long a damaged server may take to transfer its leaderships.
	yieldWithin = 10e9

	oldFiles = dataDir + "/damaged"
	planFile = dataDir + "/repair"
)

// repairState is what the world knows about a machine's repair.
type repairState struct {
	decayed      *inode   // the damaged cold file, or nil
	partner      *machine // the other server of a latent fault, or nil
	parkedIn     int      // the boot in which the server last parked
	advisedIn    int      // the boot in which the operator last read its advice
	completed    bool     // an earlier repair has completed
	found        bool     // the server has found its damage
	requested    bool     // the operator has requested the repair
	interruption Event    // see decay
}

// followRepair checks a guest's note against its disk, and acts as its supervisor and operator.
func (w *World) followRepair(m *machine, line string) {
	broke := func(promise, format string, args ...any) {
		w.broken = append(w.broken, Violation{promise, w.now - epoch, fmt.Sprintf(format, args...)})
	}
	switch line {
	case noteRestarts:
		if !m.stopping {
			m.stopping, m.downFor = true, 0
		}
	case noteDamageFound:
		m.repair.found = true
	case noteParked:
		m.repair.parkedIn = m.boots
		w.requestRepair(m, m.boots)
	case noteBlocked:
		if m.repair.partner != nil && m.repair.advisedIn != m.boots {
			m.repair.advisedIn = m.boots
			w.requestRepair(m, m.boots)
		}
	case noteRepairing:
		if !m.damaged && m.repair.decayed == nil {
			broke(promiseRepairNeeded, "%s began a repair", m.name)
		}
		parked := m.repair.parkedIn == m.boots
		if o := m.repair.partner; o != nil && o.usesDecayedFile() && len(w.nodes()) == leastCopies && !m.repair.requested && !parked {
			broke(promiseVerified, "%s gave up its votes although %s is damaged", m.name, o.name)
		}
		for _, o := range w.nodes() {
			if o != m && !(parked && m.repair.requested) && o.disk.inodes[planFile] != nil && (o.disk.inodes[oldFiles] != nil || o.isOld()) {
				broke(promiseOneRepair, "%s began a repair during that of %s", m.name, o.name)
			}
		}
	case noteRepaired:
		m.damaged, m.repair = false, repairState{completed: true}
		if !slices.ContainsFunc(w.nodes(), func(o *machine) bool { return o.damaged || o.repair.decayed != nil }) {
			w.taken, w.mayDecay, w.decayed = false, false, 0
		}
	case notePurged:
		if m.disk.inodes[oldFiles] != nil {
			broke(promiseNoOldFiles, "%s reported a purge", m.name)
		}
	}
}

func (m *machine) usesDecayedFile() bool {
	return m.repair.decayed != nil && m.repair.decayed == m.disk.inodes[coldFile]
}

// isOld reports whether a machine still has the files in which it found damage.
func (m *machine) isOld() bool { return m.disk.inodes[dataDir+"/damage-report"] != nil }

// requestRepair runs `flow-node repair` on a machine until its repair starts.
func (w *World) requestRepair(m *machine, boot int) {
	w.at(w.now+int64(operatorWaits), func() {
		if m.running && m.boots == boot && m.disk.inodes[planFile] == nil {
			m.repair.requested = true
			m.order(orderRepair)
			w.requestRepair(m, boot)
		}
	})
}

// checkRepairs checks the end of a run. Two damaged servers may wait for an operator, but must not lead.
func checkRepairs(h History) (out []Violation) {
	damaged, found, leaders := map[string]bool{}, map[string]int64{}, map[string]Entry{}
	var groups, machines []string
	for _, e := range h {
		switch f := strings.Fields(e.Line); {
		case e.Line == noteDecayed:
			damaged[e.Machine], machines = true, append(machines, e.Machine)
		case e.Line == noteDamageFound:
			found[e.Machine] = e.At
		case e.Line == noteRepairing:
			delete(found, e.Machine)
		case e.Line == noteRepaired:
			delete(damaged, e.Machine)
		case f[0] == "leading":
			leaders[f[1]], groups = e, append(groups, f[1])
		}
	}
	if len(machines) == 0 {
		return nil
	}
	end := h[len(h)-1].At
	for _, group := range slices.Compact(slices.Sorted(slices.Values(groups))) {
		l := leaders[group]
		if at, ok := found[l.Machine]; ok && end-max(at, l.At) > yieldWithin {
			out = append(out, Violation{promiseDamagedLeads, end, fmt.Sprintf("%s found its damage at %.3f s, and leads group %s", l.Machine, float64(at)/1e9, group)})
		}
	}
	if len(machines) == 1 && damaged[machines[0]] {
		out = append(out, Violation{promiseRepaired, end, machines[0] + " is still damaged, or has its old files"})
	}
	return out
}
