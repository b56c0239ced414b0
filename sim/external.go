package sim

import (
	"fmt"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// In a run with external nodes, they bring the code of the first processor of package standin. They belong
// to the pool, and a machine that is replaced can return with another version. In a run with embedded
// servers, those bring that code, and each rolling restart deploys a new version.

const versionVariable = "SIM_VERSION"

// addExternal creates the machine of an external node with the first version.
func (w *World) addExternal() { w.addWorker().setVersion(1) }

func (m *machine) setVersion(number int) {
	m.version = number
	m.env = slices.DeleteFunc(m.env, func(e [2]string) bool { return e[0] == versionVariable })
	m.env = append(m.env, versionEnv(number))
}

func versionEnv(number int) [2]string {
	return [2]string{versionVariable, fmt.Sprintf("v%d~%012d", number, number)}
}

// upgradeEmbedded gives an embedded server the newest version for its next boot. Versions can arrive out
// of order, so the last change leaves time for an older one to take over.
func (w *World) upgradeEmbedded(m *machine) {
	if w.options.Embedded && w.now+int64(messages.VersionTimeout) <= w.until {
		m.setVersion(w.release)
	}
}

// redeploy chooses the version of an external node's replacement. It is the newest one, the one after that,
// or the one before. The last change leaves time for an older version to take over.
func (w *World) redeploy(m *machine, e Event) {
	if m.version == 0 || !m.discard || w.now+int64(messages.VersionTimeout) > w.until {
		return
	}
	newest := slices.MaxFunc(w.pool, func(a, b *machine) int { return a.version - b.version }).version
	m.setVersion(max(1, newest+[]int{1, 0, 1, -1}[e.Worker/len(w.pool)%4]))
}
